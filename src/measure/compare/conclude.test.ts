import { describe, expect, it } from 'vitest';
import { csvTableOf } from '../../reports/comparison/columns.js';
import { countRows } from '../../reports/comparison/two-locks.js';
import { violationSentence } from '../../reports/comparison/words.js';
import { conclude, type Conclusion } from './conclude.js';
import { twoLocksComparison } from './checks/of-two-locks.js';
import type { WorkerSetResults } from './worker-set.js';
import { documentOf, evidence, generationsOf, plan, still, windowWith, throughputChange } from './testing.js';

const slower = { ...still, effect: Math.log(1.2) };
const metric = ({ metrics }: Conclusion, name: string) => metrics.find((one) => one.name === name)!;

function changed(
  generations: readonly WorkerSetResults[],
  side: 'baseline' | 'candidate',
  change: Partial<ReturnType<typeof windowWith>>,
): WorkerSetResults[] {
  return generations.map((one) => ({
    ...one,
    pairs: one.pairs.map((pair) => ({ ...pair, [side]: { ...pair[side], ...change } })),
  }));
}

describe('conclude', () => {
  it('finds a regression if the candidate is 20 % slower in both runs', () => {
    const conclusion = conclude(evidence(generationsOf(slower, 1), { confirming: generationsOf(slower, 2) }));
    expect(conclusion.verdict).toBe('regression');
    expect(metric(conclusion, 'acquireP50').change!.estimate).toBeCloseTo(0.2, 1);
    expect(metric(conclusion, 'throughput').change!.high).toBeLessThan(-0.1);
    expect(conclusion.confirmation!.confirmed).toBe(true);
  });

  it('calls a lock file with a shorter median under contention neither faster nor slower', () => {
    const sleepy = changed(generationsOf(still, 1), 'candidate', { acquireP50Us: 1 });
    const floors = { throughput: 0.25, p50: 0.25, isStrict: true } as const;
    expect(conclude(evidence(sleepy, { floors })).verdict).toBe('improvement');
    expect(conclude(evidence(sleepy, { floors: { ...floors, skipsMedian: true } })).verdict).toBe('equivalent');
  });

  it('is inconclusive if a second run does not confirm the regression, or if there is no second run', () => {
    const first = generationsOf(slower, 1);
    expect(conclude(evidence(first, { confirming: generationsOf({ ...still, effect: -0.1 }, 2) })).verdict).toBe(
      'inconclusive',
    );
    expect(conclude(evidence(first)).verdict).toBe('inconclusive');
  });

  it('with strict floors, finds a regression only if the whole interval exceeds the floor', () => {
    const first = generationsOf(slower, 1);
    const verdictFor = (floor: number, more = {}): string =>
      conclude(evidence(first, { confirming: first, floors: { throughput: floor, p50: floor, ...more } })).verdict;
    const { low, estimate } = metric(conclude(evidence(first)), 'acquireP50').change!;
    const inside = (low + 3 * estimate) / 4;
    const strict = { isStrict: true };
    expect([verdictFor(inside), verdictFor(inside, strict), verdictFor(0.1, strict)]).toEqual([
      'regression',
      'inconclusive',
      'regression',
    ]);
  });

  it('does not blame noise for a floor that an accepted cost has raised', () => {
    const floors = { throughput: 2, p50: 2, isStrict: true } as const;
    const { verdict, invalid } = conclude(evidence(generationsOf({ ...still, effect: Math.log(3) }, 1), { floors }));
    expect([verdict, invalid]).toEqual(['inconclusive', []]);
  });

  it('finds an improvement if the candidate is faster, and equivalence if there is no difference', () => {
    expect(conclude(evidence(generationsOf({ ...still, effect: Math.log(0.8) }, 1))).verdict).toBe('improvement');
    expect(conclude(evidence(generationsOf(still, 1))).verdict).toBe('equivalent');
  });

  it('has figures that agree with the change, also if the speed of the machine varies', () => {
    // The candidate is 10 % faster in two of three pairs, but its median is lower than that of the baseline.
    const locks = [
      [600, 660],
      [800, 680],
      [900, 990],
    ];
    const pairs = locks.map(([a, b]) => ({
      first: 'baseline' as const,
      baseline: windowWith(a),
      candidate: windowWith(b),
    }));
    const { metrics } = conclude(evidence(generationsOf(still, 1).map((one) => ({ ...one, pairs }))));
    expect(metrics[0].change!.estimate).toBeCloseTo(0.1);
    for (const { name, baseline, candidate, change } of metrics)
      expect(candidate! / baseline! - 1, name).toBeCloseTo(change!.estimate, 6);
  });

  it('has no throughput for a lock that most windows did not grant', () => {
    const conclusion = conclude(evidence(changed(generationsOf(still, 1), 'candidate', { locks: 0 })));
    expect(metric(conclusion, 'throughput')).toMatchObject({ candidate: null, verdict: 'regression' });
  });

  it('has no number of commands for a lock whose commands were not counted', () => {
    const generations = changed(generationsOf(still, 1), 'candidate', { commands: null, roundTrips: 0 });
    const document = documentOf(generations);
    expect(document.exact.candidate).toMatchObject({ commandsPerGrant: null, roundTripsPerGrant: null });
    expect(countRows(document)[0]).toMatchObject({ before: '2.00', now: 'not counted', mark: 'unknown' });
    const { columns, rows } = csvTableOf(document);
    for (const name of ['candidateCommandsPerGrant', 'candidateViolations'])
      expect(rows[0][columns.indexOf(name)], name).toBeNull();
  });

  it('does not say that no violation was seen if a disturbance may have caused one', () => {
    const generations = changed(generationsOf(still, 1), 'candidate', { violations: 1 });
    const disturbances = { changes: ['primary was restarted'], doubts: [] };
    const document = documentOf(generations, { plan: { ...plan, keys: 1 }, disturbances });
    expect(violationSentence(document)).toMatch(/inconclusive for the candidate$/);
  });

  it('gives the same result for the same measurements', () => {
    const generations = generationsOf(slower, 1);
    expect(conclude(evidence(generations))).toEqual(conclude(evidence(generations)));
  });

  it.each([
    ['is slow for a while', (at: number) => (at > 70 && at < 140 ? 0.4 : 1)],
    ['gets slower all the time', (at: number) => 1 - at / 400],
    ['often pauses for a short time', (at: number) => (at % 17 < 3 ? 0.5 : 1)],
  ])('finds no difference on a machine that %s', (_, speed) => {
    const { verdict, noise } = conclude(evidence(generationsOf({ ...still, speed }, 4)));
    expect(['equivalent', 'inconclusive']).toContain(verdict);
    expect(noise.tooNoisy).toEqual([]);
  });

  it('finds a regression in fewer than 2 of 60 comparisons of a design with itself', () => {
    const small = { ...still, generations: 6, slices: 10 };
    let alarms = 0;
    for (let seed = 0; seed < 60; seed += 1) {
      const confirming = generationsOf(small, seed + 1000);
      const { verdict } = conclude(evidence(generationsOf(small, seed), { confirming }));
      if (verdict === 'regression') alarms += 1;
    }
    expect(alarms).toBeLessThan(2);
  });

  it('ignores changes of p99 below 50 %', () => {
    const worse = (factor: number): WorkerSetResults[] =>
      generationsOf(still, 1).map((one) => ({
        ...one,
        acquireP99Us: { baseline: 700, candidate: 700 * factor },
      }));
    const of = (factor: number): Conclusion => conclude(evidence(worse(factor), { confirming: worse(factor) }));
    expect(of(1.4).verdict).toBe('equivalent');
    expect(of(2).verdict).toBe('regression');
    expect(of(2).confirmation!.alarmed).toEqual(['acquireP99']);
  });

  it.each([
    [
      'other virtual machines take CPU time',
      { machine: { stealRatio: 0.2, pressureRatio: 0 } },
      'other virtual machines on the same host',
    ],
    [
      'processes wait for a core all the time',
      { machine: { stealRatio: 0, pressureRatio: 0.99 } },
      'waited for a CPU core',
    ],
  ])('has no verdict if %s', (_, noise, words) => {
    const noisy = generationsOf(slower, 1).map((one) => ({ ...one, ...noise }));
    const { verdict, invalid } = conclude(evidence(noisy));
    expect(verdict).toBe('invalid');
    expect(invalid.join()).toContain(words);
  });

  it('has no verdict if the throughput of the baseline varies too much', () => {
    const wild = generationsOf({ ...still, speed: (at) => (at < 180 ? 0.05 : 1) }, 1);
    expect(conclude(evidence(wild)).invalid.join()).toContain('throughput of the baseline varied');
  });

  it('has no verdict and no violations if somebody disturbed the servers', () => {
    const broken = changed(generationsOf(still, 1), 'candidate', { violations: 1 });
    const doubts = ['primary did not answer for 2.0 s'];
    for (const disturbances of [
      { changes: ['primary was restarted'], doubts: [] },
      { changes: [], doubts },
    ]) {
      const { verdict, exact } = conclude(evidence(broken, { disturbances }));
      expect([verdict, exact.candidate.violations]).toEqual(['invalid', 0]);
    }
    expect(conclude(evidence(generationsOf(still, 1), { disturbances: { changes: [], doubts } })).verdict).toBe(
      'equivalent',
    );
  });

  it('has no verdict with fewer than six generations, without grants, or after an error', () => {
    const generations = generationsOf(still, 1);
    expect(conclude(evidence(generations.slice(0, 5))).verdict).toBe('invalid');
    expect(conclude(evidence([])).verdict).toBe('invalid');
    expect(conclude(evidence(generations, { failure: 'it was killed' })).invalid).toContain('it was killed');
    const nothing = changed(generations, 'candidate', { ...windowWith(0) });
    expect(conclude(evidence(nothing)).invalid).toContain('no client got a lock from the candidate');
  });

  it('compares commands only if every contender has a key, and counts violations only if they share keys', () => {
    const generations = changed(generationsOf(still, 1), 'candidate', { grants: 100, commands: 300, violations: 1 });
    const { exact } = conclude(evidence(generations, { plan: { ...plan, keys: 1 } }));
    expect(exact).toMatchObject({ comparable: false, candidate: { violations: 200, commandsPerGrant: 3 } });
    expect(conclude(evidence(generations)).exact).toMatchObject({ comparable: true, candidate: { checked: 0 } });
  });
});

