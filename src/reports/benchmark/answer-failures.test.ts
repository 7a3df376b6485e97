import { describe, expect, it } from 'vitest';
import type { Evidence, FaultRecord, RunResult, ThresholdResult } from '../../contract/index.js';
import { failureAnswer, furtherFailures, safetyAnswer, thresholdAnswer } from './answer.js';
import {
  control,
  failed,
  fault,
  freeKey,
  latency,
  passed,
  result,
  run,
  series,
  undecided,
  type RunChanges,
} from './testing.js';
import { fencingAdvice as fencing } from '../shared/advice.js';

const said = (changes: RunChanges): readonly string[] =>
  failureAnswer([run('a', changes)]).filter((text) => !furtherFailures(run('a', changes)).includes(text));
const overlapped = 'two clients held the lock at the same time (3 times).';
const twice = `a failed the mutual-exclusion check: ${overlapped}`;

const verdicts = [failed('mutual-exclusion', 3)];

describe('a lock that failed', () => {
  const checks = [
    ['mutual-exclusion', 'at the same time (2 times)'],
    ['mutual-exclusion-recheck', 'at the same time (2 times)'],
    ['granted-in-time', 'its lease had already expired'],
    ['deadlock-freedom', 'failed the deadlock-freedom check'],
    ['availability', 'enough servers were running'],
    ['validity-honoured', 'the lock disappeared'],
    ['fencing-order', 'token did not increase'],
    ['lost-lease-signalled', 'was not notified'],
    ['keys-left', '9 keys of the lock remained'],
  ];

  it.each(checks)('is blamed for %s rather than for a less serious check', (name, words) => {
    const all = checks.map(([check], at) => failed(check, at + 1));
    const failures = all.slice(all.findIndex(({ check }) => check === name)).toReversed();
    expect(said({ verdicts: failures })).toEqual([expect.stringContaining(words)]);
  });

  it('gets the stored sentence for each bug of an older result, but none for what was not tested', () => {
    const evidence: Evidence[] = [
      { kind: 'text', text: 'one' },
      { kind: 'untested', parts: ['waiting'] },
      { kind: 'text', text: 'two' },
    ];
    expect(said({ verdicts: [...verdicts, { ...failed('real-jobs', 2), evidence }] })).toEqual([
      'a failed the simulation that runs before the benchmark: one.',
      'a failed the simulation that runs before the benchmark: two.',
    ]);
  });

  it('comes before the run without a lock', () => {
    expect(failureAnswer([control(5), run('b'), run('a', { verdicts })])).toEqual([
      twice,
      'With no lock (none), jobs overlapped, as expected.',
    ]);
  });

  const after = ' This happened after the fault kill: x died.';
  const earlier = ' This happened after the fault cut: y was cut off.';

  it.each<[Partial<FaultRecord>, string]>([
    [{}, `${twice}${after}`],
    [{ startedMs: 751 }, `${twice}${earlier}`],
    [{ startedMs: null }, `${twice}${earlier}`],
    [{ effective: false }, `${twice}${earlier}`],
    [{ round: 2 }, `${twice}${earlier}`],
    [{ what: '' }, twice],
    [
      { breaksClocks: true },
      `a failed the mutual-exclusion check under a fault that its design does not tolerate: ${overlapped}${after} This design is safe only if no clock jumps or drifts. In this run, lockbench changed a clock.`,
    ],
  ])('at 750 ms names the last fault before it: %j', (changes, text) => {
    const faults = [
      fault({ startedMs: 100, what: 'y was cut off' }),
      fault({ name: 'kill', startedMs: 750, what: 'x died', ...changes }),
    ];
    expect(said({ verdicts, faults, series: series([9, 9], { 1: 3 }) })).toEqual([text]);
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
      `${twice} Cause: a client released the lock after its lease had expired${remark}, which deleted the next holder's lock. A release must check that the client still owns the lock.`;
    expect(said({ verdicts: [{ ...verdicts[0], evidence: [plain] }] })).toEqual([twice]);
    expect(said({ verdicts: stolen })).toEqual([cause('')]);
    expect(said({ verdicts: stolen, lateHolders: { grants: 4 } })).toEqual([
      cause(' (lockbench tests this on purpose)'),
    ]);
  });
});

