import { describe, expect, it } from 'vitest';
import { conclude } from './conclude.js';
import type { WorkerSetResults } from './worker-set.js';
import { earlyEndOf, type StoppingRule } from './stopping.js';
import { evidence, generationsOf, still } from './testing.js';

const floors = { throughput: 0.25, p50: 0.25, isStrict: true } as const;
const rule: StoppingRule = { planned: 6, floors, seed: 1, inconclusiveFails: false };
const seeds = Array.from({ length: 100 }, (_, at) => at);
const noises = { quiet: 0.05, busy: 0.2, overloaded: 0.6 };

/** Returns the measurements of the default budget, for a candidate that takes `times` as long as the baseline. */
function measured(times: number, noise: number, seed: number): WorkerSetResults[] {
  const generations = generationsOf({ ...still, effect: Math.log(times), generations: 6, slices: 8, noise }, seed);
  return generations.map((one) => ({ ...one, acquireP99Us: { baseline: null, candidate: null } }));
}

/** Asks the rule after each set of workers, as a real comparison does. */
function stop(all: readonly WorkerSetResults[], more: Partial<StoppingRule> = {}) {
  for (let count = 1; count < all.length; count += 1) {
    const generations = all.slice(0, count);
    const earlyEnd = earlyEndOf(generations, { ...rule, ...more });
    if (earlyEnd !== null)
      return { count, earlyEnd, verdict: conclude(evidence(generations, { floors, earlyEnd })).verdict };
  }
  return { count: all.length, earlyEnd: null, verdict: null };
}

const stops = (times: number, noise: number, more?: Partial<StoppingRule>) =>
  seeds.map((seed) => stop(measured(times, noise, seed), more));

describe('the early end of a comparison', () => {
  it('passes an unchanged lock after one set of workers on a quiet machine', () => {
    const passed = stops(1, noises.quiet).filter(({ count, verdict }) => count === 1 && verdict === 'equivalent');
    expect(passed.length).toBeGreaterThan(90);
  });

  it('does not wait to learn how much faster a faster lock is', () => {
    for (const { count, verdict } of stops(0.8, noises.quiet)) {
      expect(count).toBe(1);
      expect(['equivalent', 'improvement']).toContain(verdict);
    }
  });

  it('never ends with a regression', () => {
    for (const times of [1, 1.25, 1.5])
      for (const noise of Object.values(noises))
        expect(stops(times, noise).map(({ verdict }) => verdict)).not.toContain('regression');
  });

  it.each([
    [1.5, 'quiet'],
    [2, 'busy'],
    [3, 'overloaded'],
  ] as const)('measures a lock that takes %s times as long to the end if the machine is %s', (times, machine) => {
    expect(stops(times, noises[machine]).filter(({ earlyEnd }) => earlyEnd !== null)).toEqual([]);
    const [first, confirming] = [1, 2].map((seed) => measured(times, noises[machine], seed));
    expect(conclude(evidence(first!, { floors, confirming: confirming! })).verdict).toBe('regression');
  });

  it('goes on after one disturbed set of workers, because the later ones decide', () => {
    const quiet = measured(1, noises.quiet, 1);
    const all = [measured(1.4, noises.quiet, 2)[0], ...quiet.slice(1)];
    expect(earlyEndOf(all.slice(0, 2), rule)).toBeNull();
    expect(stop(all).verdict ?? conclude(evidence(all, { floors })).verdict).toBe('equivalent');
  });

  it('does not give up only because the measurements vary', () => {
    expect(stops(1, noises.overloaded).map(({ earlyEnd }) => earlyEnd)).not.toContain('undecidable');
  });

  it('goes on if the candidate has a violation, or a much higher p99', () => {
    const [one] = measured(1, noises.quiet, 1) as [WorkerSetResults];
    const pairs = one.pairs.map((pair) => ({ ...pair, candidate: { ...pair.candidate, violations: 1 } }));
    const variants = [one, { ...one, pairs }, { ...one, acquireP99Us: { baseline: 100, candidate: 200 } }];
    expect(variants.map((variant) => earlyEndOf([variant], rule))).toEqual(['decided', null, null]);
  });
});
