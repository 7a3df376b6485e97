/**
 * Calculates how much slower or faster the candidate is than the baseline. The two locks are measured in turns, in
 * short intervals. Throughput and median latency are compared interval by interval. The p99 latency needs more samples,
 * so it is calculated over many intervals.
 */
import { seededRandom } from '../../base/random.js';
import { clusteredBootstrap, type Interval, median, pooledInterval } from '../../base/statistics.js';
import { windowsOf } from './exact.js';
import type { WorkerSetResults } from './worker-set.js';
import type { Side } from './plan.js';
import type { RoundCounts } from '../run/round-summary.js';

/** `cycle` is the time to get and release a lock, without the time for which a client holds it. */
const metricNames = ['throughput', 'acquireP50', 'acquireP99', 'cycleP50', 'cycleP99'] as const;
export type MetricName = (typeof metricNames)[number];

export interface Metric {
  readonly name: MetricName;
  readonly unit: 'hz' | 'us';
  /**
   * Whether this metric affects the verdict. The `cycle` metrics do not, because they include the acquire time, which
   * is already evaluated.
   */
  readonly gated: boolean;
  /** Median of all measurements of the baseline. Null if there is no value. */
  readonly baseline: number | null;
  /**
   * The candidate's value, calculated as `baseline * (1 + change.estimate)`. Falls back to the measured median if
   * `baseline` or `change` is null.
   */
  readonly candidate: number | null;
  /**
   * Difference between candidate and baseline, with its 95 % confidence interval. 0.1 means that the candidate's value
   * is 10 % higher. Null if there are too few measurements.
   */
  readonly change: Readonly<Record<'estimate' | 'low' | 'high', number>> | null;
  readonly verdict: ChangeVerdict;
  /** Changes below this value are too small to matter. 0.05 means 5 %. */
  readonly floor: number;
  /** Smallest change that this comparison can detect. 0.05 means 5 %. Null if there are too few measurements. */
  readonly smallest: number | null;
}

/** Changes of the p99 latency below 50 % are ignored, because the p99 of the same code varies a lot between runs. */
const p99Floor = 0.5;
/** The same code is assumed to differ by 5 % between two sets of workers, until there are enough sets to measure it. */
const workerDeviation = 0.05;

type Figure = (window: RoundCounts) => number | null;

const perWindow: Readonly<
  Record<Exclude<MetricName, 'acquireP99' | 'cycleP99'>, { figure: Figure; better: Better; gated: boolean }>
> = {
  // Count at least 0.5 acquisitions per interval, to avoid taking the logarithm of 0.
  throughput: {
    figure: ({ locks, windowMs }) => (Math.max(0.5, locks) * 1000) / windowMs,
    better: 'higher',
    gated: true,
  },
  acquireP50: { figure: ({ acquireP50Us }) => acquireP50Us, better: 'lower', gated: true },
  cycleP50: { figure: ({ cycleP50Us }) => cycleP50Us, better: 'lower', gated: false },
};

/** Changes below these values are too small to matter. 0.05 means 5 %. */
export interface SmallestRelevantChanges {
  readonly throughput: number;
  readonly p50: number;
  /**
   * True for `--against`, which only asks whether the candidate is slower. A change then counts if its whole confidence
   * interval exceeds these values, and `equivalent` means "not slower by that much". Default: false
   */
  readonly isStrict?: true;
  /**
   * True if the median decides nothing. A lock file can wait by itself, and the longer its waiters sleep, the more often
   * one client gets the lock again at once. Default: false
   */
  readonly skipsMedian?: true;
}

export interface Floor extends SmallestRelevantChanges {
  readonly source: string;
}

export function evaluate(
  generations: readonly WorkerSetResults[],
  floors: SmallestRelevantChanges,
  seed: number,
): Metric[] {
  const metrics = metricNames.map((name) => {
    if (name === 'acquireP99' || name === 'cycleP99') return evaluateP99(generations, name, p99FloorOf(floors), seed);
    const floor = name === 'throughput' ? floors.throughput : floors.p50;
    const random = seededRandom(seed, `bootstrap of ${name}`);
    return evaluateWindows(generations, name, floor, (clusters) => {
      const interval = clusteredBootstrap(clusters, random);
      return interval ?? (floors.isStrict === true ? pooledInterval(clusters, workerDeviation) : null);
    });
  });
  const evaluated = floors.isStrict === true ? metrics.map(strictly) : metrics;
  return evaluated.map((one) =>
    floors.skipsMedian && one.name.endsWith('P50') ? { ...one, gated: false, verdict: 'inconclusive' } : one,
  );
}

/** With `--against`, an accepted cost raises the floor of the median. The floor of the p99 stays twice as high. */
function p99FloorOf({ isStrict, p50 }: SmallestRelevantChanges): number {
  return isStrict === true ? Math.max(p99Floor, 2 * p50) : p99Floor;
}

function strictly(found: Metric): Metric {
  const { low, high } = slowdownOf(found);
  const floor = logOf(found.floor);
  const verdict = low > floor ? 'regression' : high < -floor ? 'improvement' : high < floor ? 'equivalent' : null;
  return { ...found, verdict: verdict ?? 'inconclusive' };
}

/** Returns the logarithm of how many times slower the candidate is. The interval is endless if the change is unknown. */
export function slowdownOf({ name, change }: Metric): Interval {
  if (change === null) return { estimate: 0, low: -Infinity, high: Infinity };
  const [estimate, low, high] = [logOf(change.estimate), logOf(change.low), logOf(change.high)];
  return name === 'throughput' ? { estimate: -estimate, low: -high, high: -low } : { estimate, low, high };
}

