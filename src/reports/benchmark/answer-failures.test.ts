import { describe, expect, it } from 'vitest';
import type { Evidence, FaultRecord, RunResult, ThresholdResult } from '../../contract/index.js';
import { failureAnswer, furtherFailures, safetyAnswer, thresholdAnswer } from './answer.js';
import { control, failed, fault, freeKey, passed, result, run, series, undecided, type RunChanges } from './testing.js';
import { fencingAdvice as fencing } from '../shared/advice.js';

const said = (changes: RunChanges): readonly string[] =>
  failureAnswer([run('a', changes)]).filter((text) => !furtherFailures(run('a', changes)).includes(text));
const twice = 'a: two clients held the lock at the same time (3 times);';
const blame = 'the check mutual-exclusion blames the lock.';

const verdicts = [failed('mutual-exclusion', 3)];

describe('a lock that failed', () => {
  const checks = [
    ['mutual-exclusion', 'at the same time (2 times)'],
    ['mutual-exclusion-recheck', 'at the same time (2 times)'],
    ['granted-in-time', 'the lease had already ended'],
    ['deadlock-freedom', 'clients were waiting; the check deadlock-freedom'],
    ['availability', 'enough servers were running'],
    ['validity-honoured', 'the lock disappeared'],
    ['fencing-order', 'tokens did not grow'],
    ['lost-lease-signalled', 'was not notified'],
    ['keys-left', '9 keys of the lock remained'],
  ];

  it.each(checks)('is blamed for %s rather than for a less serious check', (name, words) => {
    const all = checks.map(([check], at) => failed(check, at + 1));
    const failures = all.slice(all.findIndex(({ check }) => check === name)).toReversed();
    expect(said({ verdicts: failures })).toEqual([expect.stringContaining(words)]);
  });

  it('gets a sentence for each mistake of its code, but none for what was not tested', () => {
    const evidence: Evidence[] = [
      { kind: 'text', text: 'one' },
      { kind: 'untested', parts: ['waiting'] },
      { kind: 'text', text: 'two' },
    ];
    expect(said({ verdicts: [...verdicts, { ...failed('real-jobs', 2), evidence }] })).toEqual([
      'The check real-jobs blames a: one.',
      'The check real-jobs blames a: two.',
    ]);
  });

  it('comes before the run without a lock', () => {
    expect(failureAnswer([control(5), run('b'), run('a', { verdicts })])).toEqual([
      `${twice} ${blame}`,
      'Without a lock (none), several clients worked at the same time, as expected.',
    ]);
  });

  const after = ' This happened after the fault kill: x died.';
  const earlier = ' This happened after the fault cut: y was cut off.';

  it.each<[Partial<FaultRecord>, string]>([
    [{}, `${blame}${after}`],
    [{ startedMs: 751 }, `${blame}${earlier}`],
    [{ startedMs: null }, `${blame}${earlier}`],
    [{ effective: false }, `${blame}${earlier}`],
    [{ round: 2 }, `${blame}${earlier}`],
    [{ what: '' }, blame],
    [
      { breaksClocks: true },
      `the check mutual-exclusion failed under a fault that this design does not tolerate.${after} This lock design is only safe if all clocks are correct. In this run, lockbench changed a clock.`,
    ],
  ])('at 750 ms names the last fault before it: %j', (changes, text) => {
    const faults = [
      fault({ startedMs: 100, what: 'y was cut off' }),
      fault({ name: 'kill', startedMs: 750, what: 'x died', ...changes }),
    ];
    expect(said({ verdicts, faults, series: series([9, 9], { 1: 3 }) })).toEqual([`${twice} ${text}`]);
  });

  it('names a late release only if the records show one', () => {
    const overlap = {
      kind: 'overlap',
      key: 0,
      atMs: 1,
      entering: 'x',
      inside: 'y',
      moreEntered: 0,
      diagram: null,
    } as const;
    const plain = { ...overlap, wrongReleaser: null };
    const stolen = [
      passed('accounting'),
      { ...verdicts[0], evidence: [plain, { ...overlap, wrongReleaser: { contender: 'z', lateMs: 4 } }] },
    ];
    const cause = (remark: string): string =>
      `${twice} ${blame} The cause: a client released the lock after its lease had ended${remark}, and so deleted the lock of the next holder. A release must delete only the lock of its own client.`;
    expect(said({ verdicts: [{ ...verdicts[0], evidence: [plain] }] })).toEqual([`${twice} ${blame}`]);
    expect(said({ verdicts: stolen })).toEqual([cause('')]);
    expect(said({ verdicts: stolen, lateHolders: { grants: 4 } })).toEqual([
      cause(' (lockbench tests this on purpose)'),
    ]);
  });
});

