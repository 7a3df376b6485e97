import { expect, it } from 'vitest';
import type { ClientName, LockStrategy } from '../contract/index.js';
import { openCatalogue } from './catalogue.js';
import type { RawOptions } from './options.js';
import { resolvePlan } from './resolve.js';
import { restorePlan } from './stored-plan.js';
import { parseStoredPlan } from '../stored/plan.js';

const known = await openCatalogue();
const single = known.strategies.find(({ name }) => name === 'single')!;
const design = (name: string, changes: Partial<LockStrategy>): LockStrategy => ({ ...single, name, ...changes });
const catalogue = {
  ...known,
  strategies: [
    ...known.strategies,
    design('clustered', { backend: 'etcd', topology: 'cluster' }),
    { ...design('adapter', {}), isModule: true as const },
    design('picky', { clients: ['node-redis'] }),
  ],
};
const plan = (raw: RawOptions) => resolvePlan({ strategy: 'single', ...raw }, catalogue, 1);
const clientsIn = (raw: RawOptions): readonly (ClientName | null)[] => plan(raw).strategies.map(({ client }) => client);

it('gives each lock the requested client, or one that it supports', () => {
  expect(clientsIn({ strategy: 'single,picky,postgres' })).toEqual(['ioredis', 'node-redis', null]);
  expect(clientsIn({ strategy: 'single,picky,postgres', client: 'node-redis' })).toEqual([
    'node-redis',
    'node-redis',
    null,
  ]);
  expect(() => plan({ strategy: 'picky', client: 'ioredis' })).toThrow('picky works only with the client node-redis');
  expect(() => plan({ strategy: 'postgres@client=ioredis' })).toThrow(
    '--strategy postgres@client=ioredis, because postgres does not use Redis',
  );
  expect(() => plan({ strategy: 'postgres', client: 'ioredis' })).toThrow('--client');
});

it('gives a cluster three nodes by default', () => {
  const nodesIn = (raw: RawOptions): readonly number[] => plan(raw).strategies.map(({ topology }) => topology.nodes);
  expect(nodesIn({ strategy: 'redlock,clustered' })).toEqual([5, 3]);
  expect(nodesIn({ strategy: 'redlock,clustered', nodes: '5' })).toEqual([5, 5]);
  expect(nodesIn({ strategy: 'redlock,clustered@nodes=1' })).toEqual([5, 1]);
  expect(() => plan({ strategy: 'clustered', nodes: '4' })).toThrow('1, 3 or 5');
});

it.each<[RawOptions, number | undefined]>([
  [{ ttl: '5s' }, 5000],
  [{ ttl: '2s' }, 2000],
  [{}, undefined],
  [{ fault: 'pause-holder' }, undefined],
  [{ ttl: '5s', strategy: 'single' }, undefined],
])('gives an adapter only a TTL that the user has typed, also in a repeated plan: %o', (raw, expected) => {
  const one = plan({ strategy: 'adapter', ...raw });
  const repeated = restorePlan(parseStoredPlan(JSON.stringify(one)), catalogue);
  expect([one, repeated].map(({ strategies }) => strategies[0].explicitTtlMs)).toEqual([expected, expected]);
});

it('stores addresses without passwords', () => {
  const server = { host: 'h', port: 1, tls: false, password: 'topsecret' };
  const one = resolvePlan({ strategy: 'postgres' }, catalogue, 1, { postgres: [server] });
  expect(one.external).toEqual({ postgres: [{ host: 'h', port: 1, tls: false }] });
  expect(restorePlan(parseStoredPlan(JSON.stringify(one)), catalogue)).toEqual(one);
});

it('refuses faults of another backend', () => {
  expect(() => plan({ strategy: 'postgres', fault: 'flushall' })).toThrow('flushall works only with redis');
  expect(() => plan({ strategy: 'single', fault: 'terminate-backend' })).toThrow(
    'terminate-backend works only with postgres',
  );
  expect(() => plan({ strategy: 'postgres-lease', fault: 'terminate-backend' })).toThrow(
    'needs a lock that is tied to a session',
  );
  expect(plan({ strategy: 'single,postgres', fault: 'kill' }).faults).toHaveLength(1);
});

it('reads plans of the first version', () => {
  // With `keys`, the run has only one measurement, like all plans with schema version 1.
  const expected = plan({ keys: '1', warmup: '1s' });
  const first = { ...expected, schemaVersion: 1, external: [], addresses: {} };
  const strategies = first.strategies.map((strategy) => {
    const { backend: _, library: __, ...others } = strategy;
    return others;
  });
  for (const engine of [{}, { engine: 'redis' }, { engine: 'library' }]) {
    const stored = { ...first, strategies: strategies.map((one) => ({ ...one, ...engine })) };
    expect(restorePlan(parseStoredPlan(JSON.stringify(stored)), catalogue)).toEqual(expected);
  }
});
