/** Chooses the calls of a load test by their weights. */
import type { Random } from '../../base/random.js';
import type { LoadedCalls } from '../load-calls.js';
import { sum } from '../../base/sum.js';

/** Returns each call's share of all requests, in the order of the calls. */
export function sharesOf({ calls, weights = {} }: Pick<LoadedCalls, 'calls' | 'weights'>): readonly number[] {
  const all = Object.keys(calls).map((name) => (Object.hasOwn(weights, name) ? Number(weights[name]) : 1));
  const total = sum(all);
  return all.map((weight) => weight / total);
}

const goldenRatio = (Math.sqrt(5) - 1) / 2;

/**
 * Returns a function that returns the index of the next call.
 * @param isEven True to spread each call evenly over time, so that it has its share even in a short run.
 */
export function callChooser(shares: readonly number[], isEven: boolean, random: Random): () => number {
  let position = random();
  return () => {
    let left = (position = isEven ? (position + goldenRatio) % 1 : random());
    const at = shares.findIndex((share) => (left -= share) < 0);
    return at < 0 ? shares.findLastIndex((share) => share > 0) : at;
  };
}
