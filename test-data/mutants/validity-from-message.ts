/**
 * A deliberately broken version of the lock strategy `single-fair`, for tests. It counts the lease from the moment when
 * the client learns that it has the lock. The server may have started the lease much earlier.
 */
import type { LockStrategy } from '../../src/contract/index.js';
import { Lease } from '../../strategies/shared/lease.js';
import { replaced } from './intercept.testing.js';
import type { SingleOptions } from '../../strategies/shared/single-session.js';
import singleFair from '../../strategies/single-fair.js';

export default {
  ...singleFair,
  name: 'validity-from-message',
  open: async (nodes, env, options) => {
    const session = await singleFair.open(nodes, env, options);
    return replaced(session, {
      acquire: async (key, request) => {
        const outcome = await session.acquire(key, request);
        if (outcome.kind !== 'granted' || outcome.queued !== true) return outcome;
        return { ...outcome, grant: new Lease(key, outcome.grant.token, env.nowMs() + request.ttlMs, env.nowMs()) };
      },
    });
  },
} satisfies LockStrategy<'redis', SingleOptions>;
