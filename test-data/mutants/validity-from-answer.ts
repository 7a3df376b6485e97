/**
 * A deliberately broken Redlock for tests. It counts the lease from the arrival of the answers, instead of from the
 * sending of the requests. So the client still uses the lock when the lease has already ended on the servers.
 */
import type { LockStrategy } from '../../src/contract/index.js';
import { Lease } from '../../strategies/shared/lease.js';
import { replaced } from './intercept.testing.js';
import redlock, { type RedlockOptions } from '../../strategies/redlock.js';

export default {
  ...redlock,
  name: 'validity-from-answer',
  open: async (nodes, env, options) => {
    const session = await redlock.open(nodes, env, options);
    return replaced(session, {
      acquire: async (key, request) => {
        const outcome = await session.acquire(key, request);
        if (outcome.kind !== 'granted') return outcome;
        return { ...outcome, grant: new Lease(key, outcome.grant.token, env.nowMs() + request.ttlMs, env.nowMs()) };
      },
    });
  },
} satisfies LockStrategy<'redis', RedlockOptions>;
