/**
 * A deliberately broken Redlock for tests. It uses the lock for the full lease. A correct Redlock stops a little
 * earlier, because the clock of a server may run too fast.
 */
import type { LockStrategy } from '../../src/contract/index.js';
import redlock, { type RedlockOptions } from '../../strategies/redlock.js';

export default {
  ...redlock,
  name: 'drift-ignored',
  open: (nodes, env, options) => redlock.open(nodes, env, { ...options, driftFactor: 0 }),
} satisfies LockStrategy<'redis', RedlockOptions>;
