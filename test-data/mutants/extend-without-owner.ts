/**
 * A deliberately broken version of the lock strategy `single`, for tests. It extends a lock without checking who owns
 * the lock.
 */
import type { LockStrategy } from '../../src/contract/index.js';
import type { Lease } from '../../strategies/shared/lease.js';
import { call } from '../../strategies/shared/send.js';
import { replaced } from './intercept.testing.js';
import single from '../../strategies/single.js';
import { type SingleOptions } from '../../strategies/shared/single-session.js';

export default {
  ...single,
  name: 'extend-without-owner',
  open: async (nodes, env, options) => {
    const session = await single.open(nodes, env, options);
    return replaced(session, {
      extend: async (grant, ttlMs) => {
        const validUntilMs = env.nowMs() + ttlMs;
        const { reply } = await call(nodes[0].shared, { name: 'PEXPIRE', args: [grant.key, ttlMs] }, options.timeout);
        if (reply !== 1) return { kind: 'unknown' };
        (grant as Lease).validUntilMs = validUntilMs;
        return { kind: 'extended', validUntilMs };
      },
    });
  },
} satisfies LockStrategy<'redis', SingleOptions>;
