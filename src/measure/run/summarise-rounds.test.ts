import { describe, expect, it } from 'vitest';
import type { NodeFailure, Resources, RunResult } from '../../contract/index.js';
import { calm, failed, fault, passed, series } from '../../reports/benchmark/testing.js';
import { freeKeysOf, histogramsWith, summaryOf, type RoundChanges } from './evaluated.testing.js';

const failure = (code: NodeFailure['code'], message?: string): NodeFailure => ({
  node: 0,
  code,
  count: 1,
  ...(message && { message }),
});
const unheld = (ms: number) => ({ key: ms, ms, gaps: 1, shortestMs: 1, longestMs: 1, waiting: 1, leaseLongWaits: 0 });

describe('several rounds', () => {
  it('add up their counts, and keep their worst figures', () => {
    const first: RoundChanges = {
      counters: {
        attempts: 200,
        grants: 120,
        busy: 30,
        tooLate: 16,
        unreachable: 8,
        unknown: 4,
        errors: 2,
        cancelled: 20,
      },
      history: { unreachable: ['replica 1'] },
      orphans: { count: 1, longestMs: 700 },
      unheld: unheld(300),
      incidents: ['a worker died'],
      clientOptions: { keepAlive: 1 },
      evaluated: { harm: 2, refusedOperations: 5 },
    };
    const second: RoundChanges = {
      ms: 500,
      history: { unreachable: ['replica 1', 'primary'] },
      orphans: { count: 2, longestMs: 400 },
      unheld: unheld(900),
      incidents: ['a server died'],
      evaluated: { harm: 7, refusedOperations: 6 },
    };
    const third = { unheld: { ...unheld(900), key: 1 }, ms: 1250 };
    expect(summaryOf([first, second, third, { ms: 1250 }], { plan: { rateHz: 90 } })).toMatchObject({
      durationMs: 5000,
      load: { shape: 'closed', targetHz: 90, achievedHz: 100 },
      attempts: 500,
      grants: 420,
      grantsInWindow: 420,
      requests: { asked: 500, succeeded: 420, gaveUp: 30, failed: 30, open: 20 },
      refused: { busy: 30, tooLate: 16, unreachable: 8 },
      unknown: 4,
      cancelled: 20,
      throughputHz: 80,
      unreachable: ['replica 1', 'primary'],
      orphans: { count: 3, longestMs: 700 },
      unheld: unheld(900),
      harm: { words: 'updates lost', count: 9, costOnly: false },
      refusedOperations: 11,
      incidents: ['round 1: a worker died', 'round 2: a server died'],
      clientOptions: { keepAlive: 1 },
      seriesRound: 1,
    });
  });

  it('keep their own figures', () => {
    const histograms = histogramsWith({ wait: [5, 6, 7], acquire: [2] });
    const unsent = { count: 1, failed: 0, open: 0, surplus: 0 };
    const evaluated = { histograms, verdicts: [failed('mutual-exclusion', 4)] };
    expect(summaryOf([{}, { handoffs: 30, unsent, evaluated }]).repeats).toMatchObject([
      { round: 1, violations: 0 },
      { round: 2, throughputHz: 50, handoffHz: 15, waitUs: { count: 2, max: 7 }, acquireUs: { max: 2 }, violations: 4 },
    ]);
  });

  it('have no commands for each grant if one of them has lost records', () => {
    const counted = { commands: 300, roundTrips: 200 };
    expect(summaryOf([counted, { commands: 500, roundTrips: 300 }]).commandsPerGrant).toBe(4);
    expect(summaryOf([counted, { ...counted, history: { lost: ['worker 1'] } }]).commandsPerGrant).toBeNull();
  });

  it.each<[Resources['limitedBy'][], Resources['limitedBy']]>([
    [['server', 'generator'], 'generator'],
    [['machine', 'server'], 'server'],
    [['lock', 'machine'], 'machine'],
    [['unknown', 'lock'], 'lock'],
    [['lock', 'generator', 'lock'], 'lock'],
    [['unknown', 'server', 'unknown'], 'unknown'],
    [['generator', 'server', 'machine'], 'unknown'],
  ])('that were limited by %j name the limit of at least half of them', (limits, limitedBy) => {
    const rounds = limits.map((one) => ({ resources: { ...calm, limitedBy: one } }));
    expect(summaryOf(rounds).resources).toEqual({ ...calm, limitedBy });
  });
});

