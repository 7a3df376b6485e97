/** A failover that the user causes on servers that lockbench has not started. */
import { fileURLToPath } from 'node:url';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { openServers, type RunningServers } from '../../backends/open-servers.js';
import { delay } from '../../base/clock.js';
import type { Result, Topology } from '../../contract/index.js';
import { bench, removeTempFolders, type Running } from '../testing.js';

afterAll(removeTempFolders);

type Server = RunningServers['controls'][number];

const lock = fileURLToPath(new URL('../../../../test-data/failover/sentinel-recovers.mjs', import.meta.url));

async function start(topology: Topology): Promise<RunningServers> {
  const host = await openServers('redis', { kind: 'process', image: '', persistence: 'none', keyPrefix: 'theirs:' });
  onTestFinished(() => host.close());
  return host.provision(topology);
}

/** Each client has its own key, so that a lost lock cannot end the run with two holders. */
function load(servers: readonly Server[], words: readonly string[], env: NodeJS.ProcessEnv = {}): Running {
  const addresses = servers.map(({ endpoint }) => `${endpoint.host}:${endpoint.port}`).join();
  const options = '--workers 2 --contenders 1 --key-choice own --think 20ms --ttl 1s --warmup 0 --json';
  return bench([...words, '--redis', addresses, ...options.split(' ')], { env: { BENCH_STORIES: '11', ...env } });
}

async function countReleases(server: Server): Promise<number> {
  const stats = String(await server.call('INFO', 'commandstats'));
  return Number(/cmdstat_del\w*:calls=(\d+)/.exec(stats)?.[1] ?? 0);
}

const waitForLoad = (server: Server): Promise<void> =>
  expect.poll(() => countReleases(server), { timeout: 150_000 }).toBeGreaterThan(20);

it("gives a user's lock its outage if the primary is killed at the first load", { tags: ['long'] }, async () => {
  const { controls, sentinels } = await start({ kind: 'sentinel', nodes: 1, replicas: 2, timerMs: 3000 });
  const running = load([...controls, ...sentinels], ['--strategy', lock, '--topology=sentinel', '--duration=30s']);
  await waitForLoad(controls[0]);
  await controls[0].kill();
  const { code, out, err } = await running.ended;
  expect(code, out + err).toBe(0);
  expect((JSON.parse(out) as Result).runs[0].outages).toContainEqual(expect.objectContaining({ hasEnded: true }));
});

it("says that the search runs on the user's servers if it cannot start its own", async () => {
  const { controls, sentinels } = await start({ kind: 'sentinel', nodes: 1, replicas: 2, timerMs: 30_000 });
  const words = ['--strategy', lock, '--topology=sentinel'];
  const running = load([...controls, ...sentinels], words, { BENCH_REDIS_SERVER: '/no/redis-server' });
  await Promise.race([running.says('testing for bugs on your servers'), running.ended]);
  running.kill('SIGINT');
  const { code, err } = await running.ended;
  expect([code, err]).toEqual([
    130,
    expect.stringMatching(/do not start a failover yet\. Local servers cannot be used: .*\/no\/redis-server/),
  ]);
});

it.each([
  ['with a replica', 1, 0],
  ['without a replica', 0, 6],
])('an address %s that refuses writes for a while', { tags: ['long'] }, async (_, replicas, exitCode) => {
  const [primary] = (await start({ kind: replicas === 0 ? 'single' : 'replicated', nodes: 1, replicas })).controls;
  const running = load([primary], ['--strategy=single', '--duration=8s']);
  await waitForLoad(primary);
  // The server follows itself, so it never gets other data.
  await primary.call('REPLICAOF', primary.endpoint.host, primary.endpoint.port);
  await delay(2000);
  await primary.call('REPLICAOF', 'NO', 'ONE');
  const { code, out } = await running.ended;
  expect(code, out).toBe(exitCode);
  expect(out).toContain(replicas === 0 ? 'refuses to write' : 'became a replica');
});
