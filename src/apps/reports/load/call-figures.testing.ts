import type { CallFigures, CallParts, CallsLoad, KeyFigures, LockFigures, RunResult } from '../../../contract/index.js';
import { latency, run, type RunChanges } from '../../../reports/benchmark/testing.js';

/** Creates 1,000 calls that hold their lock for 10 ms. */
export function call(name: string, parts: Partial<CallParts> = {}, more: Partial<CallFigures> = {}): CallFigures {
  const partsUs = { lockWait: 0, poolWait: 0, holding: 10_000, database: null, rest: 0, ...parts };
  return {
    name,
    timeUs: latency(11_000, 47_000, 90_000, 1000),
    partsUs,
    share: 1,
    requests: null,
    responseUs: null,
    throughputHz: null,
    series: null,
    errors: 0,
    firstError: null,
    unfinished: 0,
    refused: 0,
    ...more,
  };
}
export const lock: LockFigures = {
  pattern: 'order:*',
  server: 'redis',
  holdUs: latency(10_000, 24_000, 61_000, 1000),
  ttlMs: 5000,
  overruns: 0,
  longestOverrunUs: null,
  renewals: 13,
};
export const advisory: LockFigures = { ...lock, pattern: 'advisory *', server: 'postgres', ttlMs: null };
export const key: KeyFigures = {
  key: 'order:7',
  server: 'redis',
  calls: null,
  askedRatio: 0.4,
  waitRatio: 0.8,
  busyRatio: 0.9,
  mostHz: 100,
};

/** Creates a load test of the app `shop` without a problem. */
export function shop(more: Partial<CallsLoad> = {}, changes: RunChanges = {}): RunResult {
  const calls = {
    calls: [call('pay')],
    locks: [lock],
    hottestKeys: [],
    pool: { library: 'pg', size: 2 },
    servers: null,
    leftOut: [],
    ...more,
  };
  return run('shop', {
    calls,
    verdicts: [],
    attempts: 3000,
    grants: 3000,
    cancelled: 0,
    throughputHz: 300,
    ...changes,
  });
}
