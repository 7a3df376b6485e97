import { expect, it } from 'vitest';
import { noCancel } from '../../src/base/cancel.js';
import { after, nowMs, sleep } from '../../src/base/clock.js';
import type { LibraryServers } from '../../src/contract/index.js';
import { ModuleSession, strategyOf, type RenewedLock } from './lock-module.js';

const minuteMs = 60_000;
const env = { nowMs, after, sleep, random: () => 0, token: () => 'token', retry: { delayMs: () => null } };

it.each([
  ['a renewal makes a lease longer', 10, 20, 20],
  ['a lost lock ends a valid lease', 10, 0, 0],
  ['a lost lock does not change a lease that has ended', -10, 0, -10],
])('the report of %s', async (_, grantedMinutes, reportedMinutes, expectedMinutes) => {
  let report: (until: number) => void = () => {};
  const held: RenewedLock = { onRenewed: (listener) => (report = listener) };
  const session = new ModuleSession(
    {
      acquire: () => Promise.resolve({ ...held, expiresAt: Date.now() + grantedMinutes * minuteMs }),
      release: () => Promise.resolve(),
    },
    env,
  );
  const outcome = await session.acquire('key', { ttlMs: minuteMs, waitMs: 0, cancel: noCancel });
  report(Date.now() + reportedMinutes * minuteMs);
  const endMs = outcome.kind === 'granted' ? outcome.grant.validUntilMs : NaN;
  expect((endMs - nowMs()) / minuteMs).toBeCloseTo(expectedMinutes, 0);
});

it('runs a withLock that begins its job before its first await', async () => {
  const strategy = strategyOf('eager', () => ({ withLock: (_, __, job) => job() }));
  const session = await strategy.open({ endpoints: [] } as unknown as LibraryServers, env, {});
  const outcome = await session.acquire('key', { ttlMs: minuteMs, waitMs: 0, cancel: noCancel });
  expect(outcome.kind === 'granted' && (await session.release(outcome.grant))).toEqual({ kind: 'released' });
});

it('reads the expiry of a renewed lease in the database of the lock', async () => {
  const asked: unknown[] = [];
  const connect = (options: unknown) => (asked.push(options), Promise.resolve([]));
  const strategy = strategyOf('renewing', () => ({ withLock: (_, __, job) => job() }));
  const renewing = { ...env, leaseKey: ['', ''] as const, database: 3 };
  await strategy.open({ endpoints: [], connect } as unknown as LibraryServers, renewing, {});
  expect(asked).toMatchObject([{ ioredis: { db: 3 } }]);
});

it('passes the given TTL to a lock with another lease, also when it is extended', async () => {
  const ttlsMs: number[] = [];
  const record = (_: unknown, ttlMs: number) => Promise.resolve(ttlsMs.push(ttlMs));
  const session = new ModuleSession({ acquire: record, extend: record, release: () => Promise.resolve() }, env);
  const outcome = await session.acquire('key', { ttlMs: minuteMs, givenTtlMs: 2000, waitMs: 0, cancel: noCancel });
  if (outcome.kind === 'granted') await session.extend?.(outcome.grant, minuteMs);
  expect(ttlsMs).toEqual([2000, 2000]);
});

it('follows each update of expiresAt, and takes a time in the past for a lost lock', async () => {
  const handle = { expiresAt: Date.now() + 10 * minuteMs };
  const session = new ModuleSession({ acquire: () => Promise.resolve(handle), release: () => Promise.resolve() }, env);
  const outcome = await session.acquire('key', { ttlMs: minuteMs, waitMs: 0, cancel: noCancel });
  const minutes = [20, 5, -10, -2].map((ahead) => {
    handle.expiresAt = Date.now() + ahead * minuteMs;
    return outcome.kind === 'granted' && Math.round((outcome.grant.validUntilMs - nowMs()) / minuteMs);
  });
  expect(minutes).toEqual([20, 5, -10, -10]);
});
