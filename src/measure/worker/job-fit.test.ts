import { expect, it } from 'vitest';
import type { FaultPlan } from '../../contract/index.js';
import { parseHold } from '../../rules/hold.js';
import { fitOf, renewedMsOf, type JobFit } from './job-fit.js';

const plan = { holdMs: 5000, ttlMs: 1000, lateEvery: null, faults: [] };
const faults = [{ name: 'pause-holder' } as FaultPlan];
const spread = parseHold('p50=10ms,p99=1500ms') as object;

it.each<[string, number, number, number, object, JobFit]>([
  ['as long as its lease', 990, 990, 0, {}, 'fits'],
  ['without any length', 0, -5, 0, {}, 'fits'],
  ['whose lock never expires', 5000, Infinity, 0, {}, 'fits'],
  ['as long as the TTL', 1000, 990, 0, {}, 'too long'],
  ['as long as the TTL, under a fault', 1000, 990, 0, { faults }, 'too long'],
  ['between its lease and the TTL', 999, 990, 0, {}, 'depends on the lock'],
  ['between its lease and the TTL, under a fault', 999, 990, 0, { faults }, 'fits'],
  ['within its renewals', 3999, 990, 3000, {}, 'depends on the lock'],
  ['beyond its renewals', 4000, 990, 3000, {}, 'too long'],
  ['of the late-release phase', 1000, 990, 0, { lateEvery: 4 }, 'fits'],
  ['at the highest percentile', 1500, 990, 0, spread, 'too long'],
  ['of an extrapolated length', 1501, 990, 0, spread, 'fits'],
])('a job %s', (_, jobMs, leaseMs, renewedMs, more, fit) => {
  expect(fitOf(jobMs, leaseMs, renewedMs, { ...plan, ...more })).toBe(fit);
});

it.each([
  [null, {}, 0],
  [300, {}, 1200],
  [1000, {}, 0],
  [null, { lease: 'renewed' }, Infinity],
] as const)('four renewals every %s ms of a lock with %j add %d ms', (extendEveryMs, claims, ms) => {
  expect(renewedMsOf({ ttlMs: 1000, extendEveryMs }, claims, 4)).toBe(ms);
});
