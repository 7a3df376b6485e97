/** Lock libraries on a Redis Cluster, whose client sends a command without a key to any primary. */
import { Redis, type Cluster } from 'ioredis';
import { expect, it, onTestFinished } from 'vitest';
import { noCancel } from '../../src/base/cancel.js';
import { after, delay, nowMs, sleep } from '../../src/base/clock.js';
import { seededRandom, tokenSource } from '../../src/base/random.js';
import { retryPolicy } from '../../src/base/retry.js';
import { openLibraryClient } from '../../src/backends/redis/library-client.js';
import { startRedis } from '../../src/backends/redis/redis-process.testing.js';
import { makeRunFolder, removeRunFolder } from '../../src/servers/guardian.js';
import redlockUniversal from './redlock-universal.js';

const retry = retryPolicy({ kind: 'fixed', minMs: 20, maxMs: 20, limit: null });
const env = { nowMs, after, sleep, random: seededRandom(1), token: tokenSource(), retry };

/** Starts a Cluster of one primary. */
async function startCluster() {
  const dir = makeRunFolder();
  const extraArgs = ['--cluster-enabled', 'yes', '--cluster-announce-ip', '127.0.0.1'];
  const server = await startRedis({ dir, name: 'primary', extraArgs });
  const admin = new Redis(server.endpoint.port, server.endpoint.host);
  onTestFinished(async () => {
    admin.disconnect();
    server.kill('SIGKILL');
    await server.exited;
    removeRunFolder(dir);
  });
  await admin.cluster('ADDSLOTS', ...Array(16_384).keys());
  while (!(await admin.cluster('INFO')).includes('cluster_state:ok')) await delay(50);
  return { admin, endpoint: server.endpoint };
}

it('a release whose script is not on the primary of its key is no lost lock', async () => {
  const { admin, endpoint } = await startCluster();
  const settings = { connectTimeoutMs: 5_000, readyWaitMs: 20_000, clientName: 'test', scripts: [] };
  const request = { ...settings, client: 'ioredis', endpoints: [endpoint], isRedisCluster: true } as const;
  const backend = await openLibraryClient(request);
  const servers = backend.client;
  const connect = servers.connect.bind(servers);
  let isLoadedElsewhere = true;
  servers.connect = async (options) => {
    const [cluster] = (await connect(options)) as [Cluster];
    const script = async (_: 'LOAD', body: string): Promise<unknown> => {
      const hash = await admin.script('LOAD', body);
      if (isLoadedElsewhere) await admin.script('FLUSH');
      return hash;
    };
    return [Object.assign(cluster, { script })];
  };
  const session = await redlockUniversal.open(servers, env, { profile: 'tuned', nodeTimeout: 30_000 });
  const release = async (key: string, isDeleted: boolean): Promise<[string, number]> => {
    const outcome = await session.acquire(key, { ttlMs: 60_000, waitMs: 0, cancel: noCancel });
    if (outcome.kind !== 'granted') throw new Error(outcome.kind);
    if (isDeleted) await admin.del(key);
    return [(await session.release(outcome.grant)).kind, await admin.exists(key)];
  };
  const refused = await release('a', false);
  isLoadedElsewhere = false;
  const deleted = await release('b', true);
  await backend.close();
  expect(refused).toEqual(['unknown', 1]);
  expect(deleted).toEqual(['lost', 0]);
});
