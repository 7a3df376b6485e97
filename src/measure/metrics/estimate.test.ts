import { describe, expect, it } from 'vitest';
import type { RunResult } from '../../contract/index.js';
import { latency, run } from '../../reports/benchmark/testing.js';
import { estimateUs, freeLockUsOf } from './estimate.js';

type FreeKey = NonNullable<RunResult['freeKey']>;

const earlierFreeKey = { isLocal: true, acquireRoundTrips: 5, acquireUs: latency(400, 800, 900) } as FreeKey;
const freeKey = { ...earlierFreeKey, acquireWaits: 2 };
const replicated = { kind: 'replicated', nodes: 1, replicas: 1 } as const;
const estimate = (changes: Partial<RunResult>) => estimateUs(run('a', { freeKey, freeLockUs: 150, ...changes }));

describe('the estimated time for a free lock across a network', () => {
  it.each<[string, Partial<RunResult>]>([
    ['one server', {}],
    ['independent servers', { topology: { kind: 'quorum', nodes: 5, replicas: 0 } }],
    ['a cluster of one server', { topology: { kind: 'cluster', nodes: 1, replicas: 0 } }],
    ['a primary that waits for no replica', { topology: replicated, options: { waitReplicas: 0 } }],
  ])('adds 1 ms for each round trip to %s', (_, changes) => expect(estimate(changes)).toBe(2150));

  it('uses the writes and the time at full load for a result of an earlier version', () => {
    expect(estimateUs(run('a', { freeKey: earlierFreeKey }))).toBe(5400);
  });

  it.each<[string, Partial<RunResult>]>([
    ['no measurement on free keys', { freeKey: null }],
    ['no measured time', { freeLockUs: null }],
    ['no counted round trip', { freeKey: { ...freeKey, acquireWaits: 0 } }],
    ['servers on another machine', { freeKey: { ...freeKey, isLocal: false } }],
    ['--latency', { latencyMs: [5] }],
    ['--zones', { zones: {} as NonNullable<RunResult['zones']> }],
    ['a cluster', { topology: { kind: 'cluster', nodes: 2, replicas: 0 } }],
    ['a primary that waits for a replica', { topology: replicated, options: { waitReplicas: 1 } }],
    ['a lock that may wait for a replica', { topology: replicated }],
  ])('is missing with %s', (_, changes) => expect(estimate(changes)).toBeNull());
});

it('an earlier result without free keys has no time for a free lock', () => {
  expect(freeLockUsOf(run('a'))).toBeNull();
});