describe('a holder that worked on after its lease', () => {
  const late =
    'a client continued to work after its lease had ended, beside the next holder; the check overstay blames the holder, not the lock.';
  const excuse = fencing;
  const overstay = [failed('lost-updates', 1), failed('overstay', 1)];
  const faults = [fault({ name: 'pause-holder', what: 'w0.1 stood still' })];

  it.each<[RunChanges, string]>([
    [{ verdicts: overstay }, `a: ${late} ${excuse}`],
    [
      { verdicts: overstay, faults },
      `a: ${late} This happened after the fault pause-holder: w0.1 stood still. ${excuse}`,
    ],
    [
      {
        verdicts: [passed('mutual-exclusion'), failed('lost-updates', 7)],
        harm: { words: 'units oversold', count: 1200, costOnly: false },
      },
      `a: ${late.replace('; the check overstay', ' (1,200 units oversold); the check lost-updates')} ${excuse}`,
    ],
    [
      { verdicts: [failed('lost-updates', 7)] },
      'a: the data that the lock should protect was damaged; the check lost-updates cannot tell who is to blame.',
    ],
  ])('is named if the records prove it: case %#', (changes, text) => expect(said(changes)).toEqual([text]));

  it('is explained by a blocked event loop if the lock renews its lease', () => {
    const [text] = said({ verdicts: overstay, faults, claims: { ...run('').claims, lease: 'renewed' } });
    expect(text).toMatch(/^a: a job ran twice, because its client blocked the event loop/);
    expect(text).toContain(`got it. ${fencing}`);
  });
});

it('gives only the first reason why a run is not valid', () => {
  expect(said({ verdicts: [undecided('accounting', 'a record is lost. It was long')], grants: 0 })).toEqual([
    'a: the results of this run are not valid, because a record is lost. It was long.',
  ]);
});

describe('thresholds', () => {
  const met = { metric: 'grants', operator: '>', limit: 1, unit: 'count', observed: 2, ok: true, why: '' } as const;
  const missed = (text: string, why = ''): ThresholdResult => ({ ...met, text, ok: false, why });
  const rare = (text: string): ThresholdResult => missed(text, 'the wait latency was measured only 9 times');

  it.each<[ThresholdResult[], ...string[]]>([
    [[{ ...met, text: 'x' }]],
    [[missed('x')], '1 of 1 threshold was not met: x.'],
    [[missed('x'), missed('y'), missed('x'), { ...met, text: 'z' }], '3 of 4 thresholds were not met: x and y.'],
    [[missed('x'), missed('y'), missed('z')], '3 of 3 thresholds were not met.'],
    [[{ ...met, text: 'x' }, rare('y')], 'Too few samples for y, so it counts as not met.'],
    [[rare('x'), rare('y'), rare('x')], 'Too few samples for x and y, so they count as not met.'],
    [[rare('x'), rare('x')], 'Too few samples for x, so it counts as not met.'],
    [[missed('x'), rare('y')], '2 of 2 thresholds were not met: x and y.'],
  ])('are counted for all runs that measured them: case %#', (thresholds, ...texts) => {
    const runs = thresholds.map((one) => run('a', { thresholds: [one] }));
    const interrupted = run('b', { freeKey: freeKey(), thresholds: [missed('w')] });
    expect(thresholdAnswer([...runs, interrupted])).toEqual(texts);
  });
});

describe('the sentence about two holders', () => {
  const clean = (name: string, samples: number, changes: RunChanges = {}): RunResult =>
    run(name, { verdicts: [passed('mutual-exclusion', samples)], grants: 77, ...changes });
  const power = (violationsPer1000: number): RunChanges => ({ detectionPower: { grants: 9, violationsPer1000 } });
  const never = (grants: number): string => `lock was held by two clients at the same time (${grants} grants checked).`;
  const without = 'Without a lock, 412 of 1,000 jobs overlapped.';
  const powerless = 'not decided: no jobs overlap even without a lock. Use fewer --keys or more --hold.';
  const alone = { contenders: 1 };
  const own = { keyChoice: 'own' } as const;

  it.each<[RunResult[], ...string[]]>([
    [[clean('a', 100), clean('b', 20)], `No ${never(120)}`, without],
    [[clean('a', 0, { detectionPower: null })], `No ${never(77)}`],
    [[clean('a', 100), clean('b', 20, power(5))], `No ${never(120)}`, without.replace('412', '5.00 to 412')],
    [[clean('a', 100), clean('b', 20, power(0))], `a: no ${never(100)}`, powerless, without],
    [
      [clean('a', 100, { ...alone, ...power(0) })],
      'not decided: one client cannot overlap with another. Use -c 2 or more.',
    ],
    [[clean('a', 100, { ...own, ...power(0) })], 'not decided: each client has its own key.'],
    [[run('a', { ...alone, ...own, verdicts: [] })]],
    [[run('a', { verdicts: [undecided('mutual-exclusion', '')] })], without],
    [[{ ...control(0), verdicts: [] }]],
    [[run('a', { verdicts, ...power(0) }), clean('b', 20, power(0))], `${twice} ${blame}`, powerless],
  ])('says only what the runs can show: case %#', (runs, ...texts) =>
    expect(safetyAnswer(result(runs))).toEqual(texts),
  );
});

it('names each check that counts as a violation once', () => {
  const checks = ['mutual-exclusion', 'keys-left', 'lost-updates'];
  const verdicts = [...checks, 'mutual-exclusion-recheck'].map((check) => failed(check, 2));
  const text = failureAnswer([run('a', { verdicts })]).join(' ');
  expect(checks.map((check) => text.split(check).length - 1)).toEqual([1, 1, 1]);
});
