/** Finds the thresholds whose limit lies within the interval of their metric, so that the run cannot decide them. */
import { pooledInterval, proportionInterval } from '../../base/statistics.js';
import { sum } from '../../base/sum.js';
import type { RunResult, ThresholdResult, TimeBlock } from '../../contract/index.js';

export interface CloseCall {
  readonly threshold: ThresholdResult;
  /** The 95 % interval, in the unit of the threshold's limit. */
  readonly low: number;
  readonly high: number;
  /** The measured time after which the interval would exclude the limit, if the value stayed as it is. */
  readonly neededMs: number;
}

type Range = readonly [low: number, high: number];

function marginOf(values: readonly number[]): number {
  const interval = pooledInterval([values], 0, 3);
  return interval === null ? 0 : interval.high - interval.estimate;
}

/** Failures come in bursts, which only the blocks show. Without any failure, only the number of requests says something. */
function failedRange(observed: number, blocks: readonly TimeBlock[]): Range {
  const margin = marginOf(blocks.flatMap(({ failed, requests }) => (requests === 0 ? [] : failed / requests)));
  const [failed, requests] = [sum(blocks, (block) => block.failed), sum(blocks, (block) => block.requests)];
  const { low, high } = proportionInterval(failed, requests) ?? { low: observed, high: observed };
  return [Math.max(0, Math.min(low, observed - margin)), Math.max(high, observed + margin)];
}

/** Times and rates vary by a factor, so their margin is taken from the logarithms. */
function ratioRange(observed: number, values: readonly (number | undefined)[]): Range {
  const factor = Math.exp(marginOf(values.flatMap((value = 0) => (value > 0 ? Math.log(value) : []))));
  return [observed / factor, observed * factor];
}

function rangeOf(metric: string, observed: number, blocks: readonly TimeBlock[]): Range | null {
  if (metric === 'failed') return failedRange(observed, blocks);
  if (metric === 'throughput')
    return ratioRange(
      observed,
      blocks.map(({ throughputHz }) => throughputHz),
    );
  const statistic = (['mean', 'p50', 'p90', 'p99'] as const).find(
    (name) => metric === `wait.${name}` || metric === `response.${name}`,
  );
  return statistic === undefined
    ? null
    : ratioRange(
        observed,
        blocks.map(({ waitUs }) => waitUs?.[statistic]),
      );
}

export function closeCallsOf({ thresholds, repeats, durationMs }: RunResult): readonly CloseCall[] {
  const blocks = repeats.flatMap((round) => round.blocks ?? []);
  return thresholds.flatMap((threshold) => {
    const { metric, observed, limit, isUpperBound, lowerPercentile } = threshold;
    // No run could confirm a limit of 0, and a single failed request decides it.
    if (observed === null || isUpperBound || lowerPercentile !== undefined || limit === 0) return [];
    const [low, high] = rangeOf(metric, observed, blocks) ?? [observed, observed];
    if (limit <= low || limit >= high) return [];
    // A margin shrinks with the square root of the time.
    const margin = (limit > observed ? high : low) - observed;
    return { threshold, low, high, neededMs: durationMs * (margin / (limit - observed)) ** 2 };
  });
}
