/** Checks the recovery from a split vote against arithmetic. All times are on the simulated clock. */
import { afterAll, expect, it } from 'vitest';
import { removeTempFolders } from '../../../cli/testing.js';
import { withQuorumLock } from './stalls.testing.js';

afterAll(removeTempFolders);

async function splitVotesMs(lock: Parameters<typeof withQuorumLock>[0]): Promise<readonly number[] | undefined> {
  const { values } = await withQuorumLock(lock, (runner) => runner.stalls());
  return values['cost.splitVote']?.map((us) => us / 1000);
}

it('a split vote lasts until the first client retries', async () => {
  const timesMs = (await splitVotesMs({ delay: '1000' })) ?? [];
  expect(timesMs).toHaveLength(12);
  expect(Math.min(...timesMs)).toBeGreaterThan(1000);
  // The shortest of three delays between 1 and 2 s has a mean of 1.25 s, and the longest one of 1.75 s. The mean of 12
  // has a standard deviation of 56 ms.
  const meanMs = timesMs.reduce((sum, ms) => sum + ms, 0) / timesMs.length;
  expect(Math.abs(meanMs - 1250)).toBeLessThan(3 * 56);
});

it('a split vote without a cleanup lasts for at least the TTL of 10 s', async () => {
  const timesMs = (await splitVotesMs({ delay: '1000', cleansUp: false })) ?? [];
  expect(timesMs.length).toBeGreaterThanOrEqual(4);
  expect(Math.min(...timesMs)).toBeGreaterThan(10_000);
});

it('a lock that stays blocked counts with 30 s', async () => {
  expect(new Set(await splitVotesMs({ delay: '40_000' }))).toEqual(new Set([30_000]));
});

it('a lock on one server has no split vote', async () => {
  const { values, skipped } = await withQuorumLock({ delay: '1000', nodes: 1 }, (runner) => runner.stalls());
  expect(Object.keys({ ...values, ...skipped })).toEqual(['cost.longWaitHandoff']);
});
