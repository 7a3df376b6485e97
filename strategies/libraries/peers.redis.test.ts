import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { noCancel } from '../../src/base/cancel.js';
import { after, delay, nowMs, sleep } from '../../src/base/clock.js';
import { installedPackage } from '../../src/base/packages.js';
import { listPlugins } from '../../src/user-code/plugins.js';
import { seededRandom, tokenSource } from '../../src/base/random.js';
import { openBackend, type BackendClient } from '../../src/backends/open-client.js';
import { startServer, type TestServer } from '../../src/backends/redis/client/testing.js';
import type { AcquireOutcome, Grant, LockSession, LockStrategy, StrategyEnv } from '../../src/contract/index.js';
import { retryPolicy } from '../../src/base/retry.js';
import { clientsOf } from '../../src/plan/resolve-client.js';

const peers = (await listPlugins<LockStrategy>('strategy')).filter(({ library }) => library !== undefined);
const nodes = 3;
const settings = { connectTimeoutMs: 1_000, readyWaitMs: 5_000, clientName: 'test', scripts: [] };

let servers: TestServer[] = [];
beforeAll(async () => {
  servers = await Promise.all(Array.from({ length: nodes }, () => startServer()));
});
afterAll(async () => {
  await Promise.all(servers.map((server) => server.stop()));
});

const env = (): StrategyEnv => ({
  nowMs,
  after,
  sleep,
  random: seededRandom(1),
  token: tokenSource(),
  retry: retryPolicy({ kind: 'uniform', minMs: 5, maxMs: 15, limit: null }),
});

const variants = peers.flatMap((peer) =>
  ['tuned', 'pipelined', 'default'].flatMap((profile) =>
    clientsOf(peer).map((client) => [`${peer.name} (${profile}) on ${client}`, peer, profile, client] as const),
  ),
);
type Variant = (typeof variants)[number];

it('there are at least seven published libraries', () => expect(peers.length).toBeGreaterThanOrEqual(7));

it('every installed library has a known version', () => {
  for (const { name, library } of peers) expect(installedPackage(library!)?.version ?? name).not.toBe('unknown');
});

/** One library for each Redis client is enough for the profile `pipelined`, because it changes only the client. */
const alsoPipelined = ['redis-semaphore', 'simple-redis-mutex'];

/** Returns whether `npm test` runs a variant. The other variants are tagged `long`. */
function isQuick([, peer, profile, client]: Variant): boolean {
  if (profile === 'tuned') return true;
  return profile === 'pipelined' ? alsoPipelined.includes(peer.name) : client === clientsOf(peer)[0];
}

const others = variants.filter((variant) => !isQuick(variant));
describe.each(variants.filter(isQuick))('%s', (...variant) => testVariant(variant));
describe.each(others)('%s', { tags: ['long'] }, (...variant) => testVariant(variant));

