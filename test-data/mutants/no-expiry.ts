/**
 * A deliberately broken version of the lock strategy `single`, for tests. Its locks never expire, so a crashed holder
 * blocks the lock forever.
 */
import type { Command, LockStrategy } from '../../src/contract/index.js';
import { intercepted } from './intercept.testing.js';
import single from '../../strategies/single.js';
import { type SingleOptions } from '../../strategies/shared/single-session.js';

function withoutExpiry(command: Command): Command {
  return command.name === 'SET' ? { name: 'SET', args: [...command.args.slice(0, 2), 'NX'] } : command;
}

export default {
  ...single,
  name: 'no-expiry',
  open: (nodes, env, options) =>
    single.open(
      intercepted(nodes, (_, command, send, done) => send(withoutExpiry(command), done)),
      env,
      options,
    ),
} satisfies LockStrategy<'redis', SingleOptions>;
