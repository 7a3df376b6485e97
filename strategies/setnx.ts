/** A lock with a common mistake: SETNX sets no expiry. If the holder crashes, no other client can ever get the lock. */
import type { LockStrategy } from '../src/contract/index.js';
import { call } from './shared/send.js';
import { standardCommands, singleOptions, SingleSession, type SingleOptions } from './single.js';

export default {
  name: 'setnx',
  help: 'one Redis server, with a common bug: the lock has no expiry, so it stays locked if its holder crashes',
  backend: 'redis',
  topology: 'single',
  options: { timeout: singleOptions.timeout },
  judge: () => ({
    claims: { exclusion: true, expires: false, ownerRelease: false, toleratesDown: 0, toleratesLoss: 0 },
    ttl: { minMs: 1, maxMs: 86_400_000 },
  }),
  open: (nodes, env, { timeout }) =>
    Promise.resolve(
      new SingleSession(
        nodes[0],
        env,
        { timeout, maxExtensions: 0 },
        {
          ...standardCommands(nodes[0], timeout),
          take: (key, token) => call(nodes[0].shared, { name: 'SETNX', args: [key, token] }, timeout),
          releaseCommand: (key) => ({ name: 'DEL', args: [key] }),
          expires: false,
        },
      ),
    ),
} satisfies LockStrategy<'redis', Pick<SingleOptions, 'timeout'>>;
