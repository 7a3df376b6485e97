/**
 * Finds refused calls that may have freed the lock of the other call, for example in a `finally` block. Two calls
 * cannot show the harm, because it takes a third request for the lock. So the search calls the refused one again.
 */
import type { Run, Step } from './record.js';
import { differenceOf, sizeOf } from './rule/difference.js';
import type { Noise } from './rule/noise.js';

/** Returns the first successful write of B to a key or table on which an earlier write of B had no success. */
export function writeAfterRefusal(steps: readonly Step[]): Step | undefined {
  const refused = new Set<string>();
  return steps.find(({ caller, access: { writes }, result }) => {
    if (caller !== 1 || result === null) return false;
    if (!result.isEmpty || result.change !== undefined) return writes.some((name) => refused.has(name));
    for (const name of writes) refused.add(name);
    return false;
  });
}

/**
 * Returns whether B has written after a refusal and ended, all while A was suspended. The outcome must also equal that
 * of A alone. Only then may a run with a second call of B be compared with the sequential runs of two calls.
 */
export async function deservesRetry(run: Run, noise: Noise, runOfA: () => Promise<Run>): Promise<boolean> {
  const rest = run.steps.slice(run.switchedAt[0]);
  const resumedAt = rest.findIndex(({ caller }) => caller === 0);
  const isInsideA = run.switchedAt.length === 1 && resumedAt > rest.findLastIndex(({ caller }) => caller === 1);
  if (!isInsideA || run.jobs.length > 0 || writeAfterRefusal(rest) === undefined) return false;
  return sizeOf(differenceOf(noise.outcomeOf(run).items, noise.outcomeOf(await runOfA()).items)) === 0;
}
