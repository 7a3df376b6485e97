/** A lock with a common bug: SETNX sets no expiry. If the holder crashes, no other client can ever get the lock. */
import { singleRedisLock } from './shared/single-redis-lock.js';

export default singleRedisLock({
  name: 'setnx',
  help: 'one Redis server, with a common bug: the lock has no expiry, so it stays locked if its holder crashes',
  guarantees: { exclusion: true, expires: false, ownerRelease: false },
  acquire: (key, token) => ({ name: 'SETNX', args: [key, token] }),
  release: (key) => ({ name: 'DEL', args: [key] }),
});
