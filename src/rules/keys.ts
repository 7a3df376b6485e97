import type { KeyChoice, Measurement, Plan } from '../contract/index.js';
import type { Random } from '../base/random.js';

/** Exponent of Zipf's law. 0.99 is the default of the YCSB benchmark. */
const zipfExponent = 0.99;

/**
 * Returns a function that chooses the key (lock) for each operation.
 * - hot: key 0 for 90 % of the operations, otherwise a random key
 * - own: each client has its own key
 * - uniform: all keys are equally likely. This also serves `recorded`, for requests that are not from the file
 * - zipf: key k has the weight 1 / (k + 1) ^ 0.99
 */
export function keyChooser(choice: KeyChoice, keys: number, contender: number, random: Random): () => number {
  if (keys === 1) return () => 0;
  switch (choice) {
    case 'hot':
      return () => (random() < 0.9 ? 0 : Math.floor(random() * keys));
    case 'own':
      return () => contender;
    case 'recorded':
    case 'uniform':
      return () => Math.floor(random() * keys);
    case 'zipf': {
      const cumulative = zipfTables.getOrInsertComputed(keys, cumulativeZipfWeights);
      return () => firstAbove(cumulative, random() * cumulative[keys - 1]);
    }
  }
}

/** By the number of keys. The clients of a worker share a table, because it takes 8 MB for a million keys. */
const zipfTables = new Map<number, Float64Array>();

function cumulativeZipfWeights(keys: number): Float64Array {
  let sum = 0;
  return new Float64Array(keys).map((_, k) => (sum += 1 / (k + 1) ** zipfExponent));
}

/** A report shows at most this many keys on their own. */
export const mostNamedKeys = 5;

/** Returns whether the plan can favour some keys. Their numbers are then ranks, and key 0 is the hottest. */
export function isSkewed({ keys, keyChoice }: Pick<Plan, 'keys' | 'keyChoice'>): boolean {
  return keys > 1 && keyChoice !== 'uniform' && keyChoice !== 'own';
}

/** Returns the settings with which each client takes a lock of its own, as fast as it can. */
export function freeKeySettings({
  workers,
  contenders,
}: Pick<Plan, 'workers' | 'contenders'>): Measurement['settings'] {
  const keys = workers * contenders;
  return { workload: 'hold', resource: 'none', extendEveryMs: null, keys, keyChoice: 'own', holdMs: 0, thinkMs: 0 };
}

/** The result of `hottestShare` for Zipf's law, by the number of keys. A report asks for it many times. */
const zipfShares = new Map<number, number>();

/** Returns the share of all operations that the most popular key gets. */
export function hottestShare(choice: KeyChoice, keys: number): number {
  if (choice === 'hot') return 0.9 + 0.1 / keys;
  if (choice !== 'zipf') return 1 / keys;
  return zipfShares.getOrInsertComputed(keys, () => {
    let sum = 0;
    for (let k = 0; k < keys; k += 1) sum += 1 / (k + 1) ** zipfExponent;
    return 1 / sum;
  });
}

/** Like `hottestShare`, but also for recorded traffic, where each request counts by the length of its job. */
export function hottestShareOf({ keyChoice, keys, replay }: Pick<Plan, 'keyChoice' | 'keys' | 'replay'>): number {
  return replay?.busiestKeyShare ?? hottestShare(keyChoice, keys);
}

/**
 * Returns a function that returns the name of a key. Each name is created only once, because creating it for every
 * command would be slower.
 */
export function keyNames(prefix: string): (key: number) => string {
  const names: string[] = [];
  return (key) => (names[key] ??= prefix + key);
}

function firstAbove(cumulative: Float64Array, value: number): number {
  let low = 0;
  let high = cumulative.length - 1;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (cumulative[middle] > value) high = middle;
    else low = middle + 1;
  }
  return low;
}

/** Returns the probability that two clients choose the same key. */
export function sameKeyShare(choice: KeyChoice, keys: number): number {
  if (choice === 'own') return 0;
  const hottest = hottestShare(choice, keys);
  if (choice !== 'zipf') return keys === 1 ? 1 : hottest ** 2 + (1 - hottest) ** 2 / (keys - 1);
  let sum = 0;
  for (let k = 0; k < keys; k += 1) sum += (hottest / (k + 1) ** zipfExponent) ** 2;
  return sum;
}