describe('one round', () => {
  it('names its incidents without its number, and one lost update in the singular', () => {
    const summary = summaryOf([{ incidents: ['a worker died'], evaluated: { harm: 1 } }]);
    expect(summary).toMatchObject({ incidents: ['a worker died'], harm: { words: 'update lost' }, unheld: null });
    expect(summary.load).toStrictEqual({ shape: 'closed', targetHz: null, achievedHz: null });
    const optional = ['file', 'env', 'zones', 'timerMs', 'holdSpread', 'course', 'joinedSeries', 'calls', 'failover'];
    expect(optional.filter((name) => name in summary)).toEqual([]);
    expect([summary.lateHolders, summary.freeKey, summary.thresholds]).toEqual([null, null, []]);
  });

  it('prefers the requests that its workers have reported', () => {
    const requests = { asked: 100, succeeded: 90, gaveUp: 7, failed: 2, open: 1 };
    expect(summaryOf([{ requests }]).requests).toEqual(requests);
  });

  it('does not know a count of 0 if the lock has thrown errors', () => {
    const { unknown, refused } = summaryOf([{ counters: { errors: 1, busy: 3 } }]);
    expect({ unknown, ...refused }).toEqual({ unknown: null, busy: 3, tooLate: null, unreachable: null });
  });

  it('has no rates if all grants came after it', () => {
    expect(summaryOf([{ grantsInWindow: 0 }])).toMatchObject({ throughputHz: null, handoffHz: null });
  });
});

it('a run with --rate that ended before its first round has reached no known rate', () => {
  const { load } = summaryOf([], { free: freeKeysOf([{}]), plan: { rateHz: 80, load: 'rate' } });
  expect(load).toEqual({ shape: 'rate', targetHz: 80, achievedHz: null });
});

it('a run without rounds has no figures', () => {
  const { resources, ...summary } = summaryOf([], { free: freeKeysOf([{}]) });
  expect(summary).toMatchObject({ throughputHz: null, series: [], seriesRound: 1, repeats: [], verdicts: [] });
  expect(summary.fairness).toEqual({ jain: null, starved: null, overtaken: 0, grantsOf: [], waitUsOf: [] });
  const unknown = Object.fromEntries(Object.keys(calm).map((name) => [name, null]));
  expect(resources).toEqual({ ...unknown, limitedBy: 'unknown' });
});

describe('the fairness', () => {
  const of = (grantsOf: number[], more: RoundChanges = {}): RoundChanges => ({ grantsOf, ...more });
  const short = { ms: 1000 };
  const idle = { counters: { attempts: 5 }, waitUsOf: [null, 900, null] };

  it.each<[string, RoundChanges[], number | null, number | null]>([
    ['is the median of the rounds', [of([1, 3]), of([4, 0]), of([2, 2])], null, 0.8],
    ['leaves out a round without grants', [of([0, 0]), of([1, 3])], null, 0.8],
    ['is unknown without grants', [of([0, 0])], null, null],
    ['keeps short rounds apart if a worker has died', [of([2, 2], short), of([4, 0, 0, 0], short)], null, 0.625],
    ['leaves out the clients that a rate has never used', [of([4, 0, 0], idle)], 5, 0.5],
    ['does so in one short round too', [of([4, 0, 0], { ...idle, ...short })], 5, 0.5],
    ['counts all clients of a closed loop', [of([4, 0, 0], idle)], null, 1 / 3],
  ])('%s', (_, rounds, rateHz, jain) => {
    expect(summaryOf(rounds, { plan: { rateHz } }).fairness.jain).toBe(jain);
  });

  it('lists the clients of all rounds', () => {
    const { grantsOf, waitUsOf } = summaryOf([of([1, 3], { waitUsOf: [70, 20] }), of([4, 5])]).fairness;
    expect({ grantsOf, waitUsOf }).toEqual({ grantsOf: [1, 3, 4, 5], waitUsOf: [70, 20, null, null] });
  });
});

describe('one chart for all rounds', () => {
  const withPoints = (length: number): RoundChanges => ({ series: series(Array<number>(length).fill(1)) });

  it('lets each round begin at the end of the one before', () => {
    const rounds = [{ series: series([7, 8, 9]) }, {}, { series: series([5, 6], { 1: 2 }) }];
    expect(summaryOf(rounds).joinedSeries).toEqual(series([7, 8, 9, 5, 6], { 4: 2 }));
  });

  it.each<[string, RoundChanges[], number | undefined]>([
    ['720 points', Array<RoundChanges>(30).fill(withPoints(24)), 720],
    ['721 points', [...Array<RoundChanges>(30).fill(withPoints(24)), withPoints(1)], undefined],
    ['a fault', [withPoints(1), { ...withPoints(1), history: { faults: [fault()] } }], undefined],
  ])('with %s', (_, rounds, length) => expect(summaryOf(rounds).joinedSeries?.length).toBe(length));
});

