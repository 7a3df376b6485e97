export interface Interval {
  readonly estimate: number;
  readonly low: number;
  readonly high: number;
}

const defaultResamples = 2000;
/**
 * Minimum number of independent samples for a 95 % confidence interval. Five are too few, because there is a 6 % chance
 * that all five lie on the same side of the true median.
 */
export const minClusters = 6;
const tail = 0.025;

/**
 * Returns the median and its 95 % confidence interval. Null if fewer than `minClusters` clusters have values. Method:
 * hierarchical bootstrap (Kalibera and Jones, "Rigorous Benchmarking in Reasonable Time", ISMM 2013).
 * @param clusters One list of values for each process. Values from the same process are not independent.
 */
export function clusteredBootstrap(
  clusters: readonly (readonly number[])[],
  random: () => number,
  resamples = defaultResamples,
): Interval | null {
  const filled = clusters.filter((values) => values.length > 0);
  if (filled.length < minClusters) return null;
  const medians = new Float64Array(resamples);
  // Counting how often each rank is drawn is several times faster than sorting each resample.
  const sorted = Float64Array.from(filled.flat()).sort();
  const rankOf = new Map(Array.from(sorted, (value, rank) => [value, rank]));
  const ranks = filled.map((values) => values.map((value) => rankOf.get(value) ?? 0));
  const draws = new Uint32Array(sorted.length);
  for (let i = 0; i < resamples; i += 1) {
    const count = resample(ranks, draws, random);
    medians[i] = (sorted[rankAt(draws, (count - 1) >> 1)] + sorted[rankAt(draws, count >> 1)]) / 2;
  }
  medians.sort();
  return {
    estimate: median(filled.flat()),
    low: medians[Math.floor(tail * (resamples - 1))],
    high: medians[Math.ceil((1 - tail) * (resamples - 1))],
  };
}

/** Draws clusters, and then ranks from each of them. Counts the draws of each rank in `draws`, and returns their sum. */
function resample(clusters: readonly (readonly number[])[], draws: Uint32Array, random: () => number): number {
  draws.fill(0);
  let count = 0;
  for (let i = 0; i < clusters.length; i += 1) {
    const ranks = clusters[Math.floor(random() * clusters.length)];
    for (let j = 0; j < ranks.length; j += 1) draws[ranks[Math.floor(random() * ranks.length)]] += 1;
    count += ranks.length;
  }
  return count;
}

/** Returns the rank that would stand at `position` if the resample were sorted. */
function rankAt(draws: Uint32Array, position: number): number {
  let rank = 0;
  for (let seen = draws[0]; seen <= position; seen += draws[rank]) rank += 1;
  return rank;
}

/** 98.75 % of all normally distributed values are at most this many standard deviations above the mean. */
const zOfMean = 2.2414;

/**
 * Returns the mean and its 97.5 % confidence interval (Student's t-distribution). Null for fewer than `minClusters`
 * values. Use it for small samples, where a bootstrap interval would be too narrow.
 */
export function meanInterval(values: readonly number[]): Interval | null {
  const count = values.length;
  if (count < minClusters) return null;
  const mean = meanOf(values);
  const margin = studentT(zOfMean, count - 1) * Math.sqrt(varianceOfMean(values));
  return { estimate: mean, low: mean - margin, high: mean + margin };
}

/** `studentT` is not exact enough for two degrees of freedom. */
const tOfThreeValues = 4.303;

/**
 * Returns the mean of all values and its 95 % confidence interval, for too few clusters for `clusteredBootstrap`. So
 * few clusters cannot show how much clusters differ, so the caller must assume it. Null for fewer than `least` values.
 * @param leastDeviation Standard deviation between clusters. It is replaced if the clusters show a larger one.
 */
export function pooledInterval(
  clusters: readonly (readonly number[])[],
  leastDeviation: number,
  least: 3 | 4 = 4,
): Interval | null {
  const values = clusters.flat();
  if (values.length < least) return null;
  const means = clusters.filter((one) => one.length > 0).map(meanOf);
  const variance = Math.max(varianceOfMean(values) + leastDeviation ** 2 / means.length, varianceOfMean(means));
  const t = values.length === 3 ? tOfThreeValues : studentT(z, values.length - 1);
  const [mean, margin] = [meanOf(values), t * Math.sqrt(variance)];
  return { estimate: mean, low: mean - margin, high: mean + margin };
}

function meanOf(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}

/** Returns the square of the standard error of the mean. Zero for a single value. */
export function varianceOfMean(values: readonly number[]): number {
  const mean = meanOf(values);
  return values.reduce((sum, value) => sum + (value - mean) ** 2, 0) / Math.max(1, values.length - 1) / values.length;
}

/**
 * Converts the quantile `z` of the normal distribution to the same quantile of Student's t-distribution. Source:
 * Abramowitz and Stegun, "Handbook of Mathematical Functions", 26.7.5.
 */
function studentT(z: number, degreesOfFreedom: number): number {
  const terms = [
    z,
    (z ** 3 + z) / 4,
    (5 * z ** 5 + 16 * z ** 3 + 3 * z) / 96,
    (3 * z ** 7 + 19 * z ** 5 + 17 * z ** 3 - 15 * z) / 384,
  ];
  return terms.reduce((sum, term, power) => sum + term / degreesOfFreedom ** power, 0);
}

/** Returns the median, or NaN if the list is empty. */
export function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  const middle = sorted.length >> 1;
  return sorted.length % 2 === 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
}

/**
 * Used for 95 % confidence intervals: 95 % of all normally distributed values are at most 1.96 standard deviations away
 * from the mean.
 */
const z = 1.96;

export interface Proportion {
  readonly low: number;
  readonly high: number;
}

/**
 * Returns the 95 % confidence interval of the proportion `count / trials`, or null if `trials` is 0. Method: the Wilson
 * score interval (Wilson, 1927), or the rule of three (Hanley, 1983) if `count` is 0.
 */
export function proportionInterval(count: number, trials: number): Proportion | null {
  if (trials === 0) return null;
  if (count === 0) return { low: 0, high: Math.min(1, 3 / trials) };
  const share = count / trials;
  const spread = z * Math.sqrt((share * (1 - share)) / trials + (z * z) / (4 * trials * trials));
  const scale = 1 + (z * z) / trials;
  const centre = share + (z * z) / (2 * trials);
  return { low: Math.max(0, (centre - spread) / scale), high: Math.min(1, (centre + spread) / scale) };
}

/**
 * Returns Jain's fairness index (Jain, Chiu and Hawe, 1984): 1 if all shares are equal, and 1/n if one of n contenders
 * got everything. Null if all shares are 0.
 */
export function jainIndex(shares: readonly number[]): number | null {
  const sum = shares.reduce((total, share) => total + share, 0);
  const squares = shares.reduce((total, share) => total + share * share, 0);
  return squares === 0 ? null : (sum * sum) / (shares.length * squares);
}
