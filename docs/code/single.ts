// A lock on one Redis server (REDIS_URL, no Cluster), for avoiding duplicate work. It has no fencing tokens.
//
// Connections: 1 per process, from the first call until `close()`. Jobs cannot use it. Do not substitute the app's own
// client: a blocking command would delay renewals, and its offline queue would send stale acquires after an outage.
//
// Failover: the lock reconnects to the same address.
//
// Safety: a lock can be lost if Redis restarts or a replica takes over. Two jobs then run concurrently until the next
// renewal aborts the first. Eviction has the same effect, so use `maxmemory-policy noeviction`.
//
// TTL: below about 4 s, a single unresponsive connection can make a job lose its lock.
import { PermanentError, serverAt } from './redis-server.js';

let server: ReturnType<typeof serverAt> | undefined;
let isClosed = false;

function redis() {
  if (isClosed) throw new PermanentError('the lock was used after close()');
  return (server ??= serverAt(process.env['REDIS_URL']?.trim() ?? '', 'REDIS_URL'));
}

export const store = {
  take: async (name: string, owner: string, ttlMs: number) => ((await redis().take(name, owner, ttlMs)) ? {} : null),
  extend: async (name: string, owner: string, ttlMs: number) => redis().extend(name, owner, ttlMs),
  release: async (name: string, owner: string) => redis().release(name, owner),
  isPermanent: (error: unknown) => error instanceof PermanentError,
  close() {
    isClosed = true;
    server?.close();
  },
};
