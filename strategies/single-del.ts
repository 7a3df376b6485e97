/**
 * A lock with a common mistake: it is released by a plain DEL, without checking who holds it. If the lease has expired,
 * the DEL deletes the lock of the next holder. The Redis documentation warns of this mistake.
 */
import type { LockStrategy } from '../src/contract/index.js';
import { compareAndExpire } from './shared/scripts.js';
import { standardCommands, singleOptions, SingleSession, type SingleOptions } from './single.js';

export default {
  name: 'single-del',
  help: "one Redis server, with a common bug: releasing with a plain DEL can delete another client's lock",
  backend: 'redis',
  topology: 'single',
  options: singleOptions,
  scripts: [compareAndExpire],
  judge: () => ({
    claims: { exclusion: true, expires: true, ownerRelease: false, toleratesDown: 0, toleratesLoss: 0 },
    ttl: { minMs: 1, maxMs: 86_400_000 },
  }),
  open: (nodes, env, options) =>
    Promise.resolve(
      new SingleSession(nodes[0], env, options, {
        ...standardCommands(nodes[0], options.timeout),
        releaseCommand: (key) => ({ name: 'DEL', args: [key] }),
      }),
    ),
} satisfies LockStrategy<'redis', SingleOptions>;
