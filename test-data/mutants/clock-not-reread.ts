/**
 * A deliberately broken Redlock for tests. It does not check the time again after the servers have granted the lock, so
 * the lease may already have ended. The npm package redlock 5.0.0-beta.2 has this bug (pull request 369).
 */
import type { LockStrategy } from '../../src/contract/index.js';
import redlock, { type RedlockOptions } from '../../strategies/redlock.js';

export default {
  ...redlock,
  name: 'clock-not-reread',
  open: (nodes, env, options) => {
    let roundStartMs = env.nowMs();
    const token = (): string => {
      roundStartMs = env.nowMs();
      return env.token();
    };
    return redlock.open(nodes, { ...env, token, nowMs: () => roundStartMs }, options);
  },
} satisfies LockStrategy<'redis', RedlockOptions>;
