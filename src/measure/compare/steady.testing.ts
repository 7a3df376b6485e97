/** Builds measurements without noise, so that a test can work out each figure on paper. */
import type { RoundCounts } from '../run/round-summary.js';
import type { WorkerSetResults } from './worker-set.js';
import { windowWith } from './testing.js';

export type Changes = Partial<RoundCounts>;
type Pair = WorkerSetResults['pairs'][number];

/** Returns two windows of 200 ms. Without changes, each has 1,000 locks, with medians of 400 us and 900 us. */
export function pairOf(candidate: Changes = {}, baseline: Changes = {}): Pair {
  const summariseRound = (changes: Changes): RoundCounts =>
    windowWith(1000, { windowMs: 200, acquireP50Us: 400, cycleP50Us: 900, ...changes });
  return { first: 'baseline', baseline: summariseRound(baseline), candidate: summariseRound(candidate) };
}

/** Returns the results of one set of workers on a quiet machine, without a p99. */
export function setOf(pairs: readonly Pair[], more: Partial<WorkerSetResults> = {}): WorkerSetResults {
  const machine = { stealRatio: 0, pressureRatio: 0 };
  const unknown = { baseline: null, candidate: null };
  return { pairs, acquireP99Us: unknown, cycleP99Us: unknown, totals: null, machine, ...more };
}

export function repeated<T>(count: number, value: T): T[] {
  return Array.from({ length: count }, () => value);
}

/** Returns equal sets of workers, each with one pair of windows. */
export function setsOf(
  count: number,
  candidate: Changes = {},
  more: Partial<WorkerSetResults> = {},
): WorkerSetResults[] {
  return repeated(count, setOf([pairOf(candidate)], more));
}

/** Other virtual machines use twice as much CPU time as a comparison allows. */
export const noisy = { machine: { stealRatio: 0.2, pressureRatio: 0 } };