it('shows the first round with a silent server among its outages', () => {
  const outages = [[], ['primary']].map((silentServers) => ({ fromMs: 0, untilMs: 1, silentServers }));
  const course = { startedAt: '', limits: [], outages };
  expect(summaryOf([{}, { course, series: series([3]) }])).toMatchObject({
    seriesRound: 2,
    course,
    series: series([3]),
  });
});

describe('the late releases', () => {
  const late = (grants: number, more: RoundChanges = {}): RoundChanges => ({
    measurement: 'late',
    counters: { grants },
    ...more,
  });
  const incidents = ['first', 'second', 'last'];

  it.each<[string, RoundChanges[], RunResult['lateHolders']]>([
    ['grants', [late(3, { incidents }), late(4)], { grants: 7, ttlMs: 200, violations: 0 }],
    ['no grant and no error', [late(0)], { grants: 0, ttlMs: 200, violations: 0 }],
    ['errors of the lock', [late(0, { incidents })], { grants: 0, ttlMs: 200, violations: 0, error: 'last' }],
  ])('with %s', (_, rounds, expected) => expect(summaryOf(rounds).lateHolders).toStrictEqual(expected));

  it('add their verdicts and the error replies of the servers, but no figures', () => {
    const nodeFailures = [failure('TIMEOUT'), failure('OOM', 'no memory')];
    const rejected = late(0, {
      counters: { grants: 0, errors: 1 },
      evaluated: { verdicts: [failed('accounting', 1)] },
    });
    const summary = summaryOf([{}, late(9, { nodeFailures, evaluated: { verdicts: [passed('overstay')] } }), rejected]);
    expect(summary).toMatchObject({ grants: 100, durationMs: 2000, nodeFailures: [failure('OOM', 'no memory')] });
    expect(summary.verdicts).toEqual([passed('mutual-exclusion'), passed('overstay')]);
  });
});

describe('the free keys', () => {
  it('take the median of their rates and costs, and add up their counts', () => {
    const costs = (factor: number) => ({
      acquireWaits: factor,
      releaseWaits: 2 * factor,
      acquireRoundTrips: 3 * factor,
      clientCpuUs: 40 * factor,
      busiestServerCpuUs: null,
    });
    const histograms = histogramsWith({ service: [9], release: [4] });
    const counted = { commands: 400, roundTrips: 300 };
    const free = freeKeysOf([
      { ...counted, locks: 50, acquireP50Us: 70, refused: 1, more: { costs: costs(1), histograms } },
      { ...counted, locks: 400, errors: { DOWN: 2, RESET: 4 }, more: { costs: costs(2) } },
      { ...counted },
    ]);
    expect(summaryOf([], { free, plan: { external: { redis: [] } } }).freeKey).toEqual({
      failedShare: null,
      isWatched: true,
      ...costs(1.5),
      throughputHz: 200,
      acquireUs: expect.objectContaining({ max: 9 }) as unknown,
      releaseUs: expect.objectContaining({ max: 4 }) as unknown,
      grants: 300,
      failed: 7,
      commandsPerGrant: 4,
      roundTripsPerGrant: 3,
      isLocal: false,
      windows: [
        { generation: 0, throughputHz: 100, acquireP50Us: 70 },
        { generation: 1, throughputHz: 800, acquireP50Us: null },
        { generation: 2, throughputHz: 200, acquireP50Us: null },
      ],
    });
  });

  it.each([
    [1, null],
    [0, 0],
  ])('with %i grants outside the measured time have the rate %s', (grants, hz) => {
    expect(summaryOf([], { free: freeKeysOf([{ locks: 0, grants }]) }).freeKey?.throughputHz).toBe(hz);
  });

  it.each([
    [0, []],
    [300, ['lockbench was suspended for 300ms in the uncontended phase, so that throughput is too low']],
    [2001, []],
  ])('name each incident once, and a pause of %i ms if the run stays valid', (standstillMs, notes) => {
    const free = freeKeysOf([{ more: { standstillMs } }, { more: { standstillMs } }], ['the lock threw']);
    expect(summaryOf([], { free }).incidents).toEqual(['the lock threw', ...notes]);
  });
});
