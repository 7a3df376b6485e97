import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import type { ServerHosts } from '../../backends/open-servers.js';
import { silent, type Tick } from '../../base/observer.js';
import type { Measurement, RunResult } from '../../contract/index.js';
import { openCatalogue } from '../../plan/catalogue.js';
import { resolvePlan } from '../../plan/resolve.js';
import { round, run } from '../../reports/benchmark/testing.js';
import { loadSpec } from '../worker/worker-context.js';
import { allocateShared } from '../record/shared.js';
import { comparisonsOf } from './ranking.js';
import { noServers, placeLocks, provisionAll } from './servers-in-use.js';
import { measureTogether, sharedObservers } from './together.js';
import type { WorkerSet } from './worker-set.js';

const plan = resolvePlan({ strategy: 'single,setnx' }, await openCatalogue(), 1);
const serversAt = (port: number) => ({ ...noServers, endpoints: [{ host: '127.0.0.1', port, tls: false }] });

it.each([
  [true, [1, 2]],
  [false, [1, 1]],
])('locks get separate servers: %s', async (areSeparate, ports) => {
  let started = 0;
  const host = { provision: async () => serversAt(++started) };
  const hosts = { hostFor: async () => host, isExternal: () => false } as unknown as ServerHosts;
  const { byStrategy } = await provisionAll(hosts, plan.strategies, [], undefined, areSeparate);
  expect(byStrategy.map(({ endpoints }) => endpoints[0].port)).toEqual(ports);
});

it('links an application to its second server too, which --latency then delays', async () => {
  const second = { backend: 'postgres', servers: serversAt(2) } as const;
  const inUse = { byStrategy: [serversAt(1)], all: [], peerProxies: [null], second, stop: async () => {} };
  const [{ serverLinks }] = await placeLocks(plan, plan.strategies.slice(0, 1), inUse);
  expect(serverLinks.endpointsOf(0).map(({ port }) => port)).toEqual([1, 2]);
});

it('gives every lock the same arrivals', () => {
  const shared = allocateShared(plan);
  const first = (at: number, index: number): number => {
    const task = { plan, shared, strategy: plan.strategies[at], measurement: 'chosen', round: 1, index };
    return loadSpec(task as never, 0, 'arrivals').random();
  };
  expect(first(1, 0)).toBe(first(0, 0));
  expect(first(0, 1)).not.toBe(first(0, 0));
});

it('shows the totals of all locks in one line of progress', () => {
  const ticks: Tick[] = [];
  const [first, second] = sharedObservers({ ...silent, tick: (tick) => ticks.push(tick) }, 2);
  const tick = { label: 'a', elapsedMs: 1, totalMs: 2, grants: 3, rateHz: 4, p99Us: 5, violations: 0 };
  second.tick({ ...tick, violations: 1 });
  first.tick(tick);
  expect(ticks).toEqual([{ ...tick, label: 'all 2 locks', grants: 6, rateHz: 8, p99Us: null, violations: 1 }]);
});

it('throws the error of the first round that fails, after the other rounds have ended', async () => {
  const ended: string[] = [];
  const beginTurn = async (label: string): Promise<never> => {
    if (label === 'single') await setImmediate();
    ended.push(label);
    throw new Error(`${label} failed`);
  };
  const servers = { connections: { beginTurn } };
  const set = {
    plan,
    repeat: 1,
    index: 0,
    phases: plan.measurements,
    locks: plan.strategies.map((strategy) => ({ strategy, keyPrefix: '', servers })),
    workers: [[], []],
    watch: { isNeeded: false },
    store: { historyFolder: () => null },
    clock: { observe: () => silent, finished() {}, timeOf: () => [0, 0] },
    signal: new AbortController().signal,
  } as unknown as WorkerSet;
  await expect(measureTogether(set, plan.measurements[0]).next()).rejects.toThrow('setnx failed');
  expect(ended).toEqual(['setnx', 'single']);
});

it('takes the interval of one long round from its blocks', () => {
  const lock = (name: string, ratesHz: readonly number[]): RunResult => {
    const blocks = ratesHz.map((throughputHz) => ({ throughputHz, requests: 1, failed: 0, waitUs: null }));
    return run(name, { repeats: [{ ...round(1, ratesHz[0]), blocks }] });
  };
  const hot: Measurement = { name: 'hot', windows: 1, generations: 1, windowMs: 1, queueWarmupMs: 1, settings: {} };
  const [{ fastest, ratio }] = comparisonsOf([lock('a', [5, 5, 5, 5]), lock('b', [10, 11, 9, 10])], [hot]);
  expect([fastest, ratio!.low > 1.5, ratio!.high < 2.5]).toEqual(['b', true, true]);
});
