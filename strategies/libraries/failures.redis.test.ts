// @module-tag long
/** Failures of the Redis clients that lock libraries use. They must not look like failures of the libraries. */
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { Redis } from 'ioredis';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { noCancel } from '../../src/base/cancel.js';
import { after, nowMs, sleep } from '../../src/base/clock.js';
import { installedPackage } from '../../src/base/packages.js';
import { seededRandom, tokenSource } from '../../src/base/random.js';
import { retryPolicy } from '../../src/base/retry.js';
import { openBackend } from '../../src/backends/open-client.js';
import { startServer } from '../../src/backends/redis/client/testing.js';
import { removeTempFolders } from '../../src/cli/testing.js';
import type { Endpoint, LibraryClientName, LibraryServers, Result } from '../../src/contract/index.js';
import { clientOptionsFor } from './profiles.js';
import redlockUniversal from './redlock-universal.js';
import simpleRedisMutex from './simple-redis-mutex.js';
import { benchUntilHit } from '../../src/faults/missed.testing.js';

afterAll(removeTempFolders);

const retry = retryPolicy({ kind: 'fixed', minMs: 20, maxMs: 20, limit: null });
const env = { nowMs, after, sleep, random: seededRandom(1), token: tokenSource(), retry };

async function open(client: LibraryClientName, endpoint: Endpoint): Promise<[LibraryServers, () => Promise<void>]> {
  const settings = { connectTimeoutMs: 1_000, readyWaitMs: 5_000, clientName: 'test', scripts: [] };
  const backend = await openBackend({ backend: 'redis', library: 'any', client }, [endpoint], settings);
  if (backend.name !== 'library') throw new Error(backend.name);
  return [backend.client, () => backend.close()];
}

it('simple-redis-mutex gives up a release if the server does not answer', async ({ skip }) => {
  if (installedPackage('simple-redis-mutex') === null) skip('the package is not installed');
  const server = await startServer();
  const [servers, close] = await open('node-redis', server.endpoint);
  const session = await simpleRedisMutex.open(servers, env, { profile: 'tuned', nodeTimeout: 100 });
  const outcome = await session.acquire('a', { ttlMs: 10_000, waitMs: 0, cancel: noCancel });
  if (outcome.kind !== 'granted') throw new Error(outcome.kind);
  await server.freeze();
  expect(await session.release(outcome.grant)).toMatchObject({
    kind: 'unknown',
    failure: { code: 'TIMEOUT', fate: 'maybe-executed' },
  });
  server.thaw();
  await session.close();
  await close();
  await server.stop();
});

it.each(['ioredis', 'node-redis'] as const)('a release that the server refuses is no lost lock: %s', async (client) => {
  const server = await startServer();
  const [servers, close] = await open(client, server.endpoint);
  const admin = new Redis(server.endpoint.port, server.endpoint.host);
  const session = await redlockUniversal.open(servers, env, { profile: 'tuned', nodeTimeout: 30_000 });
  const releaseAfter = async (key: string, trouble: () => Promise<unknown>): Promise<string> => {
    const outcome = await session.acquire(key, { ttlMs: 60_000, waitMs: 0, cancel: noCancel });
    if (outcome.kind !== 'granted') throw new Error(outcome.kind);
    await trouble();
    return (await session.release(outcome.grant)).kind;
  };
  const deleted = await releaseAfter('a', () => admin.del('a'));
  const refused = await releaseAfter('b', () => admin.config('SET', 'min-replicas-to-write', 1));
  admin.disconnect();
  await close();
  await server.stop();
  expect([deleted, refused]).toEqual(['lost', 'unknown']);
});

it('the lease of simple-redis-mutex does not begin with an attempt that has failed after its SET', async ({ skip }) => {
  if (installedPackage('simple-redis-mutex') === null) skip('the package is not installed');
  const server = await startServer();
  const [servers, close] = await open('node-redis', server.endpoint);
  const admin = new Redis(server.endpoint.port, server.endpoint.host);
  const counter = '@simple-redis-mutex:fencing-tokens';
  await admin.set(counter, 'no number');
  // The library does not handle the error of its INCR.
  const failure = new Promise<void>((resolve) => {
    const listener = (): void => resolve();
    process.on('unhandledRejection', listener);
    onTestFinished(() => void process.off('unhandledRejection', listener));
  });
  const session = await simpleRedisMutex.open(servers, env, { profile: 'tuned', nodeTimeout: 5_000 });
  const ttlMs = 300;
  const acquiring = session.acquire('a', { ttlMs, waitMs: 20_000, cancel: noCancel });
  await failure;
  const failedMs = nowMs();
  await admin.del(counter);
  const outcome = await acquiring;
  admin.disconnect();
  await session.close();
  await close();
  await server.stop();
  if (outcome.kind !== 'granted') throw new Error(outcome.kind);
  expect(outcome.grant.validUntilMs - ttlMs).toBeGreaterThan(failedMs);
});

it('a connection that breaks after half of a pipeline is a lost connection', async () => {
  const server = createServer((socket) => {
    socket.on('error', () => {});
    socket.once('data', () => socket.end(':1\r\n'));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const [servers, close] = await open('ioredis', { host: '127.0.0.1', port, tls: false });
  const [client] = (await servers.connect(clientOptionsFor({ profile: 'pipelined', nodeTimeout: 100 }))) as readonly {
    incr(key: string): Promise<number>;
  }[];
  const [first, second] = await Promise.allSettled([client!.incr('a'), client!.incr('b')]);
  await close();
  server.close();
  expect(first).toMatchObject({ value: 1 });
  expect(servers.failureOf((second as PromiseRejectedResult).reason)).toMatchObject({ code: 'RESET' });
});

it('a run goes on if a library does not handle a failed command, and reports it', async ({ skip }) => {
  if (installedPackage('simple-redis-mutex') === null) skip('the package is not installed');
  const args = [
    '--strategy',
    'simple-redis-mutex',
    '--fault',
    'kill@100ms+200ms',
    '--duration',
    '2s',
    '--ttl',
    '300ms',
  ];
  const { code, out, err } = await benchUntilHit([...args, '--warmup', '100ms', '--format', 'json']);
  expect(code, err).toBe(0);
  expect((JSON.parse(out) as Result).runs[0].incidents.join()).toContain('the library does not handle this error');
});
