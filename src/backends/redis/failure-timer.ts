import type { FailureTimer } from '../shared/backend.js';

/** Only `--fault failover` uses this timer. It models a hosted service, whose one address moves to the new primary. */
export const hostedTimer: FailureTimer = {
  topology: 'replicated',
  option: 'downAfter',
  defaultMs: 3000,
  productMs: null,
  words: 'the managed endpoint moves to a replica after',
};

/** The setting `cluster-node-timeout`. The election of a replica adds 0.5 to 1 s. */
export const clusterTimer: FailureTimer = {
  topology: 'redis-cluster',
  option: 'downAfter',
  // A shorter timeout could also replace servers that are only busy.
  defaultMs: 500,
  productMs: 15_000,
  words: 'Redis Cluster marks a primary as failed after a node timeout of',
};

export const sentinelTimer: FailureTimer = {
  topology: 'sentinel',
  option: 'downAfter',
  defaultMs: 500,
  // A sentinel can need a second to connect to a new primary. With a shorter timer, it starts another failover.
  inZonesMs: (farthestMs) => 1200 + 5 * farthestMs,
  productMs: 30_000,
  words: 'Sentinel marks a primary as down after',
};
