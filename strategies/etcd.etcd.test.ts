import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { CancelSource, noCancel } from '../src/base/cancel.js';
import { nowMs } from '../src/base/clock.js';
import { openBackend, type BackendClient } from '../src/backends/open-client.js';
import { envOf } from '../src/verify/conform/client.js';
import type { AcquireOutcome, EtcdCluster, LockSession } from '../src/contract/index.js';
import { openCatalogue } from '../src/plan/catalogue.js';
import { resolvePlan } from '../src/plan/resolve.js';
import { etcd, runsEtcd, keyPrefix, skipped } from '../src/backends/etcd/etcd.testing.js';
import { testClaims } from './claims.testing.js';
import design from './etcd.js';

const { strategies } = resolvePlan({ strategy: 'etcd,etcd@nodes=1' }, await openCatalogue(), 0);
if (runsEtcd) {
  await testClaims(strategies, ['long']);
}

const ttlMs = 60_000;
const longMs = 10_000;
/** The timeout is long, because etcd is slow on a busy machine. Only a test of timeouts needs a short one. */
const options = { timeout: longMs, maxExtensions: 10 };

describe.skipIf(!runsEtcd)(`the etcd strategy${skipped}`, { timeout: 90_000 }, () => {
  let own: Awaited<ReturnType<typeof etcd>>;
  const opened: BackendClient[] = [];
  let names = 0;
  const freshKey = (): string => `${keyPrefix}${(names += 1)}`;

  async function backend(): Promise<EtcdCluster> {
    const settings = { connectTimeoutMs: 1_000, readyWaitMs: 5_000, clientName: 'test', scripts: [] };
    const one = await openBackend({ backend: 'etcd', library: null, client: null }, own.servers.endpoints, settings);
    opened.push(one);
    return one.client as EtcdCluster;
  }
  const sessionOn = (cluster: EtcdCluster): Promise<LockSession> => design.open(cluster, envOf('test'), options);
  const session = async (): Promise<LockSession> => sessionOn(await backend());
  const ask = (from: LockSession, key: string, waitMs: number, cancel = noCancel): Promise<AcquireOutcome> =>
    from.acquire(key, { ttlMs, waitMs, cancel });

  async function granted(
    from: LockSession,
    key: string,
    waitMs = 0,
  ): Promise<Extract<AcquireOutcome, { kind: 'granted' }>> {
    const outcome = await ask(from, key, waitMs);
    if (outcome.kind !== 'granted') throw new Error(`not granted: ${JSON.stringify(outcome)}`);
    return outcome;
  }

  const placesFor = async (key: string): Promise<string[]> =>
    (await own.servers.keysLeft()).filter((place) => place.startsWith(`${key}/`));

  const untilPlaces = (key: string, count: number): Promise<void> =>
    expect.poll(() => placesFor(key), { interval: 5, timeout: longMs }).toHaveLength(count);

  beforeAll(async () => void (own = await etcd(3)));
  afterAll(async () => {
    for (const one of opened) await one.close();
    await own.close();
  });

  it('grants the lock in order of arrival, with growing fencing tokens', async () => {
    const [one, other] = [await session(), await session()];
    const key = freshKey();
    const first = await granted(one, key);
    expect(first.queued).toBe(false);
    const order: number[] = [];
    const fences: bigint[] = [first.grant.fence!];
    const waitInLine = async (i: number): Promise<void> => {
      const from = i % 2 === 0 ? one : other;
      const { grant, queued } = await granted(from, key, longMs);
      order.push(i);
      fences.push(grant.fence!);
      expect(queued).toBe(true);
      await from.release(grant);
    };
    const waiters: Promise<void>[] = [];
    for (const i of [0, 1, 2, 3, 4]) {
      waiters.push(waitInLine(i));
      await untilPlaces(key, i + 2);
    }
    await one.release(first.grant);
    await Promise.all(waiters);
    expect(order).toEqual([0, 1, 2, 3, 4]);
    expect(fences).toEqual([...fences].sort((a, b) => (a < b ? -1 : 1)));
    expect(new Set(fences).size).toBe(6);
  });

  it('does not grant the lock to a waiter whose lease is gone, but queues it again (etcd#11456)', async () => {
    const [holder, plain] = [await session(), await backend()];
    const key = freshKey();
    const leases: bigint[] = [];
    const recording: EtcdCluster = {
      grant: (lease, ...rest) => {
        leases.push(lease);
        return plain.grant(lease, ...rest);
      },
      keepAlive: (...args) => plain.keepAlive(...args),
      revoke: (...args) => plain.revoke(...args),
      create: (...args) => plain.create(...args),
      range: (...args) => plain.range(...args),
      deleted: (...args) => plain.deleted(...args),
    };
    const first = await granted(holder, key);
    const waiting = ask(await sessionOn(recording), key, longMs);
    await untilPlaces(key, 2);
    await plain.revoke(leases[0], longMs);
    await holder.release(first.grant);
    const outcome = await waiting;
    expect(outcome).toMatchObject({ kind: 'granted', tries: 2 });
    expect(leases).toHaveLength(2);
  });

  it('keeps the place of a waiter for longer than its TTL, and removes it when the time limit is over', async () => {
    const [one, other] = [await session(), await session()];
    const key = freshKey();
    const { grant } = await granted(one, key);
    const startMs = nowMs();
    const outcome = await other.acquire(key, { ttlMs: 2_000, waitMs: 4_000, cancel: noCancel });
    expect(outcome).toMatchObject({ kind: 'refused', why: 'busy', tries: 1 });
    expect(nowMs() - startMs).toBeGreaterThanOrEqual(4_000);
    await one.release(grant);
    await Promise.all([one.quiesce(), other.quiesce()]);
    expect(await placesFor(key)).toEqual([]);
  });

  it('leaves no key behind after a refused try or a cancelled wait', async () => {
    const [one, other] = [await session(), await session()];
    const key = freshKey();
    const { grant } = await granted(one, key);
    expect(await ask(other, key, 0)).toMatchObject({ kind: 'refused', why: 'busy', tries: 1 });
    await other.quiesce();
    expect(await placesFor(key)).toHaveLength(1);
    const cancel = new CancelSource();
    const waiting = ask(other, key, longMs, cancel);
    await untilPlaces(key, 2);
    cancel.cancel();
    expect(await waiting).toMatchObject({ kind: 'cancelled' });
    await other.quiesce();
    expect(await placesFor(key)).toHaveLength(1);
    await one.release(grant);
  });

  it('notifies the holder of a lost lease when it tries to extend it', async () => {
    const one = await session();
    const { grant } = await granted(one, freshKey());
    let losses = 0;
    grant.onLost(() => (losses += 1));
    await own.servers.removeKeys();
    expect(await one.extend!(grant, ttlMs)).toEqual({ kind: 'lost' });
    expect(losses).toBe(1);
  });

  it('treats names that contain each other as different locks', async () => {
    const one = await session();
    const key = freshKey();
    const grants = [await granted(one, key), await granted(one, `${key}/x`), await granted(one, `${key}0`)];
    for (const { grant } of grants) expect(await one.release(grant)).toEqual({ kind: 'released' });
  });

  it('releases the lock even if the leader has just crashed', async () => {
    const one = await design.open(await backend(), envOf('test'), { ...options, timeout: 300 });
    const key = freshKey();
    const outcome = await granted(one, key, longMs);
    const leader = (await own.servers.leader())!;
    await own.servers.controls[leader].kill();
    const released = await one.release(outcome.grant);
    // Both results are correct, because the release can time out while etcd elects a new leader.
    expect(['released', 'unknown']).toContain(released.kind);
    await untilPlaces(key, 0);
    await own.servers.controls[leader].start('kept');
  });
});
