/** Tells a low limit on extensions from a bug with which `extend` works only at the start of a job. */
import { usualExtensionLimit } from './failed-calls.js';
import type { Job, LockProfile } from './history.js';
import type { ClientPlan } from './test-case.js';

/** Runs the job of one client that has the lock for itself. Resolves with undefined if the job never started. */
export type RunJob = (ttlMs: number, client: Partial<ClientPlan>) => Promise<Job | undefined>;

/**
 * Returns the number of extensions that a lock allows, if it deliberately allows only one or two. A second trial run
 * extends more often, and with a longer TTL. A limit on their number or on the hold time then ends the job early in its
 * first lease. A lock that only fails to update its own copy of the expiry still works until the end of that lease.
 */
export async function lowExtensionLimit(run: RunJob, { ttlMs, followsTtl }: LockProfile): Promise<number | undefined> {
  const usual = await run(ttlMs, { jobMs: 1.3 * ttlMs, extends: 'early' });
  if (usual?.failure?.operation !== 'extend') return undefined;
  const count = usual.extensions.length;
  if (count === 0 || count >= usualExtensionLimit) return undefined;
  const longerMs = followsTtl ? 3 * ttlMs : ttlMs;
  const often = await run(longerMs, { jobMs: 0.7 * longerMs, extendEveryMs: 0.15 * longerMs });
  if (often?.failure?.operation !== 'extend') return undefined;
  // A limit of one behaves like a handle that the first `extend` has invalidated. Only the error tells them apart.
  const { error } = often.failure;
  const isStaleHandle = count === 1 && often.extensions.length === 1 && error !== null && !namesLimit.test(error.text);
  return isStaleHandle ? undefined : count;
}

const namesLimit = /limit|max|too many|once|no more/i;
