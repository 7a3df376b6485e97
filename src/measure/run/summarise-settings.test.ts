import { resolve } from 'node:path';
import { expect, it } from 'vitest';
import type { FaultPlan, Topology } from '../../contract/index.js';
import { series } from '../../reports/benchmark/testing.js';
import type { LoggedTally } from '../../apps/load/figures.js';
import { histogramOf, summaryOf, usualPlan, type RoundChanges, type Setting } from './evaluated.testing.js';
import { logOf } from './outages/slots.testing.js';
import openAppSteps from '../../apps/parts/run.js';
import { silent } from '../../base/observer.js';

const withReplicas = (kind: Topology['kind'], more: Partial<Topology> = {}) => ({
  topology: { kind, nodes: 1, replicas: 2, ...more },
});
const faults = (...names: string[]) => ({ faults: names.map((name) => ({ name }) as FaultPlan) });

it('repeats the settings of the plan', () => {
  const holdSpread = [[1, 9]] as const;
  const summary = summaryOf([{}], { plan: { workers: 3, contenders: 5, holdSpread } });
  expect(summary).toMatchObject({ workers: 3, contenders: 15, holdSpread, nodes: 1 });
});

it("stores the values of the lock's variables", () => {
  const envValues = { RETRY_MS: '20' };
  expect(summaryOf([{}], { strategy: { file: resolve('ours.mjs'), envValues } }).envValues).toEqual(envValues);
});

it('counts no servers for a lock without any', () => {
  expect(summaryOf([{}], { strategy: { topology: { kind: 'none', nodes: 1, replicas: 0 } } }).nodes).toBe(0);
});

it.each<[NonNullable<Setting['strategy']>, string, string[]]>([
  [{ file: resolve('locks/ours.mjs'), env: ['REDIS_URL'] }, './locks/ours.mjs', ['REDIS_URL']],
  [{ file: resolve('../ours.mjs') }, '../ours.mjs', []],
  [{ file: resolve('copy.mjs'), revision: { name: 'main', commit: 'abc', file: 'ours.mjs' } }, 'ours.mjs', []],
])('stores the file of a lock as the user would type it, case %#', (strategy, file, env) => {
  expect(summaryOf([{}], { strategy })).toMatchObject({ file, env });
});

it.each<[string, Setting, number | undefined]>([
  ['replicas that no fault promotes', { strategy: withReplicas('replicated'), plan: faults('cut') }, undefined],
  ['replicas in a failover', { strategy: withReplicas('replicated'), plan: faults('cut', 'failover') }, 3000],
  ['sentinels in a fault', { strategy: withReplicas('sentinel'), plan: faults('cut') }, 500],
  ['a chosen timer', { strategy: withReplicas('sentinel', { timerMs: 700 }), plan: faults('cut') }, 700],
  ["the user's sentinels", { strategy: withReplicas('sentinel'), plan: { external: { redis: [] } } }, undefined],
])('stores the timer of a failover with %s', (_, setting, timerMs) => {
  expect(summaryOf([{}], setting).timerMs).toBe(timerMs);
});

it('stores the servers of each zone, and the time for a free lock after the fault', () => {
  const afterFault = { freeLockUs: 900, leader: 'replica 1' };
  const strategy = { ...withReplicas('sentinel'), raisedMs: { timeout: 800 } };
  const setting = { strategy, plan: { zonesMs: [1, 9] } };
  const zones = {
    roundTripsMs: [1, 9],
    servers: [
      ['primary', 'replica 2', 'sentinel 1', 'sentinel 3'],
      ['replica 1', 'sentinel 2'],
    ],
    raisedMs: { timeout: 800 },
  };
  expect(summaryOf([{ afterFault }], setting)).toMatchObject({ timerMs: 30_000, zones: { ...zones, afterFault } });
  expect(summaryOf([], setting).zones).toStrictEqual(zones);
});

it('adds up the calls of all rounds, and draws those of the shown round', () => {
  const roundOf = (succeeded: number): RoundChanges => {
    const counts = { share: 1, timeNs: histogramOf([5]), partsMs: [], errors: 0, firstError: null };
    const tally = {
      calls: new Map([['pay', counts]]),
      requests: [{ ...logOf({ 1: { succeeded } }), call: 'pay', responseNs: histogramOf([]) }],
      clients: new Set(['redis']),
      locks: new Map(),
      statements: { counts: new Map(), totalMs: 0 },
      keys: new Map(),
      pools: new Map(),
      keptAway: new Set(),
      unfit: [],
    } as unknown as LoggedTally;
    return { series: series([0, 0, 0, 0]), evaluated: { calls: { tallies: [tally], whyUnlearned: 'it threw' } } };
  };
  const apps = openAppSteps(usualPlan, silent, new AbortController().signal);
  const { calls, leftOut } = summaryOf([roundOf(30), roundOf(50)], { apps }).calls!;
  expect(calls).toMatchObject([{ name: 'pay', throughputHz: 20, requests: { asked: 80 } }]);
  expect(calls[0].series?.map(({ grants }) => grants)).toEqual([0, 0, 0, 30]);
  expect(leftOut[0]).toMatch(/: it threw$/);
});
