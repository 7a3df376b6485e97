import { fileURLToPath } from 'node:url';
import { beforeAll, expect, it } from 'vitest';
import { lockWords } from '../verify/virtual-time/refusal.js';
import { catalogueFor, type Catalogue } from './catalogue.js';
import type { RawOptions } from './options.js';
import { resolvePlan } from './resolve.js';
import { storedOptions, restorePlan } from './stored-plan.js';

const pathOf = (name: string): string => fileURLToPath(new URL(`../../../test-data/${name}.mjs`, import.meta.url));
const quorum = pathOf('locks/correct/quorum-of-reachable-repaired');
let catalogue: Catalogue;
beforeAll(async () => void (catalogue = await catalogueFor({ strategy: quorum })), 30_000);

const planOf = (options: RawOptions) => resolvePlan({ strategy: quorum, ...options }, catalogue, 1);

it.each([
  [{}, 'quorum', 3],
  [{ nodes: 1 }, 'single', 1],
  [{ nodes: 5 }, 'quorum', 5],
  [{ topology: 'single' }, 'single', 1],
  [{ strategy: `${quorum}@nodes=1` }, 'single', 1],
  [{ strategy: `${quorum}@topology=quorum` }, 'quorum', 5],
  [{ redis: 'localhost:1' }, 'single', 1],
  [{ redis: 'localhost:1,localhost:2,localhost:3,localhost:4' }, 'quorum', 4],
])('an adapter that locks on all its servers, with %j', (options, kind, nodes) => {
  const [lock] = planOf(options).strategies;
  expect(lock.topology).toEqual({ kind, nodes, replicas: 0 });
  expect(lockWords(lock).slice(-2)).toEqual(['--nodes', String(nodes)]);
});

it('keeps the one server of a stored plan', () => {
  const stored = planOf({ nodes: 1 });
  expect(restorePlan(stored, catalogue)).toEqual(stored);
});

it.each([
  ['locks/correct/plain', undefined, 1],
  ['adapters/quorum-from-env', 'REDIS_URL', 1],
  ['adapters/quorum-from-env', 'REDIS_URL,REDIS_URLS', 3],
])('%s with --env %s gets %i', { timeout: 30_000 }, async (name, env, nodes) => {
  const options = { strategy: pathOf(name), env };
  const [lock] = resolvePlan(options, await catalogueFor(options), 1).strategies;
  expect([lock.topology.nodes, lock.isLimitedToOneServer]).toEqual([nodes, undefined]);
});

it.each([
  ['correct/shard-fallback-repaired', {}, 3],
  ['correct/shards-with-renewal', { nodes: 5 }, 5],
  ['broken/shard-by-process', {}, 3],
])('%s with %j is sharded over %i servers, also in its stored plan', { timeout: 30_000 }, async (name, more, nodes) => {
  const options = { strategy: pathOf(`locks/${name}`), env: 'REDIS_URLS', ...more };
  const plan = resolvePlan(options, await catalogueFor(options), 1);
  expect(plan.strategies[0]).toMatchObject({ topology: { nodes }, claims: { isSharded: true, toleratesDown: 0 } });
  expect(restorePlan(plan, await catalogueFor(storedOptions(plan)))).toEqual(plan);
});

it('expects a lock on all servers to survive a dead one', () => {
  const { claims } = planOf({}).strategies[0];
  expect([claims.isSharded, claims.toleratesDown]).toEqual([undefined, 1]);
});
