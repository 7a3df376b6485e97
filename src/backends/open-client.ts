/**
 * Opens client connections to Redis, PostgreSQL, etcd or ZooKeeper. Each client library is imported only when it is
 * needed.
 */
import type { PortName, StrategyPlan } from '../contract/index.js';
import { once } from '../base/once.js';
import type { NodeEndpoint } from '../servers/endpoint.js';
import type { ClientOpener, ClientRequest, ClientSettings, BackendClient } from './shared/client.js';

export type { ClientSettings, BackendClient } from './shared/client.js';

const openers: { readonly [P in PortName]: () => Promise<ClientOpener<P>> } = {
  redis: once(async () => (await import('./redis/client/open.js')).openRedisClient),
  postgres: once(async () => (await import('./postgres/postgres-pool.js')).openPostgresClient),
  etcd: once(async () => (await import('./etcd/etcd-client.js')).openEtcdClient),
  zookeeper: once(async () => (await import('./zookeeper/zookeeper-pool.js')).openZookeeperClient),
  library: once(async () => (await import('./redis/library-client.js')).openLibraryClient),
};

type ClientChoice = Pick<StrategyPlan, 'backend' | 'library' | 'client'> &
  Partial<Pick<StrategyPlan, 'topology' | 'env'>>;

/**
 * Libraries get the original client objects of ioredis or node-redis. Those for other servers bring their own client. A
 * user's lock module takes only the addresses from the port `library`.
 */
function portOf({ backend, library, env }: ClientChoice): PortName {
  return env !== undefined || (library !== null && backend === 'redis') ? 'library' : backend;
}

export async function openBackend(
  choice: ClientChoice,
  endpoints: readonly NodeEndpoint[],
  settings: ClientSettings,
): Promise<BackendClient> {
  const { client, topology } = choice;
  const open = (await openers[portOf(choice)]()) as (request: ClientRequest) => Promise<BackendClient>;
  return open({ ...settings, client, endpoints, isRedisCluster: topology?.kind === 'redis-cluster' });
}

/** Imports the client library before it is needed, so that the first call of `openBackend` is faster. */
export async function loadBackend(choice: ClientChoice): Promise<void> {
  const { backend, library, client } = choice;
  const loading = openers[portOf(choice)]();
  if (backend === 'redis' && library === null && client !== null)
    await (await import('./redis/client/open.js')).loadClient(client);
  await loading;
}
