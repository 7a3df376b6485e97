import type { ClientName, LockStrategy } from '../contract/index.js';

const libraryClients: readonly ClientName[] = ['ioredis', 'node-redis'];
export const allClients: readonly ClientName[] = [...libraryClients, 'pipelined'];

/**
 * Returns the Redis clients that a lock supports, the preferred one first. Returns an empty list if the lock does not
 * use Redis, or has a client of its own.
 */
export function clientsOf({
  backend,
  library,
  clients,
}: Pick<LockStrategy, 'backend' | 'library' | 'clients'>): readonly ClientName[] {
  if (backend !== 'redis') return [];
  return clients ?? (library === undefined ? allClients : libraryClients);
}

/**
 * Chooses the Redis client library for a lock. Returns a reason if the lock cannot use the requested library.
 * @param requested The user's choice. Null selects the lock's preferred library
 * @param isOwn True if the choice applies only to this lock, as in `redlock@client=ioredis`
 */
export function clientFor(
  strategy: Pick<LockStrategy, 'name' | 'backend' | 'library' | 'clients'>,
  requested: ClientName | null,
  isOwn: boolean,
): { readonly client: ClientName | null } | { readonly refused: string } {
  const supported = clientsOf(strategy);
  if (supported.length === 0 && requested !== null && isOwn) {
    return {
      refused: `${strategy.name} ${strategy.backend === 'redis' ? 'has its own Redis client' : 'does not use Redis'}`,
    };
  }
  if (supported.length === 0) return { client: null };
  if (requested === null) return { client: supported[0] };
  if (supported.includes(requested)) return { client: requested };
  return { refused: `${strategy.name} works only with the client ${supported.join(' or ')}` };
}
