/** Sets the limits of a comparison for a lock file under contention. */
import type { Floor } from './evaluate.js';
import { contended, sides, type ComparePlan } from './plan.js';

/**
 * While the waiters sleep, one client takes the lock again and again. So the median says nothing. With jobs of no length,
 * the throughput is the CPU time of that one caller, for which `--against` fails only from a doubling.
 */
export function floorFor(plan: ComparePlan, floor: Floor): Floor {
  if (!contended(plan) || sides.every((side) => plan[side].env === undefined)) return floor;
  if (floor.isStrict !== true || plan.holdMs > 0) return { ...floor, skipsMedian: true };
  const source = 'half the throughput, the limit of --against under contention';
  return { ...floor, skipsMedian: true, throughput: Math.max(floor.throughput, 1), source };
}
