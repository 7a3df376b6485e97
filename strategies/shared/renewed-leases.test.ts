import { expect, it } from 'vitest';
import type { StrategyEnv } from '../../src/contract/index.js';
import { ModuleLease as Lease } from './module-lease.js';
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

/** Follows leases that end at 1000. `poll` runs the pending timers at 200. */
function following(leaseKey: readonly [string, string] | null, leftMs = 0) {
  const timers: (() => void)[] = [];
  const env = { nowMs: () => 200, sleep: () => new Promise<void>((wake) => timers.push(wake)), leaseKey };
  const leases = new RenewedLeases(env as unknown as StrategyEnv, () => Promise.resolve([leftMs]));
  const add = (): Lease => {
    const lease = new Lease('key', 'token', 1000, 0);
    leases.follow(lease, 1000);
    return lease;
  };
  const poll = (): Promise<void> =>
    new Promise((done) => (timers.splice(0).forEach((wake) => wake()), setImmediate(done)));
  return { leases, add, poll };
}

it('assumes a renewal that it cannot read, until the lock reports one', async () => {
  const { add, poll } = following(null);
  const lease = add();
  await poll();
  expect(lease).toMatchObject({ validUntilMs: 1200, isRenewalAssumed: true });
  lease.handle = { expiresAt: Date.now() + 60_000 };
  await poll();
  expect([lease.validUntilMs > 50_000, lease.isRenewalAssumed]).toEqual([true, false]);
});

it.each(['held', 'released'])('assumes nothing after a lease that is %s has reported a renewal', async (state) => {
  const { leases, add, poll } = following(null);
  const first = add();
  first.report(Date.now() + 60_000);
  if (state === 'released') leases.forget(first);
  await poll();
  const second = add();
  await poll();
  expect(second).toMatchObject({ validUntilMs: 1000, isRenewalAssumed: false });
});

it.each([
  [undefined, 700],
  [1000, 1000],
])('ends a lease with its key, unless the handle has promised more (%s)', async (expiresAt, validUntilMs) => {
  const { add, poll } = following(['', ''], 500);
  const lease = Object.assign(add(), { expiresAt });
  await poll();
  expect(lease).toMatchObject({ validUntilMs, isRenewalAssumed: false });
});