describe('the exit code', () => {
  const noBugs = { newMistakes: [], oldMistakes: [], whyUndecided: null };
  const bug = { name: 'late-release', isMistake: true } as const;
  const base = { verdict: 'equivalent', candidateViolations: 0, inconclusiveFails: false } as const;

  it.each([
    [{}, 0],
    [{ verdict: 'improvement' }, 0],
    [{ verdict: 'inconclusive' }, 0],
    [{ verdict: 'inconclusive', inconclusiveFails: true }, 4],
    [{ verdict: 'inconclusive', metrics: [throughputChange(-0.95)] }, 6],
    [{ verdict: 'inconclusive', metrics: [throughputChange(-0.8)] }, 0],
    [{ bugs: { ...noBugs, newMistakes: [bug] }, verdict: 'invalid' }, 5],
    [{ bugs: { ...noBugs, oldMistakes: [bug] }, inconclusiveFails: true }, 0],
    [{ bugs: { ...noBugs, whyUndecided: 'it hangs' } }, 0],
    [{ bugs: { ...noBugs, whyUndecided: 'it hangs' }, inconclusiveFails: true }, 4],
    [{ verdict: 'regression' }, 4],
    [{ verdict: 'invalid' }, 6],
    [{ verdict: 'invalid', candidateViolations: 1 }, 5],
  ] as const)('of %o is %i', (changes, code) => {
    const { candidateViolations: violations, ...ending } = { ...base, ...changes };
    const exact = { candidate: { violations, checked: 9 } } as never;
    const document = { metrics: [], ...ending, kind: 'compare', confirmation: null, partial: false, exact } as const;
    expect(twoLocksComparison(document).exitCode).toBe(code);
  });
});
