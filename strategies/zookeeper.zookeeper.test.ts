import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { CancelSource, noCancel } from '../src/base/cancel.js';
import { delay, nowMs } from '../src/base/clock.js';
import { openBackend, type BackendClient } from '../src/backends/open-client.js';
import { envOf } from '../src/verify/conform/client.js';
import type { AcquireOutcome, Grant, LockSession } from '../src/contract/index.js';
import { openCatalogue } from '../src/plan/catalogue.js';
import { resolvePlan } from '../src/plan/resolve.js';
import { startProxy, type TcpProxy } from '../src/faults/proxy/proxy.js';
import { runsZookeeper, skipped, zookeeper } from '../src/backends/zookeeper/zookeeper.testing.js';
import design from './zookeeper.js';
import { testClaims } from './claims.testing.js';

const { strategies } = resolvePlan({ strategy: 'zookeeper' }, await openCatalogue(), 0);
if (runsZookeeper) await testClaims(strategies, ['long']);

describe.skipIf(!runsZookeeper)(`zookeeper${skipped}`, () => {
  // The limits are long, so that a slow disk or a busy machine does not end a session or a request.
  const ttlMs = 10_000;
  const patient = { ttlMs, waitMs: 10_000, cancel: noCancel };
  const once = { ttlMs, waitMs: 0, cancel: noCancel };
  let own: Awaited<ReturnType<typeof zookeeper>>;
  const open: { readonly opened: BackendClient; readonly locks: LockSession; readonly relay: TcpProxy }[] = [];
  let names = 0;
  const fresh = (): string => `lockbench:test:${(names += 1)}`;

  async function client(timeout = 10_000): Promise<(typeof open)[number]> {
    const relay = await startProxy(own.servers.endpoints[0]);
    const settings = { connectTimeoutMs: 1_000, readyWaitMs: 5_000, clientName: 'test', scripts: [] };
    const opened = await openBackend({ backend: 'zookeeper', library: null, client: null }, [relay.endpoint], settings);
    if (opened.name !== 'zookeeper') throw new Error(`an backend ${opened.name} was opened`);
    const locks = await design.open(opened.client, envOf(`client ${names}`), { timeout });
    open.push({ opened, locks, relay });
    return open[open.length - 1];
  }

  function grantIn(outcome: AcquireOutcome): Grant {
    if (outcome.kind !== 'granted') throw new Error(`it was told ${JSON.stringify(outcome)}`);
    return outcome.grant;
  }

  async function nothingLeft(): Promise<void> {
    await Promise.all(open.map(({ locks }) => locks.quiesce()));
    expect(await own.servers.keysLeft()).toEqual([]);
  }

  const untilNodes = (count: number): Promise<void> =>
    expect.poll(() => own.servers.keysLeft(), { interval: 5, timeout: 10_000 }).toHaveLength(count);

  beforeAll(async () => void (own = await zookeeper(1)));
  afterAll(() => own.close());
  afterEach(async () => {
    for (const { opened, locks, relay } of open.splice(0)) {
      await locks.close();
      await opened.close();
      await relay.close();
    }
  });

  it('has no Redis client, a lease that ends with the session, and fencing tokens', () => {
    expect(strategies[0]).toMatchObject({
      backend: 'zookeeper',
      client: null,
      topology: { kind: 'cluster', nodes: 3 },
      claims: { exclusion: true, toleratesDown: 1, lease: 'session', fences: true },
    });
  });

  it('grants the lock to several sessions in order of arrival, with growing fencing tokens', async () => {
    const [one, other] = [await client(), await client()];
    const key = fresh();
    const first = grantIn(await one.locks.acquire(key, once));
    const order: number[] = [];
    const fences = [first.fence!];
    const waiting: Promise<void>[] = [];
    for (let i = 0; i < 6; i += 1) {
      const { locks } = i % 2 === 0 ? other : one;
      waiting.push(
        locks.acquire(key, patient).then(async (outcome) => {
          const grant = grantIn(outcome);
          order.push(i);
          fences.push(grant.fence!);
          await locks.release(grant);
        }),
      );
      await untilNodes(i + 2);
    }
    await one.locks.release(first);
    await Promise.all(waiting);
    expect(order).toEqual([0, 1, 2, 3, 4, 5]);
    expect(fences).toEqual([...fences].sort((a, b) => (a < b ? -1 : 1)));
    expect(new Set(fences).size).toBe(7);
    await nothingLeft();
  });

  it('wakes only one waiter after a release', async () => {
    const { opened, locks } = await client();
    const key = fresh();
    const first = grantIn(await locks.acquire(key, once));
    const cancel = new CancelSource();
    let granted = 0;
    const atStart = opened.meter.commands;
    const waiting = Array.from({ length: 30 }, async () => {
      if ((await locks.acquire(key, { ...patient, cancel })).kind === 'granted') granted += 1;
    });
    // Each waiter sends three commands: it creates its node, reads the queue, and watches the node before its own.
    await expect.poll(() => opened.meter.commands - atStart, { timeout: 10_000 }).toBe(3 * 30);
    const before = opened.meter.commands;
    await locks.release(first);
    while (granted === 0) await delay(5);
    await delay(100);
    // Two commands: the holder deletes its node, and the next client reads the queue.
    expect(opened.meter.commands - before).toBe(2);
    expect(granted).toBe(1);
    cancel.cancel();
    await Promise.all(waiting);
  });

  it('finds its node if the answer to the creation was lost', async () => {
    const [one, other] = [await client(), await client()];
    const key = fresh();
    await one.locks.release(grantIn(await one.locks.acquire(key, once)));
    one.relay.set({ replies: 'drop' });
    const asking = one.locks.acquire(key, patient);
    await untilNodes(1);
    const behind = other.locks.acquire(key, patient);
    await untilNodes(2);
    one.relay.cut();
    one.relay.set({ replies: 'pass' });
    const grant = grantIn(await asking);
    expect((await own.servers.keysLeft()).length).toBe(2);
    await one.locks.release(grant);
    await other.locks.release(grantIn(await behind));
    await nothingLeft();
  });

  it('removes its node later if the answer to the creation was lost and the time is over', async () => {
    const { locks, relay } = await client(1_000);
    const key = fresh();
    await locks.release(grantIn(await locks.acquire(key, patient)));
    relay.set({ replies: 'drop' });
    expect((await locks.acquire(key, once)).kind).toBe('unknown');
    expect(locks.backlog().pending).toBeGreaterThan(0);
    relay.cut();
    relay.set({ replies: 'pass' });
    const untilMs = nowMs() + 5_000;
    while (locks.backlog().pending > 0 && nowMs() < untilMs) await delay(10);
    await nothingLeft();
  });

  it('loses the lock when its session ends, and does not reuse the old node', async () => {
    const [one, other] = [await client(), await client()];
    const key = fresh();
    const short = { ...patient, ttlMs: 1_500 };
    const grant = grantIn(await one.locks.acquire(key, short));
    let lostMs = 0;
    grant.onLost(() => (lostMs = nowMs()));
    one.relay.set({ requests: 'drop', replies: 'drop' });
    one.relay.cut();
    const next = grantIn(await other.locks.acquire(key, patient));
    expect(nowMs()).toBeGreaterThan(grant.validUntilMs);
    expect(lostMs).toBeGreaterThanOrEqual(grant.validUntilMs);
    expect(next.fence).toBeGreaterThan(grant.fence!);
    one.relay.set({ requests: 'pass', replies: 'pass' });
    one.relay.cut();
    expect((await one.locks.release(grant)).kind).not.toBe('released');
    const again = one.locks.acquire(key, short);
    await untilNodes(2);
    await other.locks.release(next);
    const last = grantIn(await again);
    expect(last.token).not.toBe(grant.token);
    expect(grant.validUntilMs).toBeLessThan(nowMs());
    await one.locks.release(last);
    await nothingLeft();
  });

  it('keeps its place in the queue after a lost connection', async () => {
    const [one, other] = [await client(), await client()];
    const key = fresh();
    const grant = grantIn(await one.locks.acquire(key, once));
    const waiting = other.locks.acquire(key, patient);
    await expect.poll(() => other.opened.meter.commands, { interval: 5, timeout: 10_000 }).toBeGreaterThanOrEqual(3);
    await untilNodes(2);
    await delay(50);
    other.relay.reset();
    await delay(50);
    expect((await own.servers.keysLeft()).length).toBe(2);
    await one.locks.release(grant);
    const outcome = await waiting;
    expect(outcome).toMatchObject({ kind: 'granted', tries: 1, queued: true });
    await other.locks.release(grantIn(outcome));
    await nothingLeft();
  });

  it('accepts any lock name', async () => {
    const { locks } = await client();
    for (const name of ['a/b', '.', '..', 'ü %2F', 'x'.repeat(300)]) {
      const key = `${fresh()}:${name}`;
      const grant = grantIn(await locks.acquire(key, once));
      expect(await own.servers.keysLeft()).toEqual([expect.stringMatching(/-lock-\d{10}$/)]);
      expect((await own.servers.keysLeft())[0].startsWith(key)).toBe(true);
      await locks.release(grant);
    }
  });
});
