/**
 * A lock on one Redis server with fencing tokens: each new holder gets a higher number. A database can use these
 * numbers to reject late writes from a previous holder.
 * Source: Kleppmann, "How to do distributed locking", section "Making the lock safe with fencing".
 */
import type { LockStrategy } from '../src/contract/index.js';
import { fenceSuffix, takeWithFence, takeWithFenceCommand } from './shared/fences.js';
import { compareAndDelete, compareAndExpire } from './shared/scripts.js';
import { call } from './shared/send.js';
import { standardCommands, singleOptions, SingleSession, type SingleOptions } from './single.js';
import { checkSeveralKeys } from './shared/hash-slots.js';

export default {
  name: 'single-fenced',
  help: 'like single, but each acquire also returns a fencing token',
  backend: 'redis',
  topology: 'single',
  options: singleOptions,
  scripts: [takeWithFence, compareAndDelete, compareAndExpire],
  check: checkSeveralKeys,
  redisKeys: { standingSuffixes: [fenceSuffix] },
  judge: () => ({
    claims: { exclusion: true, expires: true, ownerRelease: true, toleratesDown: 0, toleratesLoss: 0, fences: true },
    ttl: { minMs: 1, maxMs: 86_400_000 },
  }),
  open: ([node], env, options) =>
    Promise.resolve(
      new SingleSession(node, env, options, {
        ...standardCommands(node, options.timeout),
        take: (key, token, ttlMs) => call(node.shared, takeWithFenceCommand(key, token, ttlMs), options.timeout),
        fenceOf: (reply) => BigInt(Number(reply)),
      }),
    ),
} satisfies LockStrategy<'redis', SingleOptions>;
