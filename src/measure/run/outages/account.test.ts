import { describe, expect, it } from 'vitest';
import type { Outage, SeriesPoint, TestedLock } from '../../../contract/index.js';
import { faultOf, historyOf, type Step } from '../../../verify/checks/testing.js';
import { run, series } from '../../../reports/benchmark/testing.js';
import type { FailedSpan } from '../../record/failure-log.js';
import { emptyHistogram, exactSumNs, recordManyNs } from '../../record/histogram.js';
import { mergeHistograms, type Histograms, type Round } from '../../record/round.js';
import type { FailoverRecords } from '../failover/recovery-verdict.js';
import type { MeasuredRound } from '../measure.js';
import { evaluatedRound } from '../evaluated.testing.js';
import { waitsOf } from '../waits.js';
import { accountOf, withOutages } from './account.js';
import { GrantGaps } from './grant-gaps.js';
import { logOf } from './slots.testing.js';

const kill = faultOf('kill', ['primary'], 1000, 3000);
const outage = (fromMs: number, untilMs: number, hasEnded = true) => ({ round: 2, fromMs, untilMs, hasEnded });
const wait = (fromMs: number, enter: number): Step => ({
  contender: 0,
  enter,
  leave: enter,
  validUntil: enter + 5000,
  acquireMs: enter - fromMs,
});

function histogramOf(...parts: (readonly [count: number, ms: number])[]): Float64Array {
  const histogram = emptyHistogram();
  for (const [count, ms] of parts) recordManyNs(histogram, ms * 1e6, count);
  return histogram;
}

/** Six clients in a closed loop send 100 requests in the first second. Then the server is down for 2 s. */
const defaults = {
  steps: [wait(1000, 3000)],
  warmupWaitsMs: [1],
  workerSteps: [] as Step[][],
  faults: [{ record: kill, preparationStartMs: 1000 }],
  faultOptions: [{}],
  failures: [] as FailedSpan[],
  strategy: {} as Partial<TestedLock>,
  round: {} as Partial<Round>,
  failover: undefined as FailoverRecords | undefined,
  service: emptyHistogram(),
  acquire: emptyHistogram(),
  isOpen: false,
};

function gapsOf({ windowNs, rows }: ReturnType<typeof historyOf>): GrantGaps {
  const gaps = new GrantGaps(windowNs);
  for (const block of rows.blocks()) gaps.rows(block);
  return gaps;
}

function account(changes: Partial<typeof defaults> = {}) {
  const given = { ...defaults, ...changes };
  const warmup = given.warmupWaitsMs.map((ms) => wait(-1 - ms, -1));
  const history = historyOf([...warmup, ...given.steps], { faults: given.faults.map(({ record }) => record) });
  const gaps = gapsOf(history);

  const faults = given.faultOptions.map((options) => ({ options }));
  const plan = { faults, workers: 2, contenders: 3, durationMs: 10_000, ttlMs: 2000 };
  const spec = { plan, strategy: { ...run('single'), ...given.strategy }, shape: { open: given.isOpen } };
  const reports = [
    { requests: [logOf({ 0: { succeeded: 30 } })], failures: [], lostToOthers: [] },
    { requests: [logOf({ 3: { succeeded: 70 } })], failures: given.failures, lostToOthers: [] },
  ];
  const measured = { reports, faults: given.faults, failover: given.failover };
  const before = { round: 2, history, grantsInWindow: 100, series: series([30, 70]), ...given.round } as Round;
  const histograms = { service: given.service, acquire: given.acquire, wait: histogramOf([100, 1]) } as Histograms;
  const workerGaps = given.workerSteps.map((steps) => gapsOf(historyOf(steps)));
  const round = withOutages(before, { spec, measured } as unknown as MeasuredRound, gaps, histograms, workerGaps);
  return { ...round, totalWaitMs: Math.round(exactSumNs(histograms.wait) / 1e6) };
}

