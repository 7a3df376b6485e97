/**
 * A deliberately broken Redlock for tests. It starts its lease timer when the replies arrive, but it should start the
 * timer before sending the requests. The client therefore keeps using the lock after it has expired on the servers.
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
