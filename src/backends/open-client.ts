/** Opens the client connections that a lock uses. Each client library is imported only when it is needed. */
import { LockbenchError, type PortName, type StrategyPlan } from '../contract/index.js';
import { once } from '../base/once.js';
import type { NodeEndpoint } from '../servers/endpoint.js';
import { InvalidStrategy } from '../user-code/invalid-strategy.js';
import type { ClientOpener, ClientSettings, BackendClient } from './shared/client.js';
import { backendNames, backends } from './registry.js';

export type { ClientSettings, BackendClient } from './shared/client.js';

const openers: Readonly<Record<string, () => Promise<ClientOpener<PortName>>>> = {
  ...Object.fromEntries(backendNames.map((name) => [name, once<ClientOpener<PortName>>(backends[name].client)])),
  library: once(async () => (await import('./redis/library-client.js')).openLibraryClient),
};

type ClientChoice = Pick<StrategyPlan, 'backend' | 'library' | 'client'> &
  Partial<Pick<StrategyPlan, 'topology' | 'env' | 'file'>>;

/**
 * Returns the kind of client to create for a lock:
 * - 'library' (plain ioredis or node-redis) for third-party Redis locks
 * - 'library' also for locks that open their own connections (`--env`)
 * - the name of the backend, such as 'etcd', for all other locks
 */
function portOf({ backend, library, env }: ClientChoice): PortName {
  return env !== undefined || (library !== null && backend === 'redis') ? 'library' : backend;
}

export async function openBackend(
  choice: ClientChoice,
  endpoints: readonly NodeEndpoint[],
  settings: ClientSettings,
): Promise<BackendClient> {
  const { client, topology, file } = choice;
  const open = await openers[portOf(choice)]();
  const isPrimaryOnly = file === null && (topology?.kind === 'replicated' || topology?.kind === 'sentinel');
  const hasMovingAddress = topology?.kind === 'replicated';
  return open({
    ...settings,
    client,
    endpoints,
    isPrimaryOnly,
    hasMovingAddress,
    isRedisCluster: topology?.kind === 'redis-cluster',
  }).catch((error: unknown) => {
    // The server has rejected one of the strategy's scripts.
    const isOfStrategy = error instanceof LockbenchError && error.code === 'BAD_PLUGIN';
    throw isOfStrategy && typeof file === 'string' ? new InvalidStrategy(file, error.message) : error;
  });
}

/** Imports the client library before it is needed, so that the first call of `openBackend` is faster. */
export async function loadBackend(choice: ClientChoice): Promise<void> {
  const { backend, library, client } = choice;
  const loading = openers[portOf(choice)]();
  if (backend === 'redis' && library === null && client !== null)
    await (await import('./redis/client/open.js')).loadClient(client);
  await loading;
}
