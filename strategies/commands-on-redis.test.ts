/** Runs the commands and Lua scripts of SETNX, the single server, failover and Redlock on one real server. */
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { openNodes, type NodeSet } from '../src/backends/redis/client/open.js';
import { longTimeoutMs, settings, startServer, tell, type TestServer } from '../src/backends/redis/client/testing.js';
import type { Command, LockSession, Reply } from '../src/contract/index.js';
import failover from './failover.js';
import redlock from './redlock.js';
import setnx from './setnx.js';
import { grantOf, ManualEnv, oneAttempt } from './shared/manual.testing.js';
import { evalSha, loadScriptCommand, script, withSource } from './shared/scripts.js';
import single from './single.js';

const hourMs = 3_600_000;
const options = {
  timeout: longTimeoutMs,
  nodeTimeout: longTimeoutMs,
  maxExtensions: 10,
  waitReplicas: '0',
  waitTimeout: 1,
  quorum: 'majority',
  fanout: 'parallel',
  driftFactor: 0,
};

let server: TestServer;
let connections: NodeSet;

const redis = (name: string, ...args: Command['args']): Promise<Reply> =>
  tell(connections.nodes[0].shared, name, ...args);
const hoursLeft = async (): Promise<number> => Math.round(Number(await redis('PTTL', 'lock')) / hourMs);
const acquire = (session: LockSession) => session.acquire('lock', oneAttempt(2 * hourMs));

beforeAll(async () => {
  server = await startServer();
  connections = await openNodes('ioredis', [server.endpoint], settings);
});
beforeEach(async () => {
  await redis('FLUSHALL');
  await redis('SCRIPT', 'FLUSH');
});
afterAll(async () => {
  await connections.close();
  await server.stop();
});

type Design = typeof setnx | typeof single | typeof failover | typeof redlock;

async function open(design: Design, changes: Partial<typeof options> = {}): Promise<LockSession> {
  const session = await design.open(connections.nodes, new ManualEnv(), { ...options, ...changes });
  onTestFinished(() => session.close());
  return session;
}

it.each([setnx, single, failover, redlock])('$name refuses a second holder until the release', async (design) => {
  const session = await open(design);
  const grant = grantOf(await acquire(session));
  expect(await acquire(session)).toEqual({ kind: 'refused', why: 'busy', tries: 1 });
  await session.quiesce();
  expect(await redis('GET', 'lock')).toBe(grant.token);
  expect(await session.release(grant)).toEqual({ kind: 'released' });
  expect(await redis('DBSIZE')).toBe(0);
  expect(await session.release(grant)).toEqual({ kind: 'lost' });
});

describe.each([single, failover, redlock])('$name', (design) => {
  it('sets the TTL in ms, and replaces it with each extension', async () => {
    const session = await open(design);
    const grant = grantOf(await acquire(session));
    expect(await hoursLeft()).toBe(2);
    for (const hours of [50, 1]) {
      expect(await session.extend?.(grant, hours * hourMs)).toMatchObject({ kind: 'extended' });
      expect(await hoursLeft()).toBe(hours);
    }
  });

  it('neither extends nor deletes the lock of another client', async () => {
    const session = await open(design);
    const grant = grantOf(await acquire(session));
    await redis('SET', 'lock', 'rival');
    expect(await session.extend?.(grant, hourMs)).toEqual({ kind: 'lost' });
    expect(await session.release(grant)).toEqual({ kind: 'lost' });
    expect([await redis('GET', 'lock'), await redis('PTTL', 'lock')]).toEqual(['rival', -1]);
  });

  it('does not bring back a lock that the server has lost', async () => {
    const session = await open(design);
    const grant = grantOf(await acquire(session));
    await redis('DEL', 'lock');
    expect(await session.extend?.(grant, hourMs)).toEqual({ kind: 'lost' });
    expect(await redis('DBSIZE')).toBe(0);
  });
});

it('setnx sets no expiry, and deletes even the lock of another client', async () => {
  const session = await open(setnx);
  const grant = grantOf(await acquire(session));
  expect(await redis('PTTL', 'lock')).toBe(-1);
  await redis('SET', 'lock', 'rival');
  expect(await session.release(grant)).toEqual({ kind: 'released' });
  expect(await redis('DBSIZE')).toBe(0);
});

it('failover refuses a lock that no replica confirms, and leaves no key', async () => {
  const session = await open(failover, { waitReplicas: '1' });
  expect(await acquire(session)).toEqual({ kind: 'refused', why: 'unreachable', tries: 1 });
  expect(await redis('DBSIZE')).toBe(0);
});

it('a script has the hash that Redis gives it, and gets the same keys and arguments by hash and by source', async () => {
  const run = ({ name, args }: Command): Promise<Reply> => redis(name, ...args);
  const echo = script('echo', 'return {KEYS, ARGV}', 2);
  const command = evalSha(echo, 'a', 'b', 3);
  expect(await run(loadScriptCommand(command))).toBe(echo.sha);
  expect(await run(command)).toEqual([['a', 'b'], ['3']]);
  expect(await run(withSource(command))).toEqual([['a', 'b'], ['3']]);
});
