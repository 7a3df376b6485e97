import { describe, expect, it } from 'vitest';
import type { CallFigures, CallsLoad, RunResult, SeriesPoint } from '../../contract/index.js';
import {
  failing,
  fault,
  latency,
  nothingMeasured,
  point,
  run,
  series,
  type RunChanges,
} from '../../reports/benchmark/testing.js';
import { call, callsLoad } from './call-figures.testing.js';
import {
  dueHzOf,
  fellBehindInFailover,
  invalidity,
  missedRateBeforeFault,
  overloadOfRun,
  pileUp,
  startedOnTime,
} from './run-validity.js';

type Load = Partial<RunResult['load']>;

/** 100 requests per second for 10 s, without retries. The key allows 500 per second. */
function paced(load: Load, more: RunChanges = {}): RunResult {
  const counts = { attempts: 1000, tries: 1000, commandsPerGrant: 2, ...failing(0) };
  return run('a', { load: { shape: 'rate', targetHz: 100, achievedHz: 100, ...load }, ...counts, ...more });
}

/** With retries, 50 requests can wait at this rate without an overload. */
const polling = { tries: 2000 };
const steady = [point(1), point(2), point(3)];
const growing = [1, 2, 3].map((second) => point(second, { backlog: 10 * second, meanUs: 9000 }));

it.each<[string, Load, RunChanges, boolean]>([
  ['99 % of the rate', { targetHz: 1000, achievedHz: 990 }, {}, true],
  ['less than 99 %', { targetHz: 1000, achievedHz: 989 }, {}, false],
  ['two missing requests', { targetHz: 5, achievedHz: 4.5 }, { durationMs: 4000 }, true],
  ['three missing requests', { targetHz: 5, achievedHz: 4.25 }, { durationMs: 4000 }, false],
  ['fewer random arrivals than were due', { shape: 'random', achievedHz: 110 }, { attempts: 1200 }, false],
  ['a ramp that falls behind', { achievedHz: 10, rampToHz: 900 }, {}, true],
  ['an unknown rate', { achievedHz: null }, {}, true],
  ['no planned rate', { shape: 'closed', targetHz: null, achievedHz: 1 }, {}, true],
])('a run with %s has started its requests on time', (_, load, more, isOnTime) => {
  expect(startedOnTime(paced(load, more))).toBe(isOnTime);
});

it('takes the due rate of an even load from the plan', () => {
  expect(dueHzOf(paced({}, { attempts: 875 }))).toBe(100);
});

describe('requests pile up', () => {
  const mixOf = (...all: SeriesPoint[][]): CallsLoad =>
    callsLoad({ calls: [call('old'), ...all.map((one) => call('pay', { series: one }))] });

  it('if one call of a mix falls behind', () => {
    const behind = paced({}, { series: steady, calls: mixOf(steady, growing) });
    expect(invalidity(behind)).toEqual([{ kind: 'text', text: 'the calls arrived faster than they completed' }]);
    expect(pileUp(paced({}, { series: growing, calls: mixOf(steady, steady) }))).toBe(false);
  });

  it('only beyond the standing queue of a polling lock', () => {
    expect([{}, polling].map((more) => pileUp(paced({}, { series: growing, ...more })))).toEqual([true, false]);
  });
});

describe('calls in a result without a backlog', () => {
  /** The calls take 1,000 us on average. */
  const waiting = (parts: Partial<CallFigures['partsUs']>, count = 10): CallFigures =>
    call('pay', { timeUs: latency(1000, 2000, 3000, count), partsUs: { ...call('').partsUs, ...parts } });
  const sessions = (blocked: number, inUse: number) => ({ sessions: { blocked, inUse, statement: null } });

  /** Of 10,000 calls, 9,400 and the errors have ended. 98 % less 1.5 times the root of 10,000 are 9,650. */
  function hasPiledUp(calls: Partial<CallsLoad>, errors = 249): boolean {
    const [first, second] = series([5000, 4000]);
    const points = [first, { ...second, failed: 400, errors }];
    return pileUp(paced({}, { attempts: 10_000, series: points, calls: callsLoad(calls) }));
  }

  it('have piled up if too few of them have ended', () => {
    const calls = [waiting({ lockWait: 900 })];
    expect([249, 250].map((errors) => hasPiledUp({ calls }, errors))).toEqual([true, false]);
  });

  it.each<[string, Partial<CallsLoad>, boolean]>([
    ['half of their time', { calls: [waiting({ lockWait: 500 })] }, false],
    ['more than half for a lock', { calls: [waiting({ lockWait: 501 })], ...sessions(0, 0) }, true],
    ['for a lock and a connection', { calls: [waiting({ lockWait: 300, poolWait: 201 })] }, true],
    ['in blocked sessions', { calls: [waiting({ database: 700 })], ...sessions(3, 4) }, true],
    ['in sessions that mostly work', { calls: [waiting({ database: 700 })], ...sessions(2, 4) }, false],
    ['for a database without known sessions', { calls: [waiting({ database: 900 })] }, false],
    ['45 % on average', { calls: [waiting({ lockWait: 600 }, 30), waiting({})] }, false],
    ['52.5 % on average', { calls: [waiting({ lockWait: 700 }, 30), waiting({})] }, true],
    ['beside an unused call', { calls: [waiting({ poolWait: 501 }), call('b', { timeUs: nothingMeasured })] }, true],
  ])('that wait %s', (_, calls, expected) => expect(hasPiledUp(calls)).toBe(expected));
});

