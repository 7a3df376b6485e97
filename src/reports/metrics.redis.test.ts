// @module-tag long
/** Measures each kind of lock on Redis, and checks all its metrics. The tests of the other backends check theirs. */
import { afterAll, expect, it } from 'vitest';
import type { LockTest, Plan } from '../contract/index.js';
import { metricNamed, metrics, valueOf } from '../measure/metrics/metrics.js';
import { flawless, lockFiles } from '../measure/run/lock-files.testing.js';
import { runPage } from './benchmark/page.js';
import { commandMetrics, expectHonestMetrics } from './metrics.testing.js';
import { printed } from './shared/testing.js';
import table from './table.js';

const { file, measure, remove } = lockFiles();
afterAll(remove);

const functions = `import Redis from 'ioredis';
const open = (url) => {
  const redis = new Redis(url);
  return {
    acquire: async (key, ttlMs) => (await redis.set(key, 'x', 'PX', ttlMs, 'NX')) && { key },
    release: ({ key }) => redis.del(key),
    close: () => redis.quit(),
  };
};`;
const lockFile = file('lock-file.mjs', `${functions}\nexport default ({ urls }) => open(urls[0]);`);
const program = file(
  'program.mjs',
  `${functions}
import { createInterface } from 'node:readline';
const lock = open(process.env.LOCKBENCH_URLS);
for await (const line of createInterface({ input: process.stdin })) {
  const request = JSON.parse(line);
  const answer = request.do === 'acquire' ? { lock: await lock.acquire(request.key, request.ttlMs) } : await lock.release(request);
  console.log(JSON.stringify(typeof answer === 'object' ? answer : {}));
}
process.exit();`,
);

const single = new URL('../../strategies/single.js', import.meta.url).href;
const strategyFile = file(
  'strategy.mjs',
  `import single from '${single}';\nexport default { ...single, name: 'strategy' };`,
);
const lockModule = new URL('../../strategies/shared/lock-module.js', import.meta.url).href;
/** A complete strategy that uses none of the connections of lockbench, and does not say so. */
const ownConnection = file(
  'own-connection.mjs',
  `${functions}
import { strategyOf } from '${lockModule}';
const { isModule, open: openSession, ...strategy } = strategyOf('own-connection', ({ urls }) => open(urls[0]));
export default { ...strategy, open: async (...all) => Object.assign(await openSession(...all), { hasOwnConnections: undefined }) };`,
);

it.each([
  ['a design of lockbench', 'single', []],
  ['a published library', 'redis-semaphore', []],
  ['a strategy file', strategyFile, []],
  ['no lock', 'none', commandMetrics],
  ['a lock file', lockFile, []],
  ['a strategy file with its own connection', ownConnection, commandMetrics],
])('%s has a value for exactly the metrics that were measured', async (_, strategy, unmeasured) => {
  expectHonestMetrics((await measure({ strategy })).runs[0], unmeasured);
});

it('a program has a value for exactly the metrics that were measured', async () => {
  const { runs } = await measure({ strategy: `exec:${process.execPath} ${program}`, keys: '1', duration: '3s' });
  expectHonestMetrics(runs[0], commandMetrics);
});

it('does not count the commands with which lockbench watches the lease of a lock file', async () => {
  const options = { strategy: lockFile, keys: '1', ttl: '250ms', hold: '60ms', contenders: '1', workers: '1' };
  const { runs } = await measure(options, { ...flawless, renews: true });
  expect([runs[0].commandsPerGrant, runs[0].roundTripsPerGrant]).toEqual([2, 2]);
});

it('does not know why attempts failed if a lock file throws errors', async () => {
  const source = `${functions}
export default ({ urls }) => {
  const lock = open(urls[0]);
  let calls = 0;
  return { ...lock, acquire: (...all) => ((calls += 1) % 2 === 0 ? Promise.reject(new Error('no answer')) : lock.acquire(...all)) };
};`;
  const options = { strategy: file('throws.mjs', source), keys: '1', contenders: '1', retries: '0' };
  const [run] = (await measure(options)).runs;
  expectHonestMetrics(run, ['unknown', 'refused.busy', 'refused.tooLate', 'refused.unreachable']);
  expect(run).toMatchObject({ unknown: null, refused: { busy: null, tooLate: null, unreachable: null } });
});

it('has no metrics if the run ends before clients compete', async () => {
  const onlyFree = (plan: Plan): Plan => ({ ...plan, measurements: plan.measurements.slice(0, 1) });
  const [run] = (await measure({ strategy: 'single' }, flawless, onlyFree)).runs;
  expectHonestMetrics(
    { ...run, freeKey: { ...run.freeKey!, commandsPerGrant: null, roundTripsPerGrant: null } },
    metrics.map(({ name }) => name).filter((name) => !name.startsWith('uncontended.')),
  );
  expect(run).toMatchObject({ throughputHz: null, handoffHz: null, fairness: { starved: null } });
});

it('passes a run without a lock if a unique key prevents all damage, and still counts its violations', async () => {
  const options = { strategy: 'none', workload: 'payments', keys: '1', think: '0' };
  const result = await measure({ ...options, fencing: 'unique' });
  const [run] = result.runs;
  expect([result.exitCode, run.harm!.count]).toEqual([0, 0]);
  expect(printed(table, runPage(result))).toMatch(/^none: 0 invoices charged twice[^]* harmless$/m);
  expect(valueOf(metricNamed('violations')!, run)).toBeGreaterThan(0);
  expect((await measure(options)).exitCode).toBe(5);
});

it('counts the bugs from the test of a lock file as violations', async () => {
  const test: LockTest = { ...flawless, findings: [{ name: 'late-release', isMistake: true }] };
  const result = await measure({ strategy: lockFile, keys: '1', threshold: ['violations==0'] }, test);
  expect(printed(table, runPage(result))).toMatch(/failed the simulation[^]*✗ violations==0: 1, failed/);
});
