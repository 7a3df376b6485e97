import { describe, expect, it } from 'vitest';
import { mergeHistograms } from '../record/round.js';
import { exactSumNs } from '../record/histogram.js';
import { histogramOf, histogramsWith } from './evaluated.testing.js';
import { measuredRoundOf, type WrittenRequest, type WrittenRound } from './records.testing.js';
import { planOf } from './testing.js';
import { UncontendedResults, summariseRound, type RoundSummary } from './round-summary.js';

const windowWith = (locks: number, standstillMs = 0): RoundSummary => ({
  standstillMs,
  costs: { acquireRoundTrips: 1, clientCpuUs: null, busiestServerCpuUs: null },
  histograms: mergeHistograms([]),
  cycles: new Float64Array(),
  requests: { asked: locks, succeeded: locks, gaveUp: 0, failed: 0, open: 0 },
  result: {
    windowMs: 1000,
    locks,
    acquireP50Us: null,
    cycleP50Us: null,
    loopDelayMs: null,
    queuedMs: null,
    grants: locks,
    refused: 0,
    errors: {},
    nodeFailures: [],
    commands: 0,
    roundTrips: 0,
    violations: 0,
    unsettled: 0,
  },
});

it.each([
  [
    'leaves out measurements during which the machine was paused',
    [windowWith(3, 900), windowWith(10), windowWith(4, 800)],
    [10],
    0,
  ],
  ['keeps the others in their order', [windowWith(10), windowWith(4, 800), windowWith(11)], [10, 11], 0],
  ['says so if all measurements were disturbed', [windowWith(3, 900), windowWith(4, 800)], [3, 4], 900],
])('%s', (_, windows, locks, standstillMs) => {
  const results = new UncontendedResults();
  windows.forEach((window, at) => results.add(at, window, []));
  expect(results.windows.map(({ result }) => result.locks)).toEqual(locks);
  expect(results.standstillMs).toBe(standstillMs);
});

it('keeps the latencies and incidents of the measurements that count', () => {
  const results = new UncontendedResults();
  const add = (generation: number, standstillMs: number, us: number): void => {
    const window = { ...windowWith(1, standstillMs), histograms: histogramsWith({ wait: [us] }) };
    results.add(generation, window, standstillMs === 0 ? [`incident ${generation}`] : []);
  };
  add(0, 900, 1);
  add(1, 0, 20);
  add(2, 800, 300);
  add(3, 0, 4000);
  expect(results.windows.map(({ generation }) => generation)).toEqual([1, 3]);
  expect(exactSumNs(results.histograms.wait)).toBe(4_020_000);
  expect(results.incidents).toEqual(['incident 1', 'incident 3']);
});

it('takes the time for a free lock from the light loads of all sets of workers', () => {
  const results = new UncontendedResults();
  expect(results.freeLockUs).toBeNull();
  results.lightLoads.push(histogramOf([0.5, 2]), histogramOf([1.5]));
  expect(results.freeLockUs).toBe(1.5);
});

describe('one measurement', async () => {
  const plan = await planOf({ strategy: 'single', workers: '2', contenders: '1', keys: '1', duration: '1s' });
  const measure = async (written: Partial<WrittenRound>) =>
    summariseRound(await measuredRoundOf(plan, { ms: 1000, requests: [], ...written }));
  const near = (us: number): unknown => expect.closeTo(us, -1);
  /** The second grant overlaps the first, and the third belongs to the warm-up. */
  const grants: WrittenRequest[] = [
    { worker: 0, at: 100, wait: 2, hold: 50, release: 1 },
    { worker: 1, at: 110, wait: 2, release: 1 },
    { worker: 1, at: -500, wait: 1 },
  ];

  it('adds up its workers', async () => {
    const refusals = (['busy', 'busy', 'busy', 'cancelled', 'too-late', 'unreachable', 'unreachable'] as const).map(
      (refusal, at) => ({ worker: 0, at: 10 * at - 300, wait: 1, refusal }),
    );
    const trips = { acquireWaits: 1, releaseWaits: 2, acquireRoundTrips: 3 };
    const nodeFailures = [{ node: 0, code: 'DOWN', count: 4 }] as const;
    const reports = [
      { commands: 10, roundTrips: 5, unsettled: 2, eventLoopDelayMsMax: 8, queuedNs: 30e6, cpuNs: 1e5, trips },
      { commands: 20, roundTrips: 7, unsettled: 4, eventLoopDelayMsMax: 9, queuedNs: 20e6, cpuNs: 2e5 },
    ].map((report) => ({ ...report, nodeFailures, errors: { RESET: 7 } }));
    const measured = { busiestServerMs: 0.75 };
    const { result, costs } = await measure({ requests: [...grants, ...refusals], reports, measured });
    expect(result).toEqual({
      windowMs: 1000,
      locks: 2,
      acquireP50Us: near(2000),
      cycleP50Us: near(3000),
      grants: 3,
      refused: 4,
      errors: { RESET: 14, unreachable: 2, tooLate: 1 },
      nodeFailures: [{ node: 0, code: 'DOWN', count: 8 }],
      commands: 30,
      roundTrips: 12,
      violations: 1,
      unsettled: 6,
      loopDelayMs: 9,
      queuedMs: 30,
    });
    expect(costs).toEqual({ ...trips, clientCpuUs: 150, busiestServerCpuUs: 250 });
  });

  it('has no figure that it has not measured', async () => {
    const report = { commands: 1, cpuNs: 1e6, eventLoopDelayMsMax: null };
    const { result, costs } = await measure({ reports: [report, report], measured: { busiestServerMs: 5 } });
    expect(result).toMatchObject({ acquireP50Us: null, cycleP50Us: null, loopDelayMs: null, queuedMs: null });
    expect(result.errors).toEqual({});
    expect(costs).toEqual({ clientCpuUs: null, busiestServerCpuUs: null });
  });

  it.each<[string, Partial<WrittenRound>]>([
    ['the commands cannot be seen', { reports: [{ cpuNs: 1e6 }, { cpuNs: 1e6 }] }],
    ['one worker has no clock', { reports: [{ commands: 1, cpuNs: 1e6 }, { commands: 1 }] }],
    ['no worker has reported, and the server shows no time', { measured: { reports: [], busiestServerMs: 0 } }],
  ])('has no CPU times if %s', async (_, written) => {
    const { costs } = await measure({ requests: grants, ...written });
    expect(costs).toEqual({ clientCpuUs: null, busiestServerCpuUs: null });
  });

  it.each([
    [1000, 250],
    [4000, 400],
  ])('of %i ms is disturbed by a pause above %i ms', async (ms, limitMs) => {
    const round = await measuredRoundOf(plan, { ms, requests: [] });
    const after = (standstillMs: number) => summariseRound({ ...round, measured: { ...round.measured, standstillMs } });
    expect([after(limitMs).standstillMs, after(limitMs + 1).standstillMs]).toEqual([0, limitMs + 1]);
  });
});
