/** From the records of three unequal workers to the report and the exit code. All answers are worked out on paper. */
import { expect, it } from 'vitest';
import { LockbenchError, type Result } from '../contract/index.js';
import {
  resultOfRecords,
  type Circumstances,
  type WrittenRequest,
  type WrittenRound,
} from '../measure/run/records.testing.js';
import { planOf } from '../measure/run/testing.js';
import { runPage } from './benchmark/page.js';
import { fullTitleOf } from './shared/page.js';
import { outcomesOf, printed } from './shared/testing.js';
import table from './table.js';
import { linesOf } from './shared/lines.testing.js';

/** Lets the requests follow each other, one in each step. */
function inTurn(stepMs: number, ...groups: [count: number, request: Omit<WrittenRequest, 'at'>][]): WrittenRequest[] {
  const all = groups.flatMap(([count, request]) => Array.from({ length: count }, () => request));
  return all.map((request, at) => ({ ...request, at: at * stepMs }));
}

const reports = [
  { commands: 60, roundTrips: 40, cpuNs: 4e6, backlog: { pending: 0, peak: 6, dropped: 13 } },
  { commands: 48, roundTrips: 30, cpuNs: 2e6, backlog: { pending: 0, peak: 9, dropped: 17 } },
  { commands: 32, roundTrips: 20, cpuNs: 1e6, backlog: { pending: 0, peak: 7, dropped: 1 } },
];

/** 46 requests and 40 grants in 4 s. The waits add up to 280 ms, and the releases to 112 ms. */
const hot: WrittenRound = {
  ms: 4000,
  reports,
  requests: inTurn(
    80,
    [20, { worker: 0, wait: 2, hold: 30, release: 1 }],
    [3, { worker: 1, wait: 13, refusal: 'busy' }],
    [12, { worker: 1, wait: 5, hold: 30, release: 3 }],
    [2, { worker: 2, wait: 17, refusal: 'unreachable' }],
    [8, { worker: 2, wait: 11, hold: 30, release: 7 }],
    [1, { worker: 0, wait: 19, refusal: 'cancelled' }],
  ),
};

/** 70 grants in 2 s. The 35th fastest takes 4 ms. */
const free: WrittenRound = {
  ms: 2000,
  measurement: 'free',
  reports,
  measured: { busiestServerMs: 4.2 },
  requests: inTurn(25, [30, { worker: 0, wait: 3 }], [25, { worker: 1, wait: 4 }], [15, { worker: 2, wait: 9 }]),
};

/** Worker 2 gets the lock while worker 1 is inside. */
const overlap: WrittenRound = {
  ms: 1000,
  requests: [
    { worker: 1, at: 100, wait: 1, hold: 60 },
    { worker: 2, at: 120, wait: 1, hold: 20 },
  ],
};

async function run(rounds: WrittenRound[], options = {}, circumstances?: Circumstances): Promise<Result> {
  const load = { strategy: 'single', workers: '3', contenders: '1', keys: '1', duration: '4s', workload: 'hold' };
  return resultOfRecords(await planOf({ ...load, ...options }), rounds, circumstances);
}

function cellsOf(result: Result): Record<string, string> {
  const columns = runPage(result).blocks.flatMap((block) => (block.kind === 'table' ? block.columns : []));
  return Object.fromEntries(columns.map((column) => [fullTitleOf(column), column.cells[0].text]));
}

const near = (value: number): unknown => expect.toSatisfy((seen: number) => Math.abs(seen / value - 1) < 0.002);

