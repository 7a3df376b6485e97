/** Follows the protection of a lock from its probes into a comparison, with a search that injects almost no fault. */
import { afterAll, expect, it } from 'vitest';
import { lostProtection } from './lost-protection.js';
import { renewingLock } from './renewing-lock.testing.js';

const { simulated, remove } = await renewingLock();
afterAll(remove);

it('measures how long a job keeps its lock, and finds a lost renewal and a lost signal', async () => {
  const [before, now] = await Promise.all([{}, { limit: 1, hasSignal: false }].map(simulated));
  expect(before).toMatchObject({ abortsJobs: true, protection: { keptMs: 300_000, isLost: false, isTold: true } });
  // The only renewal comes after half a lease.
  expect(now.protection).toEqual({ leaseMs: 1000, keptMs: expect.closeTo(1500, -2), isLost: true, isTold: false });
  expect(lostProtection(before, now, [], []).map(({ name }) => name)).toEqual(['no-renewal', 'no-signal']);
});
