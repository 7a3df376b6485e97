import { basename, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { NodeFailure, Plan } from '../../contract/index.js';
import { faultOf } from '../../verify/checks/testing.js';
import type { WorkerReport } from '../worker/protocol.js';
import { collect, type ServersAfterRun } from './collect.js';
import type { MeasuredRound } from './measure.js';
import { measuredRoundOf, type WrittenRequest, type WrittenRound } from './records.testing.js';
import type { RoundSpec } from './round-spec.js';
import { noServers } from './servers-in-use.js';
import { planOf } from './testing.js';

const plan = await planOf({ strategy: 'single', workers: '2', contenders: '2', keys: '2', duration: '4s' });
const [strategy] = plan.strategies;
const left: ServersAfterRun = { keysLeft: [], hasWaiters: false, unreachable: [], disturbances: [], doubts: [] };

const measure = (written: Partial<WrittenRound>, changes: Partial<Plan> = {}): Promise<MeasuredRound> =>
  measuredRoundOf({ ...plan, resource: 'none', ...changes }, { ms: 4000, requests: [], ...written });
const withSpec = (round: MeasuredRound, changes: Partial<RoundSpec>): MeasuredRound => ({
  ...round,
  spec: { ...round.spec, ...changes },
});
/** Each worker has two clients. */
const request = (contender: number, at: number, more: Partial<WrittenRequest> = {}): WrittenRequest => ({
  worker: Math.floor(contender / 2),
  contender,
  at,
  wait: 1,
  ...more,
});
const failure = (node: number, code: NodeFailure['code'], message?: string): NodeFailure => ({
  node,
  code,
  count: 1,
  ...(message && { message }),
});
const servers = { ...noServers, servers: [{ name: 'primary' }] } as unknown as RoundSpec['servers'];

it('adds up the workers, and keeps what the servers have shown', async () => {
  const waits = [{ contender: 1, key: 0, sinceNs: 2e9, untilNs: 2.001e9 }] as unknown as WorkerReport['waits'];
  const round = await measure({
    requests: [request(0, -100), request(0, 100, { wait: 3 }), request(3, 200), request(3, 3999, { wait: 4 })],
    reports: [
      { backlog: { pending: 2, peak: 9, dropped: 1 }, commands: 7, roundTrips: 4, waits, cpuNs: 1e6, queuedNs: 1e9 },
      { backlog: { pending: 3, peak: 6, dropped: 10 }, commands: 8, roundTrips: 9, cpuNs: 3e6 },
    ],
    measured: { disturbances: ['a pause'], standstillMs: 70 },
  });
  const after = { ...left, disturbances: ['a flush'], doubts: ['a stranger'], unreachable: ['primary'] };
  const collected = collect(withSpec(round, { servers }), after);
  expect(collected).toMatchObject({ folder: basename(round.spec.historyFolder!), kept: [], calls: [], machines: [] });
  expect(collected.round).toMatchObject({
    strategy: 'single',
    nodeNames: ['primary'],
    memory: null,
    measured: { grants: 3 },
    grantsInWindow: 2,
    startedInWindow: 3,
    handoffs: 1,
    grantsOf: [1, 0, 0, 1],
    waitUsOf: [3000, null, null, 2500],
    commands: 15,
    roundTrips: 13,
    backlog: { pending: 5, peak: 9, dropped: 11 },
    resources: { generatorUsPerCycle: 2000, runQueueWaitRatio: 0.25 },
    interrupted: false,
    history: {
      counters: { grants: 4 },
      cell: { doubleGrants: 0 },
      waits,
      windowNs: [1e9, 5e9],
      lost: [],
      disturbances: ['a pause', 'a flush'],
      doubts: ['a stranger'],
      unreachable: ['primary'],
      standstillMs: 70,
      longestLeaseMs: 2000,
      faults: [],
    },
  });
  expect(collected.round).not.toHaveProperty('cutShortJobs');
});

it('gives the checks the longest lease if it varies', async () => {
  const round = await measure({});
  const varying = withSpec(round, { plan: { ...round.spec.plan, longestLeaseMs: 6000 } });
  expect(collect(varying, left).history.longestLeaseMs).toBe(6000);
});

it('has no shared cell for processes, and no count of commands in a failover', async () => {
  const failover = { processes: [], newProcessMs: null, closeMs: 4000 };
  const reports = [1, 2].map((count) => ({ commands: count, roundTrips: count }));
  const { round } = collect(await measure({ reports, measured: { failover } }, { isolate: 'process' }), left);
  expect([round.history.cell, round.commands, round.roundTrips]).toEqual([null, null, null]);
});

it('leaves the clients of a killed worker out of the fairness', async () => {
  const requests = [request(1, 100), request(3, 200, { hold: 9, isKilled: true }), request(1, 909)];
  const { round } = collect(await measure({ requests }), left);
  expect(round).toMatchObject({ grantsOf: [0, 2], waitUsOf: [null, 1000], orphans: { count: 1, longestMs: 700 } });
});

it('leaves out the extra worker that connects after a failover', async () => {
  const round = await measure({ requests: [request(0, 100), request(2, 200)] });
  expect(collect(withSpec(round, { plan: { ...round.spec.plan, workers: 1 } }), left).round.grantsOf).toEqual([1, 0]);
});

it('counts a job beyond its lease as cut short only if the holder stops', async () => {
  const round = await measure({ requests: [request(0, 100, { hold: 2500 })] });
  const naive = withSpec(round, { plan: { ...round.spec.plan, holder: 'naive' } });
  expect([round, naive].map((one) => collect(one, left).round.cutShortJobs)).toEqual([1, undefined]);
});

it('measures how long a lock was free while a client waited, but not for calls', async () => {
  const round = await measure({ requests: [request(0, 99), request(3, 100, { wait: 3000 })] });
  const ofCalls = withSpec(round, { strategy: { ...strategy, calls: { redis: [], postgres: [] } } });
  expect(collect(round, left).round).toMatchObject({
    unheld: { key: 0, ms: 3000, leaseLongWaits: 1 },
    outages: [{ fromMs: 100, untilMs: 3100 }],
  });
  expect(collect(ofCalls, left).round.unheld).toBeNull();
});

it('does not let a paused holder explain why others wait', async () => {
  const sleep = { key: 0, contender: 0, fromMs: 200, untilMs: 1600 };
  const faults = [{ record: faultOf('pause-holder', [], 200, 1600), preparationStartMs: 200, sleep }];
  const requests = [request(0, 99, { hold: 1500 }), request(3, 150, { wait: 1400 })];
  const { round, history } = collect(await measure({ requests, measured: { faults } }), left);
  expect(round.outages).toEqual([{ round: 1, fromMs: 200, untilMs: 1550, hasEnded: true }]);
  expect([round.history.faults, history.faults]).toMatchObject([[{ effective: true }], [{ effective: true }]]);
});

it('compares the updates that the workers believe in with those in memory', async () => {
  const reports = [{ expectedUpdates: [1, 20] }, { expectedUpdates: [3, 40] }];
  const round = await measure({ reports }, { resource: 'memory' });
  new Int32Array(round.shared.resource).set([4, 59]);
  const { round: stored, history } = collect(round, left);
  const memory = { kind: 'memory', believed: [4, 60], found: [4, 59] };
  expect([stored.memory, history.resource]).toEqual([memory, memory]);
});

it('gives the counts of calls their requests', async () => {
  const calls = { running: 3 } as NonNullable<WorkerReport['calls']>;
  const round = await measure({ requests: [request(2, 100)], reports: [{}, { calls }] });
  expect(collect(round, left).calls).toEqual([{ running: 3, requests: round.measured.reports[1].requests }]);
});

it.each([
  [['a'], 2],
  [['a', 'b', 'c'], 3],
])('counts the servers that were silent to the lock, or else to the probes of %j', async (silentServers, count) => {
  const nodeFailures = [failure(0, 'TIMEOUT'), failure(0, 'DOWN'), failure(1, 'RESET'), failure(2, 'OOM')];
  const outage = { fromMs: 0, untilMs: 1, silentServers };
  const course = { startedAt: '', limits: [], outages: [outage, outage] };
  expect(collect(await measure({ reports: [{ nodeFailures }], course }), left).history.silentServers).toBe(count);
});

it("names the commands that the user's servers have refused, without their arguments", async () => {
  const nodeFailures = [
    failure(0, 'ERR', "ERR Unknown command 'EVAL', with args beginning with: 'a' 'b'"),
    failure(1, 'NOPERM'),
    failure(2, 'TIMEOUT'),
  ];
  const round = await measure({ reports: [{ nodeFailures }] }, { external: { redis: [] } });
  expect(collect(withSpec(round, { servers }), left).history.doubts).toEqual([
    "primary rejected a command of the lock: ERR Unknown command 'EVAL'",
    'a server rejected a command of the lock: NOPERM',
  ]);
});

describe('if the folder of the records is gone', () => {
  async function collected(written: Partial<WrittenRound>) {
    const round = await measure(written);
    const folder = join(round.spec.historyFolder!, 'run');
    return { ...collect(withSpec(round, { historyFolder: join(folder, 'history', '1') }), left), folder };
  }

  it('the run says so', async () => {
    const { history, folder } = await collected({ measured: { lost: ['worker 1 died'] } });
    expect(history.lost).toEqual([
      'worker 1 died',
      `the folder ${folder} was renamed, moved or deleted during the run. Repeat the run, and do not change the folder before it ends`,
    ]);
  });

  it('the records that a worker has kept in memory are read', async () => {
    const chunk = new Uint8Array(3);
    const { history, kept } = await collected({ reports: [{}, { kept: [chunk] }] });
    expect(history.lost).toEqual(['the part of the records that worker 1 kept in memory is incomplete']);
    expect(kept).toEqual([chunk]);
  });
});
