/** From the records of several unequal rounds to one result. All answers are worked out on paper. */
import { expect, it } from 'vitest';
import type { NodeFailure, Result } from '../../contract/index.js';
import { attemptsOf, nodeFailuresSince } from '../record/counters.js';
import { noCounts } from '../record/counters.testing.js';
import { resultOfRecords, type Circumstances, type WrittenRequest, type WrittenRound } from './records.testing.js';
import { planOf } from './testing.js';
import { runPage } from '../../reports/benchmark/page.js';

async function run(rounds: WrittenRound[], options = {}, circumstances?: Circumstances): Promise<Result> {
  const load = { strategy: 'single', workers: '2', contenders: '1', keys: '1', duration: '4s', workload: 'hold' };
  return resultOfRecords(await planOf({ ...load, ...options }), rounds, circumstances);
}

/** Spreads the requests of one worker evenly over a round. */
function even(ms: number, count: number, more: Partial<WrittenRequest> = {}): WrittenRound {
  return {
    ms,
    requests: Array.from({ length: count }, (_, at) => ({
      worker: 0,
      at: (at * ms) / count,
      wait: 1,
      hold: 2,
      ...more,
    })),
  };
}
const calm = even(1000, 50);
const overlap: WrittenRound = {
  ms: 500,
  requests: [
    { worker: 0, at: 260, wait: 1, hold: 60 },
    { worker: 1, at: 299, wait: 1, hold: 5 },
  ],
};
const failure = (code: NodeFailure['code'], count: number, message?: string): NodeFailure => ({
  node: 0,
  code,
  count,
  ...(message && { message }),
});
const failingWith = (round: WrittenRound, ...nodeFailures: NodeFailure[]): WrittenRound => ({
  ...round,
  reports: [{ nodeFailures }],
});

it('shows the round with the violation, and joins the rounds into one chart', async () => {
  const [result] = (await run([calm, overlap, calm], { trials: '3' })).runs;
  expect(result).toMatchObject({
    trials: { count: 3, violated: 1 },
    seriesRound: 2,
    series: [
      { violations: 0, violationMs: null },
      { violations: 1, violationMs: 300 },
    ],
  });
  expect(result.joinedSeries?.flatMap(({ violationMs }) => violationMs ?? [])).toEqual([1300]);
  expect(result.joinedSeries?.at(-1)?.tMs).toBe(2500);
  expect((await run([calm, even(1250, 50)])).runs[0].joinedSeries?.at(-1)?.tMs).toBe(2250);
});

it('otherwise shows the round in which a server was silent', async () => {
  const stalled = { ms: 4000, requests: [...calm.requests, { worker: 0, at: 1000, wait: 2500 }] };
  const courseOf = (...silentServers: string[]) => ({
    startedAt: '',
    limits: [],
    outages: [{ fromMs: 0, untilMs: 3000, silentServers }],
  });
  const { runs } = await run([
    { ...stalled, course: courseOf() },
    { ...stalled, course: courseOf('primary') },
  ]);
  expect(runs).toMatchObject([{ seriesRound: 2, course: { outages: [{ silentServers: ['primary'] }] }, trials: null }]);
});

it.each([
  [1750, 0.8],
  [2000, 0.5],
])('two rounds of %d ms, each with another client, have the fairness %d', async (ms, jain) => {
  expect((await run([even(ms, 30), even(1000, 10, { worker: 1 })])).runs[0].fairness.jain).toBe(jain);
});

it('confirms a tenfold p99, whatever the late-release phase has measured', async () => {
  const strategy = 'single-fair,single';
  const plan = await planOf({ strategy, workers: 2, contenders: 1, hold: '0', think: '0', duration: '10s' });
  /** One request in 50 is slow, so that the slow ones set the p99. */
  const roundOf = (lock: number, measurement: 'free' | 'hot' | 'late', slowMs: number): WrittenRound => {
    const requests = Array.from({ length: 500 }, (_, at) => ({ worker: 0, at: 40 * at, wait: at % 50 ? 1 : slowMs }));
    return { lock, measurement, ms: 20_000, requests };
  };
  const rounds = [0, 1].flatMap((lock) => [
    roundOf(lock, 'free', 1),
    ...[2.9, 3, 3.1].map((ms) => roundOf(lock, 'hot', lock === 0 ? ms : 10 * ms)),
    roundOf(lock, 'late', lock === 0 ? 39 : 2),
  ]);
  const result = await resultOfRecords(plan, rounds);
  expect(result.tailComparisons).toMatchObject([
    { fastest: 'single-fair', ratio: { estimate: expect.closeTo(10, 0) } },
  ]);
  expect(result.tailComparisons?.[0].ratio?.low).toBeGreaterThan(5);
  expect(result.runs.map(({ lateHolders }) => lateHolders?.grants)).toEqual([500, 500]);
  expect(
    runPage(result)
      .notes?.map(({ text }) => text)
      .join(),
  ).toMatch(/single-fair has a lower p99 wait than single: 3\.\d\dms, against 3\d\.\dms/);
});

