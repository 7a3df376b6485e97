/**
 * A lock on one Redis server, created by SET NX PX with a random token. A client can only release or extend the lock if
 * it knows the token. The lease starts when the client sends the SET. Source: Redis documentation, "Distributed locks
 * with Redis", section "Correct implementation with a single instance".
 */
import type { LockStrategy } from '../src/contract/index.js';
import { defaultTtlRules } from '../src/contract/strategy.js';
import { ownerCommands, releaseOptions, type ReleaseOptions } from './shared/owner-commands.js';
import { compareAndDelete, compareAndExpire } from './shared/scripts.js';
import { singleOptions, SingleSession, standardCommands, type SingleOptions } from './shared/single-session.js';

export default {
  name: 'single',
  help: 'one Redis server: a client acquires the lock with SET NX PX, and only the holder can release it',
  backend: 'redis',
  topology: 'single',
  options: { ...singleOptions, ...releaseOptions },
  scripts: [compareAndDelete, compareAndExpire],
  guarantees: () => ({
    claims: { exclusion: true, expires: true, ownerRelease: true, toleratesDown: 0, toleratesLoss: 0 },
    ttl: defaultTtlRules,
  }),
  async open(nodes, env, options) {
    const { timeout } = options;
    const owner = await ownerCommands(nodes, options, timeout, env);
    return new SingleSession(nodes[0], env, options, standardCommands(nodes[0], timeout, owner));
  },
} satisfies LockStrategy<'redis', SingleOptions & ReleaseOptions>;
