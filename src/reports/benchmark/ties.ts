/** Finds the locks that a load cannot tell apart, and says which setting dominates their wait. */
import { formatPercent } from '../../base/units.js';
import { inWords, rangeText } from '../../base/words.js';
import type { Comparison, RunResult } from '../../contract/index.js';
import { hasUnderstatedWaits } from '../../measure/metrics/open-requests.js';
import { formatRetry } from '../../rules/retry-name.js';
import type { Compared } from './compared.js';
import { usesRetryPolicy } from './loads.js';
import { leastRatio } from './ratios.js';

/** With this many retries per request, the request at the 99th percentile is one that retried. */
const leastRetries = 0.05;
/** Below this share of the wait behind earlier requests, the order of arrival has little effect on the wait. */
const smallShare = 0.25;
/** From this share of the wait behind earlier requests, the length of the jobs sets the wait. */
const largeShare = 0.75;
/** If the measured values differ by more than this factor, noise hides a difference, and the locks are not tied. */
const widestTie = { tail: 3, throughput: 1.5 };

interface Interval {
  readonly strategy: string;
  readonly low: number;
  readonly estimate: number;
  readonly high: number;
}

/** Returns the ratio of each lock to the best one. The best lock overlaps every lock that is not clearly behind it. */
function intervalsOf(compared: readonly Comparison[]): readonly Interval[] {
  const others = compared.flatMap(({ other, ratio }) => (ratio === null ? [] : { strategy: other, ...ratio }));
  if (others.length === 0) return [];
  return [{ strategy: compared[0].fastest, low: 0, estimate: 1, high: leastRatio }, ...others];
}

/** Returns the largest group of locks whose intervals all overlap. */
function largestTie(intervals: readonly Interval[], widest: number): readonly string[] {
  const groups = intervals.map((anchor) => {
    const overlapping = intervals.filter(({ low, high }) => low <= anchor.low && anchor.low <= high);
    const least = Math.min(...overlapping.map(({ estimate }) => estimate));
    return overlapping.filter(({ estimate }) => estimate <= widest * least);
  });
  const [largest = []] = groups.toSorted((one, other) => other.length - one.length);
  return largest.map(({ strategy }) => strategy);
}

/** Returns the share of a lock's wait that was spent behind earlier requests. Null if it is unknown. */
function queuedShareOf(run: RunResult): number | null {
  if (run.waitBreakdown === undefined || hasUnderstatedWaits(run)) return null;
  const { queuedUs, overtakenUs, noJobUs, notSentUs } = run.waitBreakdown;
  const totalUs = queuedUs + overtakenUs + noJobUs + notSentUs;
  return totalUs === 0 ? null : queuedUs / totalUs;
}

/** Gives a reason for a tie only if it holds for each of the locks. */
function reasonOf(runs: readonly RunResult[]): string {
  const shares = runs.flatMap((run) => queuedShareOf(run) ?? []);
  if (shares.length < runs.length) return '';
  const queued = `${rangeText(shares, (share) => formatPercent(share, 2))} of their wait was spent behind earlier requests`;
  if (Math.min(...shares) >= largeShare) return `: ${queued}, so try a shorter --hold or more --keys`;
  const haveOnePolicy = new Set(runs.map(({ retry }) => formatRetry(retry))).size === 1;
  const doRetry = runs.every((run) => usesRetryPolicy(run) && run.tries >= (1 + leastRetries) * run.attempts);
  if (Math.max(...shares) < smallShare && haveOnePolicy && doRetry)
    return `: only ${queued}, and the retry policy decided the rest, so try another --retry`;
  return '';
}

export interface Tie {
  readonly text: string;
  readonly strategies: readonly string[];
  /** The measures in which the locks are tied. */
  readonly measures: readonly ('throughput' | 'tail')[];
}

/** Returns the largest group of locks that the main load cannot tell apart. Null if there is none. */
export function tieOf(all: readonly RunResult[], { throughput, tail }: Compared): Tie | null {
  const [tails, throughputs] = [intervalsOf(tail), intervalsOf(throughput)];
  const strategies =
    tails.length > 0 ? largestTie(tails, widestTie.tail) : largestTie(throughputs, widestTie.throughput);
  if (strategies.length < 2) return null;
  const runs = all.filter(({ strategy }) => strategies.includes(strategy));
  const own = throughputs.filter(({ strategy }) => strategies.includes(strategy));
  const differInThroughput = own.length > 0 && largestTie(own, widestTie.throughput).length < own.length;
  const measures: Tie['measures'] = [
    ...(tails.length > 0 ? (['tail'] as const) : []),
    ...(differInThroughput ? [] : (['throughput'] as const)),
  ];
  const names = inWords(runs.map(({ strategy }) => strategy));
  let subject = names;
  if (differInThroughput) subject = `the p99 waits of ${names}`;
  if (tails.length === 0) subject = `the throughputs of ${names}`;
  return { text: `This load cannot tell ${subject} apart${reasonOf(runs)}.`, strategies, measures };
}
