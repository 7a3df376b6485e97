import { expect, it } from 'vitest';
import { startServer } from '../../src/backends/redis/client/testing.js';
import { openBackend } from '../../src/backends/open-client.js';
import { noCancel } from '../../src/base/cancel.js';
import { after, delay, nowMs, sleep } from '../../src/base/clock.js';
import { importPackage, installedPackage } from '../../src/base/packages.js';
import { seededRandom, tokenSource } from '../../src/base/random.js';
import { retryPolicy } from '../../src/base/retry.js';
import { openRedlock5, type Redlock, type RedlockConstructor } from './redlock5-like.js';

const library = '@sesamecare-oss/redlock';

it('using() does not repeat a failed extension as often as an acquire, because the lease ends first', async ({
  skip,
}) => {
  if (installedPackage(library) === null) skip('the package is not installed');
  const { Redlock } = await importPackage<{ readonly Redlock: RedlockConstructor }>(library);
  const retries: unknown[] = [];
  class Observed extends (Redlock as new (...args: ConstructorParameters<RedlockConstructor>) => Redlock) {
    declare readonly settings: { readonly retryCount: number };
    override extend(...[lock, ttlMs, settings]: Parameters<Redlock['extend']>): ReturnType<Redlock['extend']> {
      retries.push(settings?.retryCount ?? this.settings.retryCount);
      return super.extend(lock, ttlMs, settings);
    }
  }
  const server = await startServer();
  const connection = { connectTimeoutMs: 1_000, readyWaitMs: 5_000, clientName: 'test', scripts: [] };
  const backend = await openBackend({ backend: 'redis', library, client: 'ioredis' }, [server.endpoint], connection);
  if (backend.name !== 'library') throw new Error(backend.name);
  const retry = retryPolicy({ kind: 'fixed', minMs: 10, maxMs: 10, limit: null });
  const env = { nowMs, after, sleep, random: seededRandom(1), token: tokenSource(), retry };
  const options = { profile: 'tuned', nodeTimeout: 500, call: 'using' };
  const session = await openRedlock5(backend.client, env, options, Observed as unknown as RedlockConstructor);
  const outcome = await session.acquire('a', { ttlMs: 600, waitMs: 5_000, cancel: noCancel });
  if (outcome.kind !== 'granted') throw new Error(outcome.kind);
  while (retries.length === 0) await delay(5);
  await session.release(outcome.grant);
  await backend.close();
  await server.stop();
  expect(retries[0]).toBe(0);
});
