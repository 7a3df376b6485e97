// The code of like-single.mjs, as a full strategy.
import { acquireWithRetry, Lease, letGo } from 'lockbench';
import openLock from './like-single.mjs';

async function open({ endpoints }, env) {
  const lock = openLock({ urls: endpoints.map(({ host, port }) => `redis://${host}:${port}`) });

  async function tryOnce(key, ttlMs) {
    const startMs = env.nowMs();
    const held = await lock.acquire(key, ttlMs);
    if (!held) return { kind: 'refused', why: 'busy' };
    return { kind: 'granted', grant: new Lease(key, held.token, startMs + ttlMs, startMs), decidedMs: env.nowMs() };
  }

  return {
    hasOwnConnections: true,
    acquire: (key, request) => acquireWithRetry(env, request, () => tryOnce(key, request.ttlMs)),
    async release(lease) {
      letGo(lease);
      return { kind: (await lock.release(lease)) === 1 ? 'released' : 'lost' };
    },
    quiesce: async () => {},
    backlog: () => ({ pending: 0, peak: 0, dropped: 0 }),
    close: async () => lock.close(),
  };
}

export default {
  name: 'like-single-full',
  help: 'SET NX PX on its own ioredis',
  backend: 'redis',
  library: 'ioredis',
  clients: ['ioredis'],
  topology: 'single',
  options: {},
  guarantees: () => ({
    claims: { exclusion: true, expires: true, ownerRelease: true, toleratesDown: 0, toleratesLoss: 0 },
    ttl: { minMs: 1, maxMs: 86_400_000 },
  }),
  open,
};