it('adds up all workers', async () => {
  const { runs, ...result } = await run([hot, free]);
  expect(result).toMatchObject({ exitCode: 0, partial: false, warnings: [], seed: 7 });
  expect(runs).toMatchObject([
    {
      contenders: 3,
      durationMs: 4000,
      grants: 40,
      tries: 61,
      throughputHz: 10,
      handoffHz: 0.5,
      commandsPerGrant: 3.5,
      roundTripsPerGrant: 2.25,
      requests: { asked: 46, succeeded: 40, gaveUp: 3, failed: 2, open: 1 },
      refused: { busy: 3, unreachable: 2, tooLate: 0 },
      waitUs: { count: 46, mean: near(280_000 / 46), p50: near(5000), p99: null, max: near(19_000) },
      latencyUs: { acquire: { mean: near(4700) }, release: { mean: near(2800), max: near(7000) } },
      fairness: { jain: near(1600 / (3 * 608)), starved: 0, grantsOf: [20, 12, 8], waitUsOf: [2810, 6600, 12_200] },
      backlog: { peak: 9, dropped: 31 },
      resources: { generatorUsPerCycle: 175 },
      outages: [],
      freeKey: {
        throughputHz: 35,
        grants: 70,
        failed: 0,
        commandsPerGrant: 2,
        roundTripsPerGrant: 9 / 7,
        clientCpuUs: 100,
        busiestServerCpuUs: 60,
      },
    },
  ]);
});

it('puts each figure into its own cell', async () => {
  const result = await run([hot, free]);
  expect(linesOf(runPage(result).blocks[0]).slice(1)).toEqual([
    expect.stringMatching(/^single \| 35.0\/s \| \S+ \| 4.00ms .* 0 % \| -$/),
    expect.stringMatching(/^single \| 10.0\/s \| ≥6.09ms \| 5.00ms .* 11.1 % \[warning] \| 0 of \d+$/),
  ]);
  expect(cellsOf(result)).toMatchObject({
    'uncontended acquire + release: commands': '2',
    'uncontended acquire + release: client CPU': '100us',
    'uncontended acquire + release: busiest server CPU': '60.0us',
    handoffs: '0.500/s',
    'fairness (Jain)': '87.7 %',
  });
});

it('gives the same figures to spreadsheets, charts and the stored files', async () => {
  const files = new Map<string, unknown>();
  const { csvTable, points } = runPage(await run([hot], {}, { files }));
  expect(Object.fromEntries(csvTable.columns.map((name, at) => [name, csvTable.rows[0][at]]))).toMatchObject({
    strategy: 'single',
    attempts: 46,
    tries: 61,
    grants: 40,
    refusedBusy: 3,
    refusedUnreachable: 2,
    cancelled: 1,
    throughputHz: 10,
    backlogPeak: 9,
    backlogDropped: 31,
    releaseMeanUs: near(2800),
    failedShare: 5 / 45,
    generatorCpuPerGrantUs: 175,
    checksFailed: '',
  });
  expect(points).toContainEqual(expect.objectContaining({ name: 'single: grants', value: 10, better: 'bigger' }));
  expect(points).toContainEqual(
    expect.objectContaining({ name: 'single: commands per grant', value: 3.5, better: 'smaller' }),
  );
  expect(Object.fromEntries(files)).toMatchObject({
    'summary.json': { exitCode: 0, runs: [{ grants: 40 }] },
    'histograms.json': [{ strategy: 'single', unit: 'ns', startMs: 0, durationMs: 4000 }],
    'verdicts.json': [{ strategy: 'single', round: 1 }],
  });
});

it('takes the median rate of several rounds', async () => {
  const only = (count: number): WrittenRound => ({ ms: 2000, requests: inTurn(20, [count, { worker: 0, wait: 1 }]) });
  const result = await run([hot, only(90), only(28)]);
  expect(result.runs).toMatchObject([{ throughputHz: 14, grants: 158, durationMs: 8000 }]);
  expect(printed(table, runPage(result))).toContain('3 rounds: throughput 10.0..45.0/s');
});

it.each(['chosen', 'late'] as const)(
  'two holders in the measurement "%s" give BROKEN and exit code 5',
  async (measurement) => {
    const result = await run([hot, { ...overlap, measurement }], { threshold: 'throughput>99' });
    const page = runPage(result);
    expect([result.exitCode, page.verdict.outcome]).toEqual([5, 'failed']);
    expect(printed(table, page)).toMatch(/ 1 of \d+\n/);
    expect(page.answer[0]).toContain('two clients held the lock at the same time (1 time');
    expect(outcomesOf(page.suites[0])).toMatchObject({ 'mutual-exclusion': 'failure', validity: 'passed' });
    expect(result.runs[0].grants).toBe(measurement === 'late' ? 40 : 42);
  },
);