it('adds up errors, and takes the median of the CPU figures', async () => {
  const round = (count: number, eventLoopUtilisation: number): WrittenRound => ({
    ...calm,
    reports: [
      {
        errors: { DOWN: count },
        nodeFailures: [failure('RESET', count)],
        eventLoopUtilisation,
        eventLoopDelayUsP99: 100 * count,
        queuedNs: 1e6 * count,
        pacerCpuNs: 1e7 * count,
      },
      { errors: { DOWN: 1 } },
    ],
  });
  const free = failingWith({ ...calm, measurement: 'free' }, failure('TIMEOUT', 8), failure('NOSCRIPT', 6));
  expect((await run([round(2, 0.9), round(9, 0.1), round(4, 0.95), free])).runs[0]).toMatchObject({
    errors: { DOWN: 18 },
    nodeFailures: [failure('RESET', 15), failure('NOSCRIPT', 6)],
    resources: {
      limitedBy: 'generator',
      eventLoopUtilisation: 0.9,
      eventLoopDelayUsP99: 400,
      runQueueWaitRatio: 0.004,
      pacerCpuRatio: 0.04,
      serverUsPerCycle: null,
    },
  });
});

it('counts each kind of failure on a free key, and names a pause of lockbench', async () => {
  const refusals = (['busy', 'cancelled', 'cancelled', 'unreachable'] as const).map((refusal, at) => ({
    worker: 1,
    at: 10 * at,
    wait: 1,
    refusal,
  }));
  const free: WrittenRound = {
    ms: 1000,
    measurement: 'free',
    requests: [...calm.requests, ...refusals],
    reports: [{ errors: { DOWN: 5 } }],
    measured: { standstillMs: 300 },
  };
  expect((await run([calm, free])).runs[0]).toMatchObject({
    freeKey: {
      failed: 9,
      standstillMs: 300,
      isLocal: true,
      clientCpuUs: null,
      busiestServerCpuUs: null,
      windows: [{ throughputHz: 50 }],
    },
    incidents: [expect.stringContaining('suspended for 300ms')],
  });
});

it('takes the requests of a dead worker from its counters', async () => {
  const refusals = (['busy', 'busy', 'cancelled', 'unreachable', 'unreachable', 'unreachable'] as const).map(
    (refusal, at) => ({ worker: 1, at: 10 * at, wait: 1, refusal }),
  );
  const { runs } = await run([
    { ms: 1000, requests: [...calm.requests, ...refusals], reports: [{}, { requests: [] }] },
  ]);
  expect(runs[0].requests).toEqual({ asked: 56, succeeded: 50, gaveUp: 2, failed: 3, open: 1 });
});

it('does not blame a lock if the server refuses the short TTL of the late releases', async () => {
  const late = failingWith(
    { ...even(1000, 5, { refusal: 'unreachable' }), measurement: 'late' },
    failure('DOWN', 1),
    failure('NOSCRIPT', 5, 'bad TTL'),
  );
  expect(await run([calm, late])).toMatchObject({
    exitCode: 0,
    runs: [{ lateHolders: { grants: 0, error: 'the server replied bad TTL' } }],
  });
});

it.each([
  ["ERR unknown command 'EVAL', with args beginning with: secret", { redis: [] }, 6],
  ["ERR unknown subcommand 'LOAD'", { redis: [] }, 6],
  ['ERR syntax error', { redis: [] }, 5],
  ["ERR unknown command 'EVAL'", {}, 5],
])('two holders after "%s" on the servers %j give exit code %i', async (message, external, exitCode) => {
  const plan = { ...(await planOf({ strategy: 'single', workers: '2', contenders: '1', keys: '1' })), external };
  const result = await resultOfRecords(plan, [failingWith(overlap, failure('NOSCRIPT', 1, message))]);
  expect(result.exitCode).toBe(exitCode);
  expect(JSON.stringify(result.runs[0].verdicts)).not.toContain('secret');
});

