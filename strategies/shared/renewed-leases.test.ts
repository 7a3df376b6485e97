import { expect, it } from 'vitest';
import type { StrategyEnv } from '../../src/contract/index.js';
import { Lease } from './lease.js';
import { RenewedLeases } from './renewed-leases.js';

it('sets one timer for a thousand leases, and reads the expiry only of those that are still held', async () => {
  const [timers, read]: [(() => void)[], string[]] = [[], []];
  const sleep = (): Promise<void> => new Promise((wake) => timers.push(wake));
  const env = { nowMs: () => 200, sleep, leaseKey: ['lock:', ''] } as unknown as StrategyEnv;
  const leases = new RenewedLeases(env, (key) => (read.push(key), Promise.resolve([950])));
  const [held, ...released] = Array.from({ length: 1000 }, (_, at) => new Lease(`key-${at}`, 'token', 1000, 0));
  for (const lease of [held, ...released]) leases.follow(lease, 1000);
  for (const lease of released) leases.forget(lease);
  expect(timers).toHaveLength(1);
  timers[0]();
  await expect.poll(() => held.validUntilMs).toBe(1150);
  expect(read).toEqual(['lock:key-0']);
});