it.each([
  ['throughput>9.9', 'throughput>10.1'],
  ['handoffs>0.49', 'handoffs>0.51'],
  ['wait.p50<5.1ms', 'wait.p50<4.9ms'],
  ['release.mean<2.9ms', 'release.mean<2.7ms'],
  ['failed<11.2%', 'failed<11%'],
  ['refused.busy<6.6%', 'refused.busy<6.5%'],
  ['jain>0.87', 'jain>0.88'],
  ['roundTripsPerGrant<2.3', 'roundTripsPerGrant<2.2'],
])('%s gives exit code 0, and %s gives 4', async (met, missed) => {
  expect((await run([hot], { threshold: met })).exitCode).toBe(0);
  const result = await run([hot], { threshold: [met, missed] });
  expect(result.exitCode).toBe(4);
  expect(outcomesOf(runPage(result).suites[0])).toMatchObject({ [met]: 'passed', [missed]: 'failure' });
});

it.each<[string, WrittenRound, Circumstances, number, boolean]>([
  ['a lost worker', { ...hot, measured: { lost: ['worker 2: killed'] } }, {}, 6, true],
  ['a lost server', hot, { servers: { unreachable: ['primary'] } }, 6, true],
  ['an overlap after somebody deleted keys', overlap, { servers: { disturbances: ['keys disappeared'] } }, 6, false],
  ['no grant', { ms: 4000, requests: inTurn(80, [9, { worker: 0, wait: 1, refusal: 'unreachable' }]) }, {}, 6, false],
  ['Ctrl-C', hot, { signal: AbortSignal.abort() }, 130, true],
  ['a failed server', hot, { ending: { failure: new LockbenchError('SERVER_FAILED', 'it is gone') } }, 3, true],
])('%s is neither a pass nor the fault of the lock', async (_, round, circumstances, exitCode, partial) => {
  const result = await run([round], {}, circumstances);
  expect(result).toMatchObject({ exitCode, partial });
  expect(runPage(result).verdict.outcome).toBe('not valid');
});

it.each([
  [11.5, 0],
  [23, 6],
])('46 requests in 4 s with --rate %d give exit code %i', async (rate, exitCode) => {
  expect(await run([hot], { rate: String(rate) })).toMatchObject({ exitCode, runs: [{ load: { achievedHz: 11.5 } }] });
});

it('counts the jobs that their lease cuts short, as a share of all jobs', async () => {
  const requests = inTurn(
    200,
    [12, { worker: 0, wait: 1, hold: 99 }],
    [3, { worker: 1, wait: 1, hold: 100 }],
    [1, { worker: 2, wait: 1, refusal: 'busy' }],
    [4, { worker: 2, wait: 1, refusal: 'cancelled' }],
  );
  expect(cellsOf(await run([{ ms: 4000, requests }], { ttl: '100ms' }))).toMatchObject({
    'cut short': '20.0 %',
    failed: '6.25 %',
    unfinished: '20.0 %',
  });
});

it('says first that a threshold has too few samples', async () => {
  const result = await run([hot], { threshold: 'wait.p99<1s' });
  expect([result.exitCode, runPage(result).answer[0]]).toEqual([4, expect.stringMatching(/^Too few samples/)]);
});

it('counts a failure in the chart when it happens', async () => {
  const { runs } = await run([{ ms: 1000, requests: [{ worker: 0, at: 10, wait: 600, refusal: 'unreachable' }] }]);
  expect(runs[0].series.map(({ ended }) => ended?.failed)).toEqual([0, 0, 1, 0]);
});

it.each([
  ['failover', 4000, 0],
  ['failover', 1000, 6],
  ['single', 1000, 6],
])(
  'if the primary of %s is gone, a run with grants for %d of 4,000 ms ends with %d',
  async (strategy, ms, exitCode) => {
    const requests = Array.from({ length: ms / 20 }, (_, at) => ({ worker: at % 3, at: 20 * at, wait: 1, hold: 5 }));
    const result = await run([{ ms: 4000, requests }], { strategy }, { servers: { unreachable: ['primary'] } });
    expect(result.exitCode).toBe(exitCode);
  },
);