it.each([
  ['READONLY', 1000, 0],
  ['READONLY', 2000, 6],
  ...(['OOM', 'MISCONF', 'NOREPLICAS', 'NOPERM'] as const).map((code) => [code, 1000, 6] as const),
] as const)('%s, and grants in the first 1,000 of %d ms, give exit code %i', async (code, ms, exitCode) => {
  expect((await run([failingWith({ ...calm, ms }, failure(code, 3))])).exitCode).toBe(exitCode);
});

it.each<[object, ...string[]]>([
  [{ hold: '100ms', ttl: '100ms' }],
  [{ rate: '80' }, 'not valid, because lockbench should ask for a lock 80 times per second, but reached only 50'],
  [{ hold: '300ms', ttl: '100ms' }, 'their lease of 100ms. Use --auto-extend'],
  [{ hold: '5ms..300ms', ttl: '100ms', holder: 'naive' }, 'their lease of 100ms'],
  [
    { hold: '300ms', ttl: '100ms', 'extend-every': '40ms', 'max-extensions': '3' },
    'no lease was renewed. Either this lock cannot renew leases, or no client held it for 40ms',
    'of 220ms. Use a higher --max-extensions',
  ],
  [{ strategy: 'setnx', hold: '300ms', ttl: '100ms' }],
  [
    { strategy: 'redlock', latency: '1ms,1ms,1ms,90ms,90ms' },
    'redlock: servers 4, 5 cannot reply in time, because --latency is at least as long',
  ],
])('warns about %j', async (options, ...texts) => {
  expect((await run([calm], options)).warnings).toEqual(texts.map((text): unknown => expect.stringContaining(text)));
});

it('names what an interrupted run has not measured', async () => {
  const plan = await planOf({ strategy: 'single,setnx', workers: '2', contenders: '1' });
  const warningsAfter = async (...rounds: WrittenRound[]) =>
    (await resultOfRecords(plan, rounds, { signal: AbortSignal.abort() })).warnings;
  const other = 'setnx: this lock was not measured';
  expect(await warningsAfter()).toEqual([]);
  expect(await warningsAfter({ ...calm, measurement: 'free' })).toEqual([
    expect.stringMatching(/^single: the contended phase/),
    other,
  ]);
  expect(await warningsAfter({ ms: 1000, measurement: 'hot', requests: [] })).toEqual([
    expect.stringMatching(/^setnx/),
    expect.stringContaining('no latencies or rates'),
  ]);
});

it.each<[object, object]>([
  [{ strategy: 'failover-sentinel' }, { nodes: 3, timerMs: 30_000 }],
  [{ strategy: 'failover', fault: 'failover,how=crash' }, { timerMs: 3000 }],
  [
    { strategy: 'redlock', zones: '1ms,9ms' },
    {
      zones: {
        roundTripsMs: [1, 9],
        servers: [
          ['master 1', 'master 3', 'master 5'],
          ['master 2', 'master 4'],
        ],
      },
    },
  ],
  [{ rate: '10..90' }, { capacityHz: null, load: { targetHz: 10, rampToHz: 90 } }],
])('stores the setting %j', async (options, expected) =>
  expect((await run([calm], options)).runs[0]).toMatchObject(expected),
);

it.each([
  ['50', 0],
  ['51', 6],
])('two rounds of 50 grants with --operations %s give exit code %i', async (operations, exitCode) => {
  expect((await run([calm, calm], { operations })).exitCode).toBe(exitCode);
});

it('stores each timed round, and the free keys once', async () => {
  const files = new Map<string, unknown>();
  await run([calm, even(500, 9), { ...calm, measurement: 'late' }, { ...calm, measurement: 'free' }], {}, { files });
  expect(Object.fromEntries(files)).toMatchObject({
    'histograms.json': [{ freeKey: { sumNs: 50e6 } }, { round: 2, histograms: { wait: { sumNs: 9e6 } } }],
    'series.json': [{ strategy: 'single' }, { series: [{ grants: 5 }, { grants: 4 }] }, { round: 3 }],
    'faults.json': [{ faults: [] }, { round: 2 }, { round: 3 }],
    'environment.json': { servers: [] },
  });
  expect(files.get('histograms.json')).not.toHaveProperty('1.freeKey');
});

it('counts the requests that are under way, and the new failures', () => {
  const counts = {
    attempts: 200,
    grants: 64,
    busy: 32,
    tooLate: 16,
    unreachable: 8,
    cancelled: 4,
    unknown: 2,
    errors: 1,
  };
  expect(attemptsOf({ ...noCounts(), ...counts })).toEqual({ begun: 200, underWay: 73 });
  expect(nodeFailuresSince([failure('DOWN', 3), failure('OOM', 2)], [failure('DOWN', 3), failure('OOM', 7)])).toEqual([
    failure('OOM', 5),
  ]);
});
