import type { FailureTimer } from '../shared/backend.js';

export const failureTimer: FailureTimer = {
  topology: 'sentinel',
  option: 'downAfter',
  defaultMs: 500,
  // A sentinel can need a second to connect to a new primary. With a shorter timer, it starts another failover.
  inZonesMs: (farthestMs) => 1200 + 5 * farthestMs,
  productMs: 30_000,
  words: 'Sentinel gives up on a primary after',
};
