import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { delay, nowMs } from '../../base/clock.js';
import type { SessionEvent } from '../../contract/index.js';
import { startProxy, type TcpProxy } from '../../faults/proxy/proxy.js';
import { runsZookeeper, skipped, zookeeper } from './zookeeper.testing.js';
import { ZkSession } from './zookeeper-session.js';

const limitMs = 10_000;
const sessionMs = 1_000;

async function until(check: () => boolean): Promise<void> {
  const endMs = nowMs() + limitMs;
  while (!check()) {
    if (nowMs() > endMs) throw new Error('the condition was not met in time');
    await delay(2);
  }
}

describe.skipIf(!runsZookeeper)(`a session of ZooKeeper${skipped}`, () => {
  let own: Awaited<ReturnType<typeof zookeeper>>;
  let proxy: TcpProxy;
  let session: ZkSession;
  let other: ZkSession;
  let notified: SessionEvent[];
  const failed: string[] = [];
  let names = 0;
  const fresh = (): string => `/node-${(names += 1)}`;

  async function open(endpoint = own.servers.endpoints[0], timeoutMs = sessionMs): Promise<ZkSession> {
    const one = new ZkSession({
      endpoints: [endpoint],
      first: 0,
      timeoutMs,
      connectTimeoutMs: 1_000,
      meter: { commands: 0, roundTrips: 0 },
      failed: (_, code) => void failed.push(code),
    });
    await one.ready(limitMs);
    return one;
  }

  beforeAll(async () => void (own = await zookeeper(1)));
  afterAll(() => own.close());
  beforeEach(async () => {
    proxy = await startProxy(own.servers.endpoints[0]);
    [session, other] = await Promise.all([open(proxy.endpoint), open(undefined, 10_000)]);
    notified = [];
    session.onEvent((event) => notified.push(event));
  });
  afterEach(async () => {
    session.abandon();
    other.abandon();
    await proxy.close();
  });

  it('creates znodes with growing transaction ids, reads their owner, and deletes them', async () => {
    const parent = fresh();
    const first = await session.create(parent, 'persistent', limitMs);
    const [second, third] = await Promise.all([
      session.create(`${parent}/a-`, 'ephemeral-sequential', limitMs),
      session.create(`${parent}/b-`, 'ephemeral-sequential', limitMs),
    ]);
    expect(first.value).toMatchObject({ path: parent, owner: null });
    expect(second.value).toMatchObject({ path: `${parent}/a-0000000000`, owner: session.id });
    expect(second.value!.czxid).toBeGreaterThan(first.value!.czxid);
    expect(third.value!.czxid).toBeGreaterThan(second.value!.czxid);
    expect((await session.children(parent, limitMs)).value?.toSorted()).toEqual(['a-0000000000', 'b-0000000001']);
    expect((await other.get(second.value!.path, null, limitMs)).value).toEqual(second.value);
    expect((await session.delete(second.value!.path, limitMs)).failure).toBeNull();
  });

  it('reports why a request was refused, and that it was not executed', async () => {
    const parent = fresh();
    await session.create(parent, 'persistent', limitMs);
    await session.create(`${parent}/x`, 'persistent', limitMs);
    const answers = await Promise.all([
      session.create(parent, 'persistent', limitMs),
      session.delete(parent, limitMs),
      session.delete('/nowhere', limitMs),
    ]);
    expect(answers.map(({ failure }) => failure?.refusal)).toEqual(['node-exists', 'not-empty', 'no-node']);
    expect(answers.map(({ failure }) => failure?.fate)).toEqual(answers.map(() => 'not-executed'));
  });

  it('fires a watch once: when the znode is deleted or the connection is lost', async () => {
    const [one, two] = [fresh(), fresh()];
    for (const path of [one, two]) await other.create(path, 'persistent', limitMs);
    let gone = 0;
    let cut = 0;
    await session.get(one, () => (gone += 1), limitMs);
    await session.get(two, () => (cut += 1), limitMs);
    await other.delete(one, limitMs);
    await until(() => gone === 1);
    expect(cut).toBe(0);
    proxy.reset();
    await until(() => cut === 1 && session.state === 'connected');
    await other.delete(two, limitMs);
    await session.sync('/', limitMs);
    expect([gone, cut]).toEqual([1, 1]);
    expect((await session.get(two, () => (cut += 1), limitMs)).failure?.refusal).toBe('no-node');
  });

  it('does not fire a watch that was removed', async () => {
    const path = fresh();
    await other.create(path, 'persistent', limitMs);
    const notified: string[] = [];
    const [one, two] = [() => void notified.push('one'), () => void notified.push('two')];
    for (const onChange of [one, two]) await session.get(path, onChange, limitMs);
    session.forget(path, one);
    await other.delete(path, limitMs);
    await until(() => notified.length > 0);
    expect(notified).toEqual(['two']);
  });

  it('survives the loss of its connection, and keeps its znodes', async () => {
    const parent = fresh();
    await session.create(parent, 'persistent', limitMs);
    const { value } = await session.create(`${parent}/n-`, 'ephemeral-sequential', limitMs);
    const { id } = session;
    proxy.reset();
    await until(() => notified.includes('connected'));
    expect(notified).toEqual(['disconnected', 'connected']);
    expect(session.id).toBe(id);
    expect((await session.get(value!.path, null, limitMs)).value).toEqual(value);
  });

  it('reports whether an unanswered request may have been executed', async () => {
    failed.length = 0;
    const path = fresh();
    proxy.set({ replies: 'drop' });
    const silent = await session.create(path, 'persistent', 50);
    expect(silent.failure).toMatchObject({ code: 'TIMEOUT', fate: 'maybe-executed', refusal: null });
    const cut = session.sync('/', limitMs);
    await delay(20);
    proxy.cut();
    expect((await cut).failure).toMatchObject({ code: 'RESET', fate: 'maybe-executed' });
    expect((await session.sync('/', limitMs)).failure).toMatchObject({ code: 'DOWN', fate: 'not-executed' });
    expect((await other.get(path, null, limitMs)).failure).toBeNull();
    expect(failed).toEqual(['TIMEOUT', 'RESET', 'DOWN']);
  });

  it('stays valid because of its heartbeats', async () => {
    await delay(2 * sessionMs);
    expect(session.validUntilMs).toBeGreaterThan(nowMs());
    expect(session.validUntilMs).toBeLessThanOrEqual(nowMs() + sessionMs);
    // On a busy machine, the session may move to another server.
    expect(notified).not.toContain('lapsed');
    expect(notified).not.toContain('expired');
  });

  it('does not become valid for longer by answers that one server can give alone', async () => {
    await other.sync('/', limitMs);
    const untilMs = other.validUntilMs;
    expect(untilMs).toBeGreaterThan(nowMs());
    await other.sync('/', limitMs);
    await other.children('/', limitMs);
    expect(other.validUntilMs).toBe(untilMs);
  });

  it('lapses before the servers end it, and expires when they are reachable again', async () => {
    const parent = fresh();
    await session.create(parent, 'persistent', limitMs);
    const { value } = await session.create(`${parent}/n-`, 'ephemeral-sequential', limitMs);
    proxy.set({ requests: 'drop', replies: 'drop' });
    let lapsedMs = 0;
    let goneMs = 0;
    session.onEvent((event) => {
      if (event === 'lapsed') lapsedMs = nowMs();
    });
    await other.get(value!.path, () => (goneMs = nowMs()), limitMs);
    await until(() => goneMs > 0);
    expect(session.validUntilMs).toBeLessThan(goneMs);
    expect(lapsedMs).toBeGreaterThanOrEqual(session.validUntilMs);
    expect(session.state).toBe('disconnected');
    proxy.set({ requests: 'pass', replies: 'pass' });
    proxy.cut();
    await until(() => session.state === 'expired');
    expect(notified.filter((event) => event !== 'disconnected')).toEqual(['lapsed', 'expired']);
    expect((await session.sync('/', limitMs)).failure).toMatchObject({ fate: 'not-executed', refusal: 'expired' });
  });

  it('can be ended by the command EXPIRE, and notices that', async () => {
    expect(await own.servers.controls[0].call('EXPIRE', session.id)).toBe(1);
    await until(() => session.state === 'expired');
    expect(session.validUntilMs).toBeLessThanOrEqual(nowMs());
    expect(await own.servers.controls[0].call('EXPIRE', 'ffffffffffffffff')).toBe(0);
  });

  it('leaves a server that is silent', async () => {
    proxy.set({ replies: 'hold' });
    await until(() => notified.includes('disconnected'));
    expect(session.state).toBe('disconnected');
    proxy.set({ replies: 'pass' });
    await until(() => session.state !== 'disconnected');
  });

  it('also ends on the servers when it is closed', async () => {
    const parent = fresh();
    await other.create(parent, 'persistent', limitMs);
    await session.create(`${parent}/n-`, 'ephemeral-sequential', limitMs);
    await session.close();
    expect(session.state).toBe('expired');
    await other.sync('/', limitMs);
    expect((await other.children(parent, limitMs)).value).toEqual([]);
  });
});
