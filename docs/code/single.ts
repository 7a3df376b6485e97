// A lock on one Redis (REDIS_URL, no Cluster), for work that should not be done twice. It has no fencing tokens.
// Connections: 1 for each process, from the first call until `close()`. Jobs cannot use it. The app's own client is
// not safe here: a blocking command would delay the renewal, and its queue would send old attempts after an outage.
// Failover: it connects to the same address again. If Redis restarts or a replica takes over, a lock can be lost, and
// two jobs run until the next renewal aborts the first. Eviction does the same: use `maxmemory-policy noeviction`.
// With a TTL below about 4 s, one silent connection can cost a job its lock.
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
