/**
 * A deliberately broken Redlock for tests. It waits until a majority of the servers has granted the lock, or a majority
 * has refused it. If two of four servers refuse, it waits forever. The npm package redlock 5.0.0-beta.2 has this bug.
 */
import type { LockStrategy } from '../../src/contract/index.js';
import { intercepted } from './intercept.testing.js';
import redlock, { type RedlockOptions } from '../../strategies/redlock.js';

export default {
  ...redlock,
  name: 'split-vote-hangs',
  open: (nodes, env, options) => {
    const quorum = Math.floor(nodes.length / 2) + 1;
    const refusals = new WeakMap<object, (() => void)[]>();
    const waiting = intercepted(nodes, (_, command, send, done) => {
      send(command, (tag, failure, reply) => {
        if (command.name !== 'SET' || reply === 'OK') {
          done(tag, failure, reply);
          return;
        }
        const held = refusals.get(command) ?? [];
        refusals.set(command, [...held, () => done(tag, failure, reply)]);
        if (held.length + 1 >= quorum) for (const answer of refusals.get(command) ?? []) answer();
      });
    });
    return redlock.open(waiting, env, options);
  },
} satisfies LockStrategy<'redis', RedlockOptions>;
