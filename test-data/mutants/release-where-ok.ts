/**
 * A deliberately broken Redlock for tests. It releases a lock only on the servers that answered OK. If the answer of a
 * server was lost, this server keeps the lock until it expires. The npm package redlock-universal 0.8.5 has this bug.
 */
import type { LockStrategy } from '../../src/contract/index.js';
import { compareAndDelete } from '../../strategies/shared/scripts.js';
import { intercepted } from './intercept.testing.js';
import redlock, { type RedlockOptions } from '../../strategies/redlock.js';

export default {
  ...redlock,
  name: 'release-where-ok',
  open: (nodes, env, options) => {
    const confirmed = new Set<string>();
    const selective = intercepted(nodes, (node, command, send, done) => {
      if (command.name === 'SET') {
        send(command, (tag, failure, reply) => {
          if (reply === 'OK') confirmed.add(`${command.args[1]} ${node.index}`);
          done(tag, failure, reply);
        });
      } else if (command.script !== compareAndDelete || confirmed.has(`${command.args[3]} ${node.index}`)) {
        send(command, done);
      } else env.after(0, () => done(node.index, null, 0));
    });
    return redlock.open(selective, env, options);
  },
} satisfies LockStrategy<'redis', RedlockOptions>;
