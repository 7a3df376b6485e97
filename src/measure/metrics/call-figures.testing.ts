/** Builds the figures of a run with the calls of an app. `changes` replaces single fields. */
import type { CallFigures, CallsLoad, KeyFigures, LockFigures } from '../../contract/index.js';
import { latency } from '../../reports/benchmark/testing.js';

export function callsLoad(changes: Partial<CallsLoad> = {}): CallsLoad {
  return { calls: [], locks: [], hottestKeys: [], pool: null, servers: null, leftOut: [], ...changes };
}

export function call(name: string, changes: Partial<CallFigures> = {}): CallFigures {
  return {
    name,
    timeUs: latency(1000, 2000, 3000, 10),
    partsUs: { lockWait: null, poolWait: null, holding: null, database: null, rest: 0 },
    share: 1,
    requests: null,
    responseUs: null,
    throughputHz: null,
    series: null,
    errors: 0,
    firstError: null,
    unfinished: 0,
    refused: 0,
    ...changes,
  };
}

export function lockFigures(pattern: string, changes: Partial<LockFigures> = {}): LockFigures {
  const holdUs = latency(100, 200, 300);
  return {
    pattern,
    server: 'redis',
    holdUs,
    ttlMs: null,
    overruns: 0,
    longestOverrunUs: null,
    renewals: 0,
    ...changes,
  };
}

export function hotKey(mostHz: number | null, askedRatio: number, changes: Partial<KeyFigures> = {}): KeyFigures {
  return { key: 'order:1', server: 'redis', calls: null, askedRatio, waitRatio: 0, busyRatio: 0, mostHz, ...changes };
}
