import { afterAll, expect, test, vi } from 'vitest';
import { openServers } from '../backends/open-servers.js';
import { findRedis } from '../backends/redis/redis-binary.js';
import { MockEngine } from './mock-engine.testing.js';

const engine = await MockEngine.start(findRedis()!);
for (const [name, value] of Object.entries(engine.env)) vi.stubEnv(name, value);

afterAll(() => engine.close());
afterAll(() => void vi.unstubAllEnvs());

test('servers give their network back when they stop, so a long run needs only one', async () => {
  engine.networkLimit = 1;
  const host = await openServers('redis', { kind: 'container', image: 'redis', persistence: 'none', keyPrefix: 'a:' });
  const twoServers = { kind: 'quorum', nodes: 2, replicas: 0 } as const;
  await (await host.provision(twoServers)).stop();
  await host.provision(twoServers);
  await host.close();
  expect([engine.startedServers, engine.servers, engine.networks.size]).toEqual([4, 0, 0]);
});