describe('the outages of a round', () => {
  it('come from the waits and from the failures of all workers', () => {
    const steps = [wait(1000, 3000), wait(9000, 9000)];
    const round = account({ steps, failures: [{ key: 0, fromMs: 5000, untilMs: 8000 }] });
    expect(round.outages).toEqual([outage(1000, 3000), outage(5000, 8000)]);
    expect(round).toMatchObject({ round: 2, grantsInWindow: 100, history: { counters: { grants: 3 } } });
    expect(round).not.toHaveProperty('course');
  });

  it('do not depend on how long every request waited behind long jobs', () => {
    const steps = [wait(1000, 3000)];
    expect(account({ steps, warmupWaitsMs: [] }).outages).toEqual([]);
    expect(account({ steps, warmupWaitsMs: [], acquire: histogramOf([5, 1]) }).outages).toEqual([outage(1000, 3000)]);
    // A lock with a queue has no last attempt, but its first request did not have to wait.
    const warmupWaitsMs = [1, ...Array<number>(2000).fill(3000)];
    expect(account({ steps, warmupWaitsMs, isOpen: true }).outages).toEqual([outage(1000, 3000)]);
  });

  it('do not depend on which worker found the lock free', () => {
    const workerSteps = [[wait(1000, 3000)], [wait(-2, -1)]];
    expect(account({ workerSteps, isOpen: true }).outages).toEqual([outage(1000, 3000)]);
  });

  it('do not depend on how long the failed requests waited', () => {
    const failures = [{ key: 0, fromMs: 1000, untilMs: 6000 }];
    const round = account({ steps: [], warmupWaitsMs: [], failures, service: histogramOf([8, 5000]) });
    expect(round.outages).toEqual([outage(1000, 60_000, false)]);
  });

  it('are stored up to a limit, but all of them get their unsent requests', () => {
    const steps = Array.from({ length: 55 }, (_, at) => wait(1000 + 300 * at, 1300 + 300 * at));
    const course = { startedAt: '', limits: [], outages: [{ fromMs: 0, untilMs: 20_000, silentServers: ['primary'] }] };
    const round = account({ steps, round: { course } });
    expect(round.outages).toHaveLength(50);
    expect(round.course?.outages).toHaveLength(50);
    expect(round.unsent?.count).toBe(55 * (30 - 6));
  });

  it('replace the estimates of the live line, and can be short only if a server was silent', () => {
    const courseWith = (...outages: Outage[]) => ({ startedAt: 'noon', limits: [], outages });
    const course = courseWith(
      { fromMs: 5100, untilMs: 5300, silentServers: ['primary'] },
      { fromMs: 8100, untilMs: 8300, silentServers: [] },
    );
    const round = account({ steps: [wait(5000, 5400), wait(8000, 8400)], round: { course } });
    expect(round.course).toEqual(courseWith({ fromMs: 5000, untilMs: 5400, silentServers: ['primary'] }));
  });

  it.each<[string, Partial<typeof defaults>, number]>([
    ['twice the fastest request for a lock', {}, 400],
    ['twice the median of calls', { strategy: { calls: { redis: [], postgres: [] } } }, 1000],
  ])('must exceed %s', (_, changes, leastMs) => {
    const warmupWaitsMs = [200, 300, 500, 500, 700, 700];
    const outagesAfter = (ms: number) => account({ ...changes, warmupWaitsMs, steps: [wait(1000, 1000 + ms)] }).outages;
    expect(outagesAfter(leastMs - 1)).toHaveLength(0);
    expect(outagesAfter(leastMs + 1)).toHaveLength(1);
  });

  it.each([
    [['planned'], []],
    [['command'], []],
    [['crash'], [outage(1000, 3000)]],
    [['planned', 'crash'], [outage(1000, 3000)]],
  ])('include a wait behind a holder, unless all failovers are planned: %j', (kinds, expected) => {
    const steps = [{ ...wait(900, 900), leave: 4000 }, wait(950, 4000)];
    expect(account({ steps, faultOptions: kinds.map((how) => ({ how })) }).outages).toEqual(expected);
  });

  it.each([
    [14_999, 'not decided', 1],
    [15_000, 'no recovery', 1],
    [6999, 'not decided', 0],
    [7000, 'no recovery', 0],
  ])(
    'include that of one stuck process, in a failover run of %s ms: %s, with %s replicas',
    (closeMs, recovery, replicas) => {
      const stuck = { fromMs: 2000, untilMs: closeMs };
      const gaps = [{ ...stuck, isLast: true, demands: [{ ...stuck, heldUntilMs: -Infinity, hasFailed: true }] }];
      const steps = [1000, 3000].map((atMs) => ({ atMs, what: '', server: null }));
      const round = account({
        faults: [{ record: { ...kill, name: 'failover', steps }, preparationStartMs: 1000 }],
        strategy: { failover: { lock: 'mine', how: 'crash' }, topology: { kind: 'single', nodes: 1, replicas } },
        failover: { closeMs, newProcessMs: null, processes: [{ gaps, lastError: null, unansweredMs: 0 }] },
      });
      expect(round.outages).toEqual([outage(1000, closeMs, false)]);
      expect(round.failover).toMatchObject({ lock: 'mine', how: 'crash', recovery });
    },
  );

  it('give no verdict on a failover without its records', () => {
    expect(account({ strategy: { failover: { lock: 'mine', how: 'crash' } } })).not.toHaveProperty('failover');
  });
});

describe('the unsent requests of a round', () => {
  const notStarted = { record: { ...kill, startedMs: null, healedMs: null }, preparationStartMs: 250 };

  it('count in the waits, in the chart and in the figures of the fault', () => {
    const round = account();
    expect(round.unsent).toEqual({ count: 200 - 6, failed: 0, open: 0, surplus: 0 });
    // The 194 added requests wait from 0 to 2 s. The last point has 70 quick requests too.
    expect((round.totalWaitMs - 100) / 194).toBeCloseTo(1000, -1);
    expect(round.series[1].p50Us).toBeCloseTo(((132 - 70) / 194) * 2e6, -5);
    expect(round.history.faults[0].failedShare).toEqual({ before: 0, during: 0, after: null });
  });

  it('follow the pace before the preparation of the first fault that began', () => {
    const faults = [notStarted, ...defaults.faults, { record: kill, preparationStartMs: 500 }];
    expect(account({ faults }).unsent?.count).toBe(4 * 30 - 6);
  });

  it('follow the pace of the warm-up if the fault is prepared at once', () => {
    const steps = [wait(-10, -10), wait(-5, -5), wait(1000, 3000)];
    const faults = [{ record: kill, preparationStartMs: 0 }];
    expect(account({ steps, warmupWaitsMs: [], faults }).unsent?.count).toBe(400 - 6);
  });

  it.each<[string, Partial<typeof defaults>]>([
    ['in an open loop', { isOpen: true }],
    ['if no fault began', { faults: [notStarted] }],
  ])('are not added %s', (_, changes) => {
    const round = account(changes);
    expect(round).not.toHaveProperty('unsent');
    expect(round).toMatchObject({ outages: [outage(1000, 3000)], totalWaitMs: 100, series: series([30, 70]) });
  });
});

