/** Finds what the intervals of a run's metrics leave open: thresholds that were only just met, and ties. */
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
    const { ok, metric, observed, limit, isUpperBound } = threshold;
    // No run could confirm a limit of 0, and a single failed request decides it.
    if (!ok || observed === null || isUpperBound || limit === 0) return [];
    const [low, high] = rangeOf(metric, observed, blocks) ?? [observed, observed];
    if (limit <= low || limit >= high) return [];
    // A margin shrinks with the square root of the time.
    const margin = (limit > observed ? high : low) - observed;
    return { threshold, low, high, neededMs: durationMs * (margin / (limit - observed)) ** 2 };
  });
}

/** Between separate runs, the machine alone can change a time by up to this factor. */
const machineFactor = 2;

/** Returns whether two runs cannot be told apart by a latency, which has the value `us` in each. */
export function isTie(metric: string, ...both: readonly { readonly run: RunResult; readonly us: number }[]): boolean {
  const ranges = both.map(({ run, us }): Range => {
    const blocks = run.repeats.flatMap((round) => round.blocks ?? []);
    const own = blocks.length === 0 ? null : rangeOf(metric, us, blocks);
    const margin = own !== null && run.isConcurrent === true ? 1 : Math.sqrt(machineFactor);
    return [Math.min(own?.[0] ?? us, us / margin), Math.max(own?.[1] ?? us, us * margin)];
  });
  return Math.max(...ranges.map(([low]) => low)) <= Math.min(...ranges.map(([, high]) => high));
}
