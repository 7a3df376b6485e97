/**
 * A deliberately broken Redlock for tests. Its quorum is one too small, for example 2 of 5 servers, so two clients can
 * hold the lock at the same time.
 */
import type { LockStrategy } from '../../src/contract/index.js';
import redlock, { type RedlockOptions } from '../../strategies/redlock.js';

export default {
  ...redlock,
  name: 'quorum-off-by-one',
  open: (nodes, env, options) => redlock.open(nodes, env, { ...options, quorum: String(Math.floor(nodes.length / 2)) }),
} satisfies LockStrategy<'redis', RedlockOptions>;
