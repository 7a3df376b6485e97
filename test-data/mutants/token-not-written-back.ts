/**
 * A deliberately broken version of the lock strategy `redlock-fenced`, for tests. It does not copy the highest fencing
 * token to all servers. The next client may ask other servers and get a smaller token.
 */
import type { LockStrategy } from '../../src/contract/index.js';
import { raiseFence } from '../../strategies/shared/fences.js';
import { intercepted } from './intercept.testing.js';
import redlockFenced from '../../strategies/redlock-fenced.js';
import type { RedlockOptions } from '../../strategies/redlock.js';

export default {
  ...redlockFenced,
  name: 'token-not-written-back',
  open: (nodes, env, options) => {
    const silent = intercepted(nodes, (_, command, send, done) => {
      if (command.script === raiseFence) env.after(0, () => done(0, null, 1));
      else send(command, done);
    });
    return redlockFenced.open(silent, env, options);
  },
} satisfies LockStrategy<'redis', RedlockOptions>;
