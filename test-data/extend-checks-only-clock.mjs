// Renews without checking the owner, unless its own lease has expired. This shows only after its key was deleted.
import { compareAndDelete, evalSha, setIfAbsent, singleRedisLock } from '../dist/src/index.js';

export default singleRedisLock({
  guarantees: { exclusion: true, expires: true, ownerRelease: true },
  acquire: setIfAbsent,
  release: (key, token) => evalSha(compareAndDelete, key, token),
  extend: (key, _, ttlMs) => ({ name: 'PEXPIRE', args: [key, ttlMs] }),
});