function testVariant([, peer, profile, client]: Variant): void {
  const opened: { session: LockSession; backend: BackendClient }[] = [];
  let keys = 0;

  beforeAll(async () => {
    if (installedPackage(peer.library!) === null) return;
    for (let i = 0; i < 2; i += 1) {
      const endpoints = servers.slice(0, peer.topology === 'quorum' ? nodes : 1).map(({ endpoint }) => endpoint);
      const backend = await openBackend({ backend: 'redis', library: peer.library!, client }, endpoints, settings);
      const defaults = Object.entries(peer.options).map(([key, field]) => [key, field.default] as const);
      const options = { ...Object.fromEntries(defaults), profile };
      opened.push({ session: await peer.open(backend.client, env(), options), backend });
    }
  });
  afterAll(async () => {
    for (const { session, backend } of opened) {
      await session.close();
      await backend.close();
    }
  });

  const needsPackage = (skip: (note: string) => void): void => {
    if (installedPackage(peer.library!) === null) skip(`the package ${peer.library} is not installed`);
  };
  const ask = (who: number, key: string, ttlMs = 10_000, waitMs = 0): Promise<AcquireOutcome> =>
    opened[who]!.session.acquire(key, { ttlMs, waitMs, cancel: noCancel });
  const granted = (outcome: AcquireOutcome): Grant => {
    if (outcome.kind !== 'granted') throw new Error(JSON.stringify(outcome));
    return outcome.grant;
  };
  const freshKey = (): string => `peers:${peer.name}:${profile}:${client}:${(keys += 1)}`;

  // By default, redis-semaphore renews its lock automatically, so the lock does not expire.
  const isKeptAlive = profile === 'default' && peer.library === 'redis-semaphore';

  it('grants a free lock for the requested time, and releases it', async ({ skip }) => {
    needsPackage(skip);
    const startMs = nowMs();
    const key = freshKey();
    const outcome = await ask(0, key);
    const grant = granted(outcome);
    expect(outcome.tries).toBe(1);
    expect(grant.key).toBe(key);
    expect(grant.validUntilMs).toBeGreaterThan(startMs + 9_000);
    expect(grant.validUntilMs).toBeLessThanOrEqual(nowMs() + 10_000);
    expect(await opened[0]!.session.release(grant)).toEqual({ kind: 'released' });
    granted(await ask(1, key));
  });

  it('keeps its locks under the documented key prefix', async ({ skip }) => {
    needsPackage(skip);
    const key = freshKey();
    const grant = granted(await ask(0, key));
    const redis = await openBackend({ backend: 'redis', library: null, client }, [servers[0]!.endpoint], settings);
    if (redis.name !== 'redis') throw new Error(redis.name);
    const lane = redis.client[0]!.shared;
    const command = { name: 'EXISTS', args: [(peer.redisKeys?.prefix ?? '') + key] };
    const found = await new Promise((resolve) => lane.send(command, 5_000, 0, (_tag, __, reply) => resolve(reply)));
    await redis.close();
    expect(found).toBe(1);
    await opened[0]!.session.release(grant);
  });

  it('refuses a held lock after one try, and grants it to a waiter when it is free', async ({ skip }) => {
    needsPackage(skip);
    const key = freshKey();
    const grant = granted(await ask(0, key));
    expect(await ask(1, key)).toEqual({ kind: 'refused', why: 'busy', tries: 1 });
    const waiting = ask(1, key, 10_000, 5_000);
    await delay(30);
    await opened[0]!.session.release(grant);
    const outcome = await waiting;
    expect(outcome.tries).toBeGreaterThanOrEqual(1);
    // The duration of the last attempt is unknown, because these libraries do not report when the attempt started.
    if (outcome.kind === 'granted' && outcome.tries > 1 && /redlock-v|sesamecare|universal/.test(peer.name))
      expect(outcome.roundMs).toBeNull();
    await opened[1]!.session.release(granted(outcome));
  });

  if (!isKeptAlive)
    it('frees an abandoned lock after its TTL, and not before', async ({ skip }) => {
      needsPackage(skip);
      const key = freshKey();
      const abandoned = granted(await ask(0, key, 200));
      await delay(50);
      const early = await ask(1, key);
      // On a busy machine, the TTL can be over before the server gets this request.
      if (nowMs() < abandoned.validUntilMs) expect(early.kind).toBe('refused');
      else if (early.kind === 'granted') await opened[1]!.session.release(early.grant);
      while (nowMs() < abandoned.validUntilMs + 20) await delay(5);
      // The acquire may wait for up to 1 s, because the lock can expire late on a busy machine.
      await opened[1]!.session.release(granted(await ask(1, key, 10_000, 1_000)));
    });

  it('sends the expected number of commands for an acquire and a release', async ({ skip }) => {
    needsPackage(skip);
    const { session, backend } = opened[0]!;
    await session.quiesce();
    const before = { ...backend.meter };
    const cycles = 5;
    for (let i = 0; i < cycles; i += 1) await session.release(granted(await ask(0, freshKey())));
    await session.quiesce();
    // Number of commands for an acquire and a release. simple-redis-mutex needs one more command for its fencing token.
    const each = peer.library === 'simple-redis-mutex' ? 3 : 2;
    const asked = peer.topology === 'quorum' ? nodes : 1;
    expect(backend.meter.commands - before.commands).toBe(cycles * each * asked);
    expect(backend.meter.roundTrips - before.roundTrips).toBeGreaterThanOrEqual(cycles * each);
    expect(backend.meter.roundTrips - before.roundTrips).toBeLessThanOrEqual(cycles * each * asked);
    expect(backend.failures()).toEqual([]);
  });
}
