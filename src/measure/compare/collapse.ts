/**
 * Recognises a candidate that is so much slower that no noise of the machine explains it. `--against` fails such a
 * collapse without waiting for the usual number of sets of workers, and without the limits on noise.
 */
import type { WorkerSetResults } from './worker-set.js';
import { evaluate, slowdownOf, type SmallestRelevantChanges } from './evaluate.js';
import type { Side } from './plan.js';
import { sum } from '../../base/sum.js';

/** A collapse is this many times as slow as the limit allows. With the default limit of 25 %, that is 5 times. */
const timesTheLimit = 4;
/** The same code can be slow in one set of workers, so a second set must agree. */
const leastSets = 2;
/** Two sets with this many pairs of windows are enough for a confidence interval. */
export const collapsedPairs = 3;

const factorOf = ({ throughput }: SmallestRelevantChanges): number => timesTheLimit * (1 + throughput);

/** Returns whether the total throughput of one set of workers suggests a collapse. Always false without `--against`. */
export function looksCollapsed(pairs: WorkerSetResults['pairs'], floors: SmallestRelevantChanges): boolean {
  const total = (side: Side): number => sum(pairs, (pair) => pair[side].locks / pair[side].windowMs);
  return floors.isStrict === true && total('baseline') > factorOf(floors) * total('candidate');
}

/** Returns whether two sets of workers look collapsed, and the whole interval of the throughput confirms that. */
export function hasCollapsed(
  sets: readonly WorkerSetResults[],
  floors: SmallestRelevantChanges,
  seed: number,
): boolean {
  if (sets.filter(({ pairs }) => looksCollapsed(pairs, floors)).length < leastSets) return false;
  const beyond = Math.log(factorOf(floors));
  return evaluate(sets, floors, seed).some((metric) => metric.name === 'throughput' && slowdownOf(metric).low > beyond);
}
