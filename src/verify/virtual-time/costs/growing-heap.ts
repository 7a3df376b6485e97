/** Tells a leak from a cache with a limit: only a leak goes on growing with further lock names. */
import { growthKinds, largeSizes } from '../../../contract/growth.js';
import type { CostStage } from './cost-stage.js';
import { heapBytes, HeapWatch } from './heap-watch.js';
import type { Reading } from './readings.js';
import { sum } from '../../../base/sum.js';

const namesPerStep = largeSizes.names;
/** A step that adds fewer bytes counts as flat. This is well below the limit of a leak, because the heap is noisy. */
const flatBytes = growthKinds['growth.names.heap'].by / 3;
/** The first step also warms up V8, which adds about 120 KB. */
const warmUpBytes = 170_000;
/** The growth has ended after this many flat steps in a row. */
const flatSteps = 2;
/** No further step begins after this many simulated events. */
export const mostHeapEvents = 600_000;

/** Returns the size of the heap without the records of the simulation. */
export function keptBytes(stage: CostStage): number {
  stage.forgetRecords();
  return heapBytes();
}

/**
 * Returns the bytes that stay for each step of names. Uses further names for as long as the heap grows.
 * @param firstBytes The estimate from the first step.
 */
export async function heapGrowth(
  stage: CostStage,
  firstBytes: number,
  runJob: (name: string) => Promise<unknown>,
): Promise<Reading> {
  // A heap that has shrunk much can hide a leak, so it is followed too.
  if (Math.abs(firstBytes) < warmUpBytes) return { value: Math.max(0, firstBytes) };
  stage.isTraced = false;
  const watch = await HeapWatch.start();
  const rises: number[] = [];
  let peakBytes = keptBytes(stage);
  let names: number = namesPerStep;
  let isBounded = false;
  do {
    for (let at = 0; at < namesPerStep; at += 1) await runJob(`name-${names + at}`);
    names += namesPerStep;
    const rise = Math.max(0, keptBytes(stage) - peakBytes);
    rises.push(rise);
    peakBytes += rise;
    isBounded = rises.length >= flatSteps && rises.slice(-flatSteps).every((bytes) => bytes < flatBytes);
  } while (!isBounded && names < largeSizes.mostNames && stage.setup.world.time.steps < mostHeapEvents);
  // A hash table doubles its size, so a leak is the mean of the whole second half.
  const last = rises.slice(isBounded ? -flatSteps : Math.floor(rises.length / 2));
  const value = sum(last) / last.length;
  return { value, followedUpTo: names, cause: watch.cause() };
}
