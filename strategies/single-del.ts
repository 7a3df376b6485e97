/**
 * A lock with a common bug: it is released by a plain DEL, without checking who holds it. If the lease has expired,
 * the DEL deletes the lock of the next holder. The Redis documentation warns of this bug.
 */
import { compareAndExpire, evalSha, setIfAbsent } from './shared/scripts.js';
import { singleRedisLock } from './shared/single-redis-lock.js';

export default singleRedisLock({
  name: 'single-del',
  help: "one Redis server, with a common bug: releasing with a plain DEL can delete another client's lock",
  guarantees: { exclusion: true, expires: true, ownerRelease: false },
  acquire: setIfAbsent,
  release: (key) => ({ name: 'DEL', args: [key] }),
  extend: (key, token, ttlMs) => evalSha(compareAndExpire, key, token, ttlMs),
});
