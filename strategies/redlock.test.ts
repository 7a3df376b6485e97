/** Tests the rules of Redlock on five real servers. Only the tests move the clock of the client. */
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { openNodes } from '../src/backends/redis/client/open.js';
import { longTimeoutMs, settings, startServer, tell, type TestServer } from '../src/backends/redis/client/testing.js';
import { noCancel } from '../src/base/cancel.js';
import { after, sleep } from '../src/base/clock.js';
import { seededRandom, tokenSource } from '../src/base/random.js';
import type { AcquireOutcome, Grant, RedisNode, Reply, StrategyEnv } from '../src/contract/index.js';
import redlock, { RedlockSession, type RedlockOptions } from './redlock.js';

const key = 'lock';
const ttlMs = 100_000;
/** The TTL without the reserve for clock drift, which is 1 % and 2 ms. */
const validMs = 98_998;
const sizes = [1, 2, 3, 4, 5];

let servers: readonly TestServer[] = [];
let connections: Awaited<ReturnType<typeof openNodes>> | undefined;
let nodes: readonly RedisNode[] = [];
let clockMs = 0;

const env: StrategyEnv = {
  nowMs: () => clockMs,
  after,
  sleep,
  random: seededRandom(1),
  token: tokenSource(),
  retry: { delayMs: () => null },
};

beforeAll(async () => {
  servers = await Promise.all(sizes.map(() => startServer()));
  const endpoints = servers.map(({ endpoint }) => endpoint);
  connections = await openNodes('ioredis', endpoints, { ...settings, scripts: redlock.scripts });
  nodes = connections.nodes;
});
beforeEach(async () => {
  clockMs = 0;
  await notifyEach(nodes, 'DEL', key);
});
afterAll(async () => {
  await connections?.close();
  await Promise.all(servers.map((server) => server.stop()));
});

function notifyEach(some: readonly RedisNode[], name: string, ...args: readonly string[]): Promise<Reply[]> {
  return Promise.all(some.map((node) => tell(node.shared, name, ...args)));
}

function subsetsOf(some: readonly RedisNode[]): RedisNode[][] {
  return Array.from({ length: 2 ** some.length }, (_, mask) => some.filter((__, at) => (mask >> at) & 1));
}

function open(options: Partial<RedlockOptions> = {}, used = nodes): RedlockSession {
  const usual = { quorum: 'majority', fanout: 'parallel', driftFactor: 0.01, maxExtensions: 10 };
  const session = new RedlockSession(used, env, { ...usual, nodeTimeout: longTimeoutMs, ...options });
  onTestFinished(session.close);
  return session;
}

function acquire(session: RedlockSession): Promise<AcquireOutcome> {
  return session.acquire(key, { ttlMs, waitMs: 0, cancel: noCancel });
}

async function hold(session: RedlockSession): Promise<Grant> {
  const outcome = await acquire(session);
  if (outcome.kind !== 'granted') throw new Error(`a free lock was not granted: ${JSON.stringify(outcome)}`);
  return outcome.grant;
}

/** Moves the clock to `ms` while a call waits for the servers. */
function answeredAt<T>(ms: number, call: Promise<T>): Promise<T> {
  clockMs = ms;
  return call;
}

const quorums = sizes.flatMap((size) => [
  { size, quorum: 'majority', needed: [1, 2, 2, 3, 3][size - 1] },
  { size, quorum: 'all', needed: size },
  ...sizes.slice(0, size).map((needed) => ({ size, quorum: String(needed), needed })),
]);

describe.each(['parallel', 'sequential'])('the quorum with %s requests', (fanout) => {
  it.each(quorums)(
    'grants a lock that is free on $needed of $size servers (quorum $quorum), refuses it otherwise, and leaves no key',
    async ({ size, quorum, needed }) => {
      const used = nodes.slice(0, size);
      const session = open({ quorum, fanout }, used);
      for (const taken of subsetsOf(used)) {
        await notifyEach(taken, 'SET', key, 'rival');
        const rivalKeys = used.map((node) => (taken.includes(node) ? 'rival' : null));
        const expected = size - taken.length >= needed ? { kind: 'granted' } : { kind: 'refused', why: 'busy' };
        const outcome = await acquire(session);
        expect(outcome, JSON.stringify(rivalKeys)).toMatchObject(expected);
        if (outcome.kind === 'granted') expect(await session.release(outcome.grant)).toEqual({ kind: 'released' });
        await session.quiesce();
        expect(await notifyEach(used, 'GET', key)).toEqual(rivalKeys);
        await notifyEach(taken, 'DEL', key);
      }
    },
  );

  it('extends a lease if the holder still has 3 of 5 servers, and reports its loss otherwise', async () => {
    const session = open({ fanout });
    for (const taken of subsetsOf(nodes)) {
      clockMs = 0;
      const grant = await hold(session);
      let losses = 0;
      grant.onLost(() => (losses += 1));
      await notifyEach(taken, 'SET', key, 'rival');
      clockMs = 1000;
      const { kind } = await session.extend(grant, ttlMs);
      expect({ kind, losses, untilMs: grant.validUntilMs }, `a rival has ${taken.length} servers`).toEqual(
        taken.length < 3
          ? { kind: 'extended', losses: 0, untilMs: 1000 + validMs }
          : { kind: 'lost', losses: 1, untilMs: validMs },
      );
      expect(await notifyEach(taken, 'PTTL', key)).toEqual(taken.map(() => -1));
      await notifyEach(nodes, 'DEL', key);
    }
  });
});

describe('a lease', () => {
  it('counts from the start of the attempt, and leaves a reserve for clock drift', async () => {
    const grant = await answeredAt(validMs - 1, hold(open()));
    expect(grant.validUntilMs).toBe(validMs);
  });

  it('is refused, and leaves no key, if the servers answer at its end', async () => {
    const session = open();
    expect(await answeredAt(validMs, acquire(session))).toMatchObject({ kind: 'refused', why: 'too-late' });
    await session.quiesce();
    expect(await notifyEach(nodes, 'EXISTS', key)).toEqual([0, 0, 0, 0, 0]);
  });

  it.each([
    ['is extended from the start of the request', validMs - 1, { kind: 'extended', validUntilMs: 1000 + validMs }],
    ['is lost if it ends before the servers confirm the extension', validMs, { kind: 'lost' }],
  ])('%s', async (_, answerMs, expected) => {
    const session = open();
    const grant = await hold(session);
    clockMs = 1000;
    expect(await answeredAt(answerMs, session.extend(grant, ttlMs))).toEqual(expected);
  });

  it('is extended at most maxExtensions times', async () => {
    const session = open({ maxExtensions: 1 });
    const grant = await hold(session);
    expect(await session.extend(grant, ttlMs)).toMatchObject({ kind: 'extended' });
    expect(await session.extend(grant, ttlMs)).toEqual({ kind: 'refused' });
  });
});
