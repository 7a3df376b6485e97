/** A deliberately broken lock, for tests. It renews without checking the owner, unless its own lease has expired. */
import { compareAndDelete, evalSha, setIfAbsent, singleRedisLock } from '../../src/index.js';

export default singleRedisLock({
  name: 'extend-checks-only-clock',
  guarantees: { exclusion: true, expires: true, ownerRelease: true },
  acquire: setIfAbsent,
  release: (key, token) => evalSha(compareAndDelete, key, token),
  extend: (key, _, ttlMs) => ({ name: 'PEXPIRE', args: [key, ttlMs] }),
});
