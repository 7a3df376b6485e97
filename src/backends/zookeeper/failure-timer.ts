import type { FailureTimer } from '../shared/backend.js';

export const failureTimer: FailureTimer = {
  topology: 'cluster',
  option: 'electionTimeout',
  defaultMs: 1000,
  inZonesMs: (farthestMs) => 10 * farthestMs,
  productMs: 10_000,
  words: 'ZooKeeper detects a crashed leader immediately, and an unresponsive one after',
};