describe('a holder that worked on after its lease', () => {
  const late = (check = 'overstay', damage = ''): string =>
    `a failed the ${check} check because of a client, not the lock: the client kept working after its lease had expired and the next client had acquired the lock${damage}.`;
  const excuse = fencing;
  const overstay = [failed('lost-updates', 1), failed('overstay', 1)];
  const faults = [fault({ name: 'pause-holder', what: 'w0.1 stood still' })];

  it.each<[RunChanges, string]>([
    [{ verdicts: overstay }, `${late()} ${excuse}`],
    [
      { verdicts: overstay, faults },
      `${late()} This happened after the fault pause-holder: w0.1 stood still. ${excuse}`,
    ],
    [
      {
        verdicts: [passed('mutual-exclusion'), failed('lost-updates', 7)],
        harm: { words: 'units oversold', count: 1200, costOnly: false },
      },
      `${late('lost-updates', ' (1,200 units oversold)')} ${excuse}`,
    ],
    [
      { verdicts: [failed('lost-updates', 7)] },
      'a failed the lost-updates check: the protected data was corrupted. The records do not show whether the lock or a client caused this.',
    ],
  ])('is named if the records prove it: case %#', (changes, text) => expect(said(changes)).toEqual([text]));

  it('is explained by a blocked event loop if the lock renews its lease', () => {
    const [text] = said({ verdicts: overstay, faults, claims: { ...run('').claims, lease: 'renewed' } });
    expect(text).toMatch(/^a failed the overstay check .*: a job ran twice, because its client blocked the event loop/);
    expect(text).toContain(`acquired the lock. ${fencing}`);
  });
});

it('gives only the first reason why a run is not valid', () => {
  expect(said({ verdicts: [undecided('accounting', 'a record is lost. It was long')], grants: 0 })).toEqual([
    'a: the run is inconclusive, because a record is lost. It was long.',
  ]);
});

describe('thresholds', () => {
  const met = { metric: 'grants', operator: '>', limit: 1, unit: 'count', observed: 2, ok: true, why: '' } as const;
  const missed = (text: string): ThresholdResult => ({ ...met, text, ok: false });
  const unmeasured = (text: string, metric: string): ThresholdResult => ({ ...missed(text), metric, observed: null });
  const rare = (text: string): ThresholdResult => unmeasured(text, 'wait.p99');

  it.each<[ThresholdResult[], ...string[]]>([
    [[{ ...met, text: 'x' }]],
    [[missed('x')], '1 of 1 threshold failed: x (measured 2).'],
    [[unmeasured('x', 'extend.p99')], '1 of 1 threshold failed: x.'],
    [[unmeasured('x', 'wait.p50')], '1 of 1 threshold failed: x.'],
    [[missed('x'), missed('y'), missed('x'), { ...met, text: 'z' }], '3 of 4 thresholds failed: x and y.'],
    [[missed('x'), missed('y'), missed('z')], '3 of 3 thresholds failed.'],
    [[{ ...met, text: 'x' }, rare('y')], 'Too few samples for y, so it counts as failed.'],
    [[rare('x'), rare('y'), rare('x')], 'Too few samples for x and y, so they count as failed.'],
    [[rare('x'), rare('x')], 'Too few samples for x, so it counts as failed.'],
    [[missed('x'), rare('y')], '2 of 2 thresholds failed: x and y.'],
  ])('are counted for all runs that measured them: case %#', (thresholds, ...texts) => {
    const runs = thresholds.map((one) => run('a', { thresholds: [one], waitUs: latency(700, null, 900, 600) }));
    const interrupted = run('b', { freeKey: freeKey(), thresholds: [missed('w')] });
    expect(thresholdAnswer([...runs, interrupted])).toEqual(texts);
  });
});

describe('the sentence about two holders', () => {
  const clean = (name: string, samples: number, changes: RunChanges = {}): RunResult =>
    run(name, { verdicts: [passed('mutual-exclusion', samples)], grants: 77, ...changes });
  const power = (violationsPer1000: number): RunChanges => ({ detectionPower: { grants: 9, violationsPer1000 } });
  const never = (grants: number): string =>
    `lock was held by two clients at the same time (${grants} acquires checked).`;
  const without = 'Control run with no lock: 41 % of jobs overlapped, so violations are detectable.';
  const powerless =
    'Mutual exclusion is inconclusive: at this load, jobs do not overlap even without a lock. Use fewer --keys or a longer --hold.';
  const alone = { contenders: 1 };
  const own = { keyChoice: 'own' } as const;

  it.each<[RunResult[], ...string[]]>([
    [[clean('a', 100), clean('b', 20)], `No ${never(120)}`, without],
    [[clean('a', 0, { detectionPower: null })], `No ${never(77)}`],
    [[clean('a', 100), clean('b', 20, power(5))], `No ${never(120)}`, without.replace('41 %', '0.50 % to 41 %')],
    [[clean('a', 100), clean('b', 20, power(0))], `a: no ${never(100)}`, powerless.replace(':', ' for b:'), without],
    [
      [clean('a', 100, { ...alone, ...power(0) })],
      'Mutual exclusion is inconclusive: one client cannot overlap with another. Use -c 2 or more.',
    ],
    [[clean('a', 100, { ...own, ...power(0) })], 'Mutual exclusion is inconclusive: each client has its own key.'],
    [[run('a', { ...alone, ...own, verdicts: [] })]],
    [[run('a', { verdicts: [undecided('mutual-exclusion', '')] })], without],
    [[{ ...control(0), verdicts: [] }]],
    [[run('a', { verdicts, ...power(0) }), clean('b', 20, power(0))], twice, powerless],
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
