/**
 * A deliberately broken Redlock for tests. It releases a lock without checking who owns the lock. A client whose lease
 * has ended can therefore release the lock of the next client.
 */
import type { Command, LockStrategy } from '../../src/contract/index.js';
import { compareAndDelete } from '../../strategies/shared/scripts.js';
import { intercepted } from './intercept.testing.js';
import redlock, { type RedlockOptions } from '../../strategies/redlock.js';

function unchecked(command: Command): Command {
  return command.script === compareAndDelete ? { name: 'DEL', args: [command.args[2]] } : command;
}

export default {
  ...redlock,
  name: 'release-without-owner',
  open: (nodes, env, options) =>
    redlock.open(
      intercepted(nodes, (_, command, send, done) => send(unchecked(command), done)),
      env,
      options,
    ),
} satisfies LockStrategy<'redis', RedlockOptions>;
