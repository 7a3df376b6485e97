import type { FailureTimer } from '../shared/backend.js';

export const failureTimer: FailureTimer = {
  topology: 'cluster',
  option: 'electionTimeout',
  defaultMs: 250,
  // The documentation of etcd recommends ten round trips.
  inZonesMs: (farthestMs) => 10 * farthestMs,
  productMs: 1000,
  words: 'etcd replaces an unresponsive leader after at least',
};
