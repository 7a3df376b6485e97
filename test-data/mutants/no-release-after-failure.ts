/**
 * A deliberately broken Redlock for tests. After a failed attempt to get the lock, it leaves its keys on the servers.
 * These keys block the lock until they expire.
 */
import type { LockStrategy } from '../../src/contract/index.js';
import { compareAndDelete } from '../../strategies/shared/scripts.js';
import { intercepted, replaced } from './intercept.testing.js';
import redlock, { type RedlockOptions } from '../../strategies/redlock.js';

export default {
  ...redlock,
  name: 'no-release-after-failure',
  open: async (nodes, env, options) => {
    const granted = new Set<unknown>();
    const selective = intercepted(nodes, (node, command, send, done) => {
      if (command.script !== compareAndDelete || granted.has(command.args[3])) send(command, done);
      else env.after(0, () => done(node.index, null, 0));
    });
    const session = await redlock.open(selective, env, options);
    return replaced(session, {
      release: (grant) => {
        granted.add(grant.token);
        return session.release(grant);
      },
    });
  },
} satisfies LockStrategy<'redis', RedlockOptions>;
