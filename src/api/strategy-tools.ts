/** Public helpers for writing a lock as a lockbench plug-in. See docs/full-strategy.md. */
export { acquireWithRetry, retryPolicy, type Pause, type Try } from '../base/retry.js';
export { Lease, letGo } from '../../strategies/shared/lease.js';
export { evalSha, setIfAbsent, withSource } from '../../strategies/shared/scripts.js';
export { ballot, call, callGroup, send, sendToAll, type Answer, type Tally } from '../../strategies/shared/send.js';
export { Releases } from './earlier/helpers.js';
export { compareAndDelete, compareAndExpire, script } from './earlier/scripts.js';
export { singleRedisLock } from '../../strategies/shared/single-redis-lock.js';