describe('the overload of a run', () => {
  const open = { requests: { asked: 100, succeeded: 90, gaveUp: 0, failed: 0, open: 10 } };
  const mix = callsLoad({ calls: [call('old'), call('pay', { requests: failing(2).requests! })] });

  it.each<[string, RunResult, string | null]>([
    ['1 % of lost requests', paced({}, failing(1)), null],
    ['2 % of lost requests', paced({}, failing(2)), 'lost'],
    ['2 % of lost requests in one call', paced({}, { calls: mix }), 'lost'],
    ['open requests', paced({}, open), 'lost'],
    ['open requests of a polling lock', paced({}, { ...open, ...polling }), null],
    ['late requests', paced({ achievedHz: 50 }), 'backlog'],
    ['a growing backlog', paced({}, { series: growing }), 'backlog'],
    ['the highest rate of the key', paced({ targetHz: 500, achievedHz: 500 }), 'key'],
  ])('with %s', (_, given, overload) => expect(overloadOfRun(given)).toBe(overload));
});

describe('a rate was missed before the fault', () => {
  const at = (...starts: (number | null)[]): RunChanges => ({
    faults: starts.map((startedMs) => fault({ startedMs })),
  });
  /** Of 100 requests, 83 must end. */
  const ended = (grants: number, failed = 0): RunChanges => ({ series: [point(1, {}, { grants, failed })] });
  const stalled = { series: [...steady, point(4, {}, { grants: 0 })] };
  const bursts = { shape: 'bursts' };

  it.each<[string, Load, RunChanges, boolean]>([
    ['82 of 100 requests have ended', {}, ended(80, 2), true],
    ['83 of 100 requests have ended', {}, ended(80, 3), false],
    ['32 have ended, and 50 sleep', {}, { ...ended(32), ...polling }, true],
    ['33 have ended, and 50 sleep', {}, { ...ended(33), ...polling }, false],
    ['the points have no requests', {}, { series: series([0, 0]) }, false],
    ['there was no fault', {}, { ...ended(0), ...at() }, false],
    ['the run has caught up', { achievedHz: 100 }, ended(0), false],
    ['the key does not allow it', { targetHz: 500 }, {}, true],
    ['the key just allows it', { targetHz: 499 }, {}, false],
    ['a stall ends at the fault', {}, { ...stalled, ...at(4000) }, true],
    ['a stall ends after the first fault', {}, { ...stalled, ...at(5000, 3999) }, false],
    ['the fault has never begun', {}, { ...stalled, ...at(null) }, true],
    ['a whole burst has stalled', bursts, { ...stalled, ...at(4100), thinkMs: 2000 }, true],
    ['bursts without a pause have stalled', bursts, { ...stalled, ...at(4100), thinkMs: 0 }, true],
    ['the backlog has grown', {}, { series: growing, ...at(3000) }, true],
    ['the backlog is a standing queue', {}, { series: growing, ...at(3000), ...polling }, false],
    ['the backlog of bursts has grown', bursts, { series: growing, ...at(3000) }, false],
  ])('if %s', (_, load, more, isMissed) => {
    expect(missedRateBeforeFault(paced({ achievedHz: 50, ...load }, { ...at(2000), ...more }))).toBe(isMissed);
  });

  it('so a failover does not explain it', () => {
    const failover = { worksMs: null } as NonNullable<RunResult['failover']>;
    const runs = [100, 0].map((grants) => paced({ achievedHz: 50 }, { ...at(2000), ...ended(grants), failover }));
    expect(runs.map(fellBehindInFailover)).toEqual([true, false]);
  });
});
