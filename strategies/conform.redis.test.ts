import { listPlugins } from '../src/user-code/plugins.js';
import type { LockUnderTest } from '../src/verify/conform/types.js';
import type { ClientName, LockStrategy, Options, Topology } from '../src/contract/index.js';
import { testClaims } from './claims.testing.js';

const topologies: Readonly<Record<Topology['kind'], Topology>> = {
  none: { kind: 'none', nodes: 0, replicas: 0 },
  single: { kind: 'single', nodes: 1, replicas: 0 },
  quorum: { kind: 'quorum', nodes: 5, replicas: 0 },
  replicated: { kind: 'replicated', nodes: 1, replicas: 2 },
  sentinel: { kind: 'sentinel', nodes: 1, replicas: 2 },
  'redis-cluster': { kind: 'redis-cluster', nodes: 3, replicas: 3 },
  cluster: { kind: 'cluster', nodes: 3, replicas: 0 },
};
const retry = { kind: 'uniform', minMs: 1, maxMs: 10, limit: null } as const;

function lockUnderTest(strategy: LockStrategy, client: ClientName, settings: Options = {}): LockUnderTest {
  const defaults = Object.entries(strategy.options).map(([key, field]) => [key, field.default] as const);
  const options = { ...Object.fromEntries(defaults), ...settings };
  const topology = topologies[strategy.topology];
  const guarantees = strategy.guarantees(options, topology);
  if ('refused' in guarantees) throw new Error(guarantees.refused);
  const text = Object.entries(settings).map(([key, value]) => `@${key}=${value}`);
  const { name, backend } = strategy;
  const { claims } = guarantees;
  return {
    label: name + text.join(''),
    name,
    file: null,
    options,
    backend,
    library: strategy.library ?? null,
    client,
    topology,
    claims,
    retry,
  };
}

const strategies = (await listPlugins<LockStrategy>('strategy')).filter(
  ({ backend, library }) => backend === 'redis' && library === undefined,
);
const redlock = strategies.find(({ name }) => name === 'redlock')!;
/**
 * Together, these locks use all features that a Redis client must support: scripts, pub/sub, several servers, replicas
 * and Redis Sentinel. The other locks are tested only with the default client.
 */
const demanding = ['single-fenced', 'single-notify', 'redlock-fair', 'failover', 'failover-sentinel'];
const locksUnderTest = [
  ...strategies.map((strategy) => lockUnderTest(strategy, 'ioredis')),
  ...(['pipelined', 'node-redis'] as const).flatMap((client) =>
    strategies.filter(({ name }) => demanding.includes(name)).map((strategy) => lockUnderTest(strategy, client)),
  ),
  lockUnderTest(redlock, 'ioredis', { quorum: 'all' }),
];
/** CI tests the three main designs, each with another client. */
const usualClients: Readonly<Record<string, ClientName>> = {
  single: 'ioredis',
  failover: 'node-redis',
  'redlock-fair': 'pipelined',
};

const isUsual = ({ label, client }: LockUnderTest): boolean => client === usualClients[label];

await testClaims(locksUnderTest.filter(isUsual));
await testClaims(
  locksUnderTest.filter((one) => !isUsual(one)),
  ['long'],
);
