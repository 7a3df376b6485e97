/**
 * A lock on one Redis server with fencing tokens: each new holder gets a higher number. A database can use these
 * numbers to reject late writes from a previous holder.
 * Source: Kleppmann, "How to do distributed locking", section "Making the lock safe with fencing".
 */
import { fenceSuffix, takeWithFenceCommand } from './shared/fences.js';
import { checkSeveralKeys } from './shared/hash-slots.js';
import { compareAndDelete, compareAndExpire, evalSha } from './shared/scripts.js';
import { singleRedisLock } from './shared/single-redis-lock.js';

export default singleRedisLock({
  name: 'single-fenced',
  help: 'like single, but each acquire also returns a fencing token',
  guarantees: { exclusion: true, expires: true, ownerRelease: true },
  acquire: takeWithFenceCommand,
  fenceOf: Number,
  release: (key, token) => evalSha(compareAndDelete, key, token),
  extend: (key, token, ttlMs) => evalSha(compareAndExpire, key, token, ttlMs),
  check: checkSeveralKeys,
  redisKeys: { standingSuffixes: [fenceSuffix] },
});