describe('all rounds together', () => {
  const waits = histogramOf([1000, 1]);
  const nothing = { count: 0, failed: 0, open: 0, surplus: 0 };
  const histograms = { ...mergeHistograms([]), wait: waits };
  const combine = (...changes: Partial<Round>[]) => {
    const rounds = changes.map((one) => ({ ...evaluatedRound().round, ...one }));
    return {
      ...accountOf(rounds),
      ...waitsOf({ waitMs: 5000, durationMs: 3000, operations: null }, rounds, histograms),
    };
  };
  const withOpen = (open: number) => ({ asked: open, succeeded: 0, gaveUp: 0, failed: 0, open });
  const backlogs = (...all: number[]) => all.map((backlog) => ({ planned: { backlog } }) as SeriesPoint);
  const unrecovered = [outage(0, 500), outage(1000, 3000, false)];

  it('have all outages and all unsent requests, which are no measured waits', () => {
    const first = { outages: [outage(0, 500)], unsent: { count: 10, failed: 3, open: 2, surplus: 1 } };
    const second = { outages: [outage(700, 990)], unsent: { count: 200, failed: 40, open: 50, surplus: 60 } };
    expect(combine(first, {}, second)).toMatchObject({
      outages: [outage(0, 500), outage(700, 990)],
      unsent: { count: 210, failed: 43, open: 52, surplus: 61 },
      waitUs: { count: 790, mean: 1000 },
    });
  });

  it('mention unsent requests only if some were added or left out', () => {
    expect(combine({})).not.toHaveProperty('unsent');
    for (const unsent of [
      { ...nothing, count: 1 },
      { ...nothing, surplus: 1 },
    ])
      expect(combine({ unsent }).unsent).toEqual(unsent);
  });

  it.each<[string, (count: number) => Partial<Round>[]]>([
    ['open requests of all rounds', (count) => [{ requests: withOpen(4) }, { requests: withOpen(count - 4) }]],
    [
      'open requests after a recovery',
      (count) => [{ outages: [outage(0, 500)], requests: withOpen(count), series: backlogs(99) }],
    ],
    [
      'the last backlog without a recovery',
      (count) => [{ outages: unrecovered, requests: withOpen(1), series: backlogs(0, 99, count) }],
    ],
    [
      'open and unsent requests',
      (count) => [{ requests: withOpen(4), unsent: { ...nothing, count: 400, open: count - 4 } }],
    ],
  ])('have a p99 that is a lower bound if more than 10 of 1,000 waits are %s', (_, roundsWith) => {
    expect(combine(...roundsWith(10)).waitUs.atLeast).toEqual(['mean', 'p999', 'max']);
    expect(combine(...roundsWith(11)).waitUs.atLeast).toEqual(['mean', 'p99', 'p999', 'max']);
  });

  it('have no lower bound if nothing is known about open requests', () => {
    const { waitUs } = combine({}, { outages: unrecovered, series: [] }, { outages: unrecovered, series: series([1]) });
    expect(waitUs).not.toHaveProperty('atLeast');
  });
});

it('adds up each kind of job that did not fit its lease over all rounds', () => {
  const rounds = [
    { outages: [], series: [], cutShortJobs: 1, assumedLeaseStops: 10, overrunJobs: 100 },
    { outages: [], series: [], cutShortJobs: 2, overrunJobs: 200 },
  ] as unknown as Parameters<typeof accountOf>[0];
  expect(accountOf(rounds)).toEqual({ outages: [], cutShortJobs: 3, assumedLeaseStops: 10, overrunJobs: 300 });
});

it('counts the requests that were lost in the time slots of an outage', () => {
  const slot = (tMs: number, planned: number, ended: number) => ({
    tMs,
    planned: { gaveUp: 0, failed: planned },
    ended: { gaveUp: ended, failed: 0 },
  });
  const series = [slot(250, 1, 1), slot(500, 10, 20), slot(750, 100, 200), slot(1000, 1000, 1000)];
  const rounds = [{ series, outages: [{ fromMs: 300, untilMs: 700, hasEnded: true }] }];
  expect(accountOf(rounds as unknown as Parameters<typeof accountOf>[0]).lostInOutages).toEqual({
    gaveUp: 220,
    failed: 110,
  });
});
