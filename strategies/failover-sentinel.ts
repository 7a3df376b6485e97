/**
 * A lock on a Redis primary with replicas. If the primary fails, Redis Sentinel makes a replica the new primary. The
 * new primary may not have the newest locks, because replication is asynchronous. Source: Redis documentation, "High
 * availability with Redis Sentinel".
 */
import type { LockStrategy } from '../src/contract/index.js';
import {
  failoverOptions,
  failoverScripts,
  failoverGuarantees,
  openFailover,
  replicasNeeded,
  type FailoverOptions,
} from './failover.js';

/**
 * Maximum time without a working lock after the primary has failed. A failover usually takes about 2 s, but Redis
 * Sentinel may need several attempts.
 */
const recoversMs = 10_000;

export default {
  name: 'failover-sentinel',
  help: 'one Redis primary with replicas and Redis Sentinel: if the primary fails, a replica becomes the new primary',
  backend: 'redis',
  topology: 'sentinel',
  options: failoverOptions,
  scripts: failoverScripts,
  guarantees(options, topology) {
    const toleratesDown = Math.max(0, topology.replicas - replicasNeeded(options, topology));
    return failoverGuarantees(options, topology, { toleratesDown, ...(toleratesDown > 0 ? { recoversMs } : {}) });
  },
  open: openFailover,
} satisfies LockStrategy<'redis', FailoverOptions>;
