/** Opens the client connections that a lock uses. Each client library is imported only when it is needed. */
import type { PortName, StrategyPlan } from '../contract/index.js';
import { once } from '../base/once.js';
import type { NodeEndpoint } from '../servers/endpoint.js';
import type { ClientOpener, ClientSettings, BackendClient } from './shared/client.js';
import { backendNames, backends } from './registry.js';

export type { ClientSettings, BackendClient } from './shared/client.js';

const openers: Readonly<Record<string, () => Promise<ClientOpener<PortName>>>> = {
  ...Object.fromEntries(backendNames.map((name) => [name, once<ClientOpener<PortName>>(backends[name].client)])),
  library: once(async () => (await import('./redis/library-client.js')).openLibraryClient),
};

type ClientChoice = Pick<StrategyPlan, 'backend' | 'library' | 'client'> &
  Partial<Pick<StrategyPlan, 'topology' | 'env'>>;

/**
 * Returns the kind of client that a lock gets. Third-party Redis locks get 'library': plain ioredis or node-redis
 * objects. A user's lock with `--env` also gets 'library', but uses only the server addresses. All other locks get
 * lockbench's client for their backend.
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
  const open = await openers[portOf(choice)]();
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
