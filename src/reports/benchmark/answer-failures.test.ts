import { describe, expect, it } from 'vitest';
import type { Evidence, RunResult, ThresholdResult } from '../../contract/index.js';
import { failureAnswer, safetyAnswer, thresholdAnswer } from './answer.js';
import { control, failed, freeKey, latency, passed, result, run, undecided, type RunChanges } from './testing.js';

const said = (changes: RunChanges): readonly string[] => failureAnswer([run('a', changes)]);
const twice = 'a: two clients held the lock at the same time (3 times).';

const verdicts = [failed('mutual-exclusion', 3)];

describe('a lock that failed', () => {
  it('gets the stored sentence for each bug of an older result, but none for what was not tested', () => {
    const evidence: Evidence[] = [
      { kind: 'text', text: 'one' },
      { kind: 'untested', parts: ['waiting'] },
      { kind: 'text', text: 'two' },
    ];
    expect(said({ verdicts: [...verdicts, { ...failed('real-jobs', 2), evidence }] })).toEqual([
      'a failed the simulation that runs before the benchmark: one.',
      'a failed the simulation that runs before the benchmark: two.',
      twice,
    ]);
  });

  it('comes before the run without a lock', () => {
    expect(failureAnswer([control(5), run('b'), run('a', { verdicts })])).toEqual([
      twice,
      'With no lock (none), jobs overlapped, as expected.',
    ]);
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

  it('name the lock that had too few samples', () => {
    const starved = run('a', { thresholds: [rare('x')], waitUs: latency(700, null, 900, 600) });
    expect(thresholdAnswer([starved, run('b', { thresholds: [{ ...met, text: 'x' }] })])).toEqual([
      'Too few samples for x, so it counts as failed for a.',
    ]);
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
    'Mutual exclusion is inconclusive: at this load, jobs do not overlap even without a lock. Use more load or a longer --hold.';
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
