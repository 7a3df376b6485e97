import { expect, it } from 'vitest';
import type { FaultRecord, RunResult } from '../../contract/index.js';
import { longestOutage } from '../../measure/metrics/outage.js';
import html from '../html.js';
import { timelineChart } from '../html/over-time.js';
import table from '../table.js';
import { answerOf, fault, rendered, result, run, series } from './testing.js';

const lost = (longestGap: FaultRecord['longestGap'], more: Partial<FaultRecord> = {}): FaultRecord =>
  fault({
    name: 'kill',
    servers: ['primary'],
    clients: [],
    startedMs: 1000,
    healedMs: 99_000,
    gapBeforeMs: 40,
    longestGap,
    ...more,
  });
const text = (runs: readonly RunResult[]): string => rendered(table, result(runs), 200).replace(/\s+/g, ' ');
const inZones = (name: string, gap: FaultRecord['longestGap'], more: Partial<RunResult> = {}): RunResult =>
  run(name, {
    zones: { roundTripsMs: [2, 35], servers: [['primary'], ['<replica>']], raisedMs: { waitTimeout: 140 } },
    faults: [lost(gap, { zone: 1 })],
    series: series([5, 5, 0, 0, 3, 3]),
    ...more,
  });

it.each([
  ['a gap that begins with the fault', { ms: 400, untilMs: 1400 }, true],
  ['a retry delay long after it', { ms: 600, untilMs: 7000 }, false],
  ['a gap like those before it', { ms: 70, untilMs: 1070 }, false],
  ['a gap without an end', { ms: 9000, untilMs: null }, true],
])('%s: %j is an outage: %s', (_, gap, isOutage) =>
  expect(longestOutage(inZones('single', gap)) !== null).toBe(isOutage),
);

it('tells the outages first, names their timer, and does not clear a failover', () => {
  const sentinel = { topology: { kind: 'sentinel', nodes: 1, replicas: 2 }, timerMs: 1400 } as const;
  const runs = [
    inZones('single', { ms: 9000, untilMs: null }),
    inZones('sentinel', { ms: 2500, untilMs: 3500 }, sentinel),
    inZones('redlock', { ms: 60, untilMs: 1060 }),
  ];
  expect(answerOf(result(runs))[0]).toBe(
    'single did not recover: no client acquired the lock in the last 9.00s of the run.',
  );
  for (const part of [
    'as down after 1400ms here',
    'default is 30s',
    'can leave two holders',
    '0 of 31,204',
    'waitTimeout=140ms',
  ])
    expect(text(runs).replaceAll('1.4s', '1400ms')).toContain(part);
  expect(rendered(html, result(runs))).toMatch(/Around the loss of zone 1[^]*zone 1: lost[^]*&lt;replica&gt;/);
});

it('an outage without an end is not as long as --wait, and a design without failover says so', () => {
  const unheld = { key: 3, ms: 5000, gaps: 1, shortestMs: 5000, longestMs: 5000, waiting: 1, leaseLongWaits: 1 };
  const faults = [lost({ ms: 10_000, untilMs: null }, { medianUs: { before: 300, during: 5e6, after: null } })];
  const printed = text([run('failover', { unheld, faults, topology: { kind: 'replicated', nodes: 1, replicas: 2 } })]);
  expect(printed).toContain('no recovery');
  expect(printed).toContain('The median wait was 300us before it and 5.00s during it');
  expect(printed).toContain('nothing in this design promotes a replica');
});

it.each([
  [3, true],
  [2, false],
])('%i lost servers of 5 explain that Redlock does not recover: %s', (length, isReason) => {
  const servers = Array.from({ length }, (_, at) => `master ${at + 1}`);
  const faults = [lost({ ms: 9000, untilMs: null }, { servers })];
  const redlock = run('redlock', { faults, topology: { kind: 'quorum', nodes: 5, replicas: 0 } });
  expect(text([redlock]).includes('the rest had no quorum')).toBe(isReason);
});

it('names the node timeout of a Redis Cluster', () => {
  const topology = { kind: 'redis-cluster', nodes: 3, replicas: 3 } as const;
  const own = run('own', { topology, timerMs: 500, faults: [lost({ ms: 2500, untilMs: 3500 })] });
  expect(text([own])).toContain('own 500ms (default 15s)');
});

it('says that --latency leaves the servers next to each other', () => {
  const etcd = run('etcd', { latencyMs: [2, 35], topology: { kind: 'cluster', nodes: 3, replicas: 0 } });
  expect(text([etcd, run('single', { latencyMs: [2, 35] })])).toContain('--latency does not delay the traffic');
});

it('draws no latency where no request succeeded, and none above the maximum', () => {
  const planned = {
    asked: 9,
    succeeded: 9,
    gaveUp: 0,
    failed: 0,
    open: 0,
    minUs: 100,
    meanUs: 200,
    maxUs: 900,
    backlog: 0,
  };
  const points = series([9, 0, 9]).map((point, at) => ({
    ...point,
    p50Us: 200,
    p90Us: 5e6,
    p99Us: null,
    planned: at === 1 ? { ...planned, succeeded: 0, failed: 9, maxUs: 5e6 } : planned,
  }));
  const chart = timelineChart(
    { label: 'x', windowMs: points[2].tMs, series: points, faults: [], capacityHz: 95 },
    'red',
    'wide',
  ).text;
  // The axis ends at 1 ms, and each line has two parts.
  expect(chart).not.toMatch(/>(10|100)ms</);
  expect(chart).toMatch(/class="thin" stroke="red" d="M[^M"]+M[^M"]+"/);
  expect(chart).toContain('capacity: 95/s');
});
