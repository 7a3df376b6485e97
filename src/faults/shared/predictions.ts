/** Expected test outcomes that several faults share. `bench scorecard` compares them with the real outcomes. */
import type { Prediction } from '../../contract/index.js';

/** Returns the expected test results for a fault in which a server loses a held lock. */
export const losesLock = (why: string): readonly Prediction[] => [
  { locks: ['tolerates-loss'], outcome: 'held', why: 'The other servers still have the lock.' },
  { outcome: 'BROKEN', why },
];

/** Expected results of faults that stop a server for several seconds. */
export const stopsServer: readonly Prediction[] = [
  { locks: ['tolerates-down'], outcome: 'held', why: 'The remaining servers still form a quorum.' },
  { locks: ['sentinel'], outcome: 'held', why: 'Redis Sentinel replaces the primary with a replica.' },
  { outcome: 'no lock', why: 'No other server can take over this lock.' },
];

/** Expected test result for a PostgreSQL advisory lock during a failover. Advisory locks are not replicated. */
export const noticesFailover: Prediction = {
  locks: ['postgres'],
  outcome: 'held',
  why: 'The holder notices that its connection is broken, before the replica takes over.',
};

export const waitsForAll: Prediction = {
  locks: ['waits-for-all'],
  outcome: 'held',
  why: 'No client acquires a lock that the lagging replica has not confirmed.',
};