function evaluateWindows(
  generations: readonly WorkerSetResults[],
  name: keyof typeof perWindow,
  floor: number,
  intervalOf: (clusters: readonly (readonly number[])[]) => Interval | null,
): Metric {
  const { figure, better, gated } = perWindow[name];
  const clusters = generations.map(({ pairs }) =>
    pairs.flatMap(({ baseline, candidate }) => logRatio(figure(baseline), figure(candidate))),
  );
  const typical = (side: Side): number | null => {
    const windows = windowsOf(generations, side);
    // The median throughput is meaningless if half of the intervals or more had no successful acquire.
    const isMostlyEmpty =
      name === 'throughput' && 2 * windows.filter(({ locks }) => locks === 0).length >= windows.length;
    return isMostlyEmpty ? null : medianOf(windows.flatMap((window) => figure(window) ?? []));
  };
  const unit = name === 'throughput' ? 'hz' : 'us';
  const figures = { baseline: typical('baseline'), candidate: typical('candidate') };
  return metric({ name, unit, gated, ...figures, floor }, intervalOf(clusters), better);
}

function evaluateP99(
  generations: readonly WorkerSetResults[],
  name: 'acquireP99' | 'cycleP99',
  floor: number,
  seed: number,
): Metric {
  const found = generations.flatMap((generation) => generation[`${name}Us`] ?? []);
  const clusters = found.map(({ baseline, candidate }) => logRatio(baseline, candidate));
  const typical = (side: Side): number | null => medianOf(found.flatMap((p99Us) => p99Us[side] ?? []));
  return metric(
    {
      name,
      unit: 'us',
      gated: name === 'acquireP99',
      baseline: typical('baseline'),
      candidate: typical('candidate'),
      floor,
    },
    clusteredBootstrap(clusters, seededRandom(seed, `bootstrap of ${name}`)),
    'lower',
  );
}

function metric(
  given: Omit<Metric, 'change' | 'verdict' | 'smallest'>,
  interval: Interval | null,
  better: Better,
): Metric {
  if (interval === null) return { ...given, change: null, verdict: 'inconclusive', smallest: null };
  const { estimate, low, high } = interval;
  const floor = logOf(given.floor);
  const { baseline, candidate } = given;
  return {
    ...given,
    // Calculate the candidate's value from the baseline and the change, so that all three agree. The measured median
    // could disagree, because the speed of the machine varies.
    candidate: baseline === null || candidate === null ? candidate : baseline * Math.exp(estimate),
    change: { estimate: ratioOf(estimate), low: ratioOf(low), high: ratioOf(high) },
    verdict: changeVerdict(interval, floor, better),
    smallest: ratioOf(smallestEffect(interval, floor)),
  };
}

/**
 * One metric that got worse is enough for the verdict `regression`. The verdict is `equivalent` only if both throughput
 * and median latency are unchanged.
 */
export function overallVerdict(all: readonly Metric[]): ChangeVerdict {
  const metrics = all.filter(({ gated }) => gated);
  if (metrics.some(({ verdict }) => verdict === 'regression')) return 'regression';
  if (metrics.some(({ verdict }) => verdict === 'improvement')) return 'improvement';
  return decidingMetrics(all).every(({ verdict }) => verdict === 'equivalent') ? 'equivalent' : 'inconclusive';
}

/** Returns throughput and median latency. Both must be known before the candidate counts as not slower. */
export function decidingMetrics(all: readonly Metric[]): readonly Metric[] {
  return all.filter(({ name, gated }) => name === 'throughput' || (name === 'acquireP50' && gated));
}

function logRatio(baseline: number | null, candidate: number | null): number[] {
  return baseline === null || candidate === null || baseline <= 0 || candidate <= 0
    ? []
    : [Math.log(candidate / baseline)];
}

function medianOf(values: readonly number[]): number | null {
  return values.length === 0 ? null : median(values);
}

const changeVerdicts = ['regression', 'improvement', 'equivalent', 'inconclusive'] as const;
export type ChangeVerdict = (typeof changeVerdicts)[number];

export type Better = 'higher' | 'lower';

/**
 * Decides whether a change is an improvement or a regression. All numbers are logarithms of candidate / baseline, so 0
 * means no change. Changes below `floor` are too small to matter.
 */
export function changeVerdict({ estimate, low, high }: Interval, floor: number, better: Better): ChangeVerdict {
  if (low > -floor && high < floor) return 'equivalent';
  if (low <= 0 && high >= 0) return 'inconclusive';
  if (Math.abs(estimate) <= floor) return 'inconclusive';
  return estimate > 0 === (better === 'higher') ? 'improvement' : 'regression';
}

/**
 * Converts the half-width of a 95 % confidence interval to the minimum detectable effect at 80 % statistical power.
 * Formula: (1.96 + 0.84) / 1.96
 */
const powerFactor = 1.43;

export function smallestEffect({ low, high }: Interval, floor: number): number {
  return Math.max(floor, (powerFactor * (high - low)) / 2);
}

/** Returns the distance from 0 to the farther end of the interval. Example: 3 for the interval from -3 to 2 */
export function reach({ low, high }: Interval): number {
  return Math.max(Math.abs(low), Math.abs(high));
}

/** Converts a relative change to a logarithm. The value 0.1 means 10 % more. `ratioOf` converts it back. */
export const logOf = (ratio: number): number => Math.log1p(ratio);
export const ratioOf = (log: number): number => Math.expm1(log);
