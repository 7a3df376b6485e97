import { describe, expect, it } from 'vitest';
import type { LockTest, NodeFailure, RunResult } from '../../contract/index.js';
import { because } from '../../verify/checks/shared/verdict.js';
import {
  failed,
  fault,
  freeKey,
  point,
  quorum,
  round,
  run,
  sentinel,
  type RunChanges,
} from '../../reports/benchmark/testing.js';
import {
  dueHzOf,
  hasLostTooManyServers,
  hasNoFreeRate,
  hasNoRate,
  invalidity,
  missedRateBeforeFault,
  pileUp,
  refusedWrites,
} from './run-validity.js';

const paced = (load: Partial<RunResult['load']>, more: RunChanges = {}): RunResult =>
  run('a', {
    load: { shape: 'rate', targetHz: 100, achievedHz: 100, ...load },
    attempts: 1000,
    tries: 1000,
    commandsPerGrant: 2,
    ...more,
  });
const growing = { series: [1, 2, 3].map((second) => point(second, { backlog: 20 * second, meanUs: 9000 })) };
const nothing = { grants: 0, grantsInWindow: 0 };
const failover = (worksMs: number | null, recovery = 'recovered'): RunChanges => ({
  faults: [fault()],
  failover: { worksMs, recovery } as never,
});

it.each<[string, RunResult, ...string[]]>([
  ['two missing requests of 50', paced({ targetHz: 5, achievedHz: 4.8 + 1e-9 })],
  ['three missing requests of 50', paced({ targetHz: 5, achievedHz: 4.7 }), 'arrivals-per-second'],
  ['fewer random arrivals than the average', paced({ shape: 'random', achievedHz: 90 }, { attempts: 900 })],
  ['a growing backlog', paced({}, growing), 'the requests arrived faster than they completed'],
  ['a rate that a failover has cost', paced({ achievedHz: 50 }, failover(5000))],
  ['a missed rate without an outage', paced({ achievedHz: 50 }, failover(0)), 'arrivals-per-second'],
  [
    'an open failover',
    run('a', failover(null, 'not decided')),
    'it ended too early to tell whether the lock recovers from the failover',
  ],
  ['grants only for the warm-up', paced({ achievedHz: 9 }, { grants: 0 }), 'arrivals-per-second'],
  ['no grant at a rate', paced({ achievedHz: 9 }, nothing), 'arrivals-per-second', 'nothing-granted'],
  ['no grant in 1 s', run('a', { ...nothing, durationMs: 1000 }), 'nothing-granted'],
  ['no grant in less time', run('a', { ...nothing, durationMs: 999, errors: { DOWN: 0 } }), 'too-short'],
  ['no grant in less than three jobs', run('a', { ...nothing, holdMs: 3400 }), 'too-short'],
  [
    'only errors in a short time',
    run('a', { ...nothing, durationMs: 9, errors: { DOWN: 0, RESET: 1 } }),
    'nothing-granted',
  ],
  [
    'only error replies in a short time',
    run('a', { ...nothing, durationMs: 9, nodeFailures: [{ node: 0, code: 'ERR', count: 1 }] }),
    'nothing-granted',
  ],
  ['no answer in a short time', run('a', { ...nothing, durationMs: 9, unknown: 1 }), 'nothing-granted'],
  ['only free keys so far', run('a', { ...nothing, freeKey: freeKey() })],
  ['only grants of free keys', run('a', { ...nothing, freeKey: freeKey(), repeats: [round(1, 0)] }), 'nothing-granted'],
  ['an empty round', run('a', { repeats: [round(1, 5), round(2, 0)] }), 'nothing-granted'],
  ['an empty short round of a default run', run('a', { freeKey: freeKey(), repeats: [round(1, 5), round(2, 0)] })],
  ['too few operations', run('a', { operations: 3001, repeats: [round(1, 5)] }), 'grants-in-all'],
  ['a lost server', run('a', { unreachable: ['primary'], outages: [], series: [point(1)] }), 'servers-gone'],
])('evaluates a run with %s', (_, given, ...reasons) => {
  expect(invalidity(given).map((one) => ('what' in one ? one.what : 'text' in one && one.text))).toEqual(reasons);
});

it('expects a growing backlog in a ramp, a burst, a fault, and behind a rare long job', () => {
  const spread = { ...growing, holdSpread: [[1, 900]] } as const;
  const ignored = [
    paced({ rampToHz: 900 }, growing),
    paced({ shape: 'bursts' }, growing),
    paced({ shape: 'replay' }, growing),
    paced({}, { ...growing, faults: [fault()] }),
    paced({}, spread),
    run('a', growing),
  ];
  expect(ignored.filter(pileUp)).toEqual([]);
  expect(pileUp(paced({ targetHz: 500 }, spread))).toBe(true);
});

it('does not count the burst that a fault has interrupted', () => {
  const more = {
    thinkMs: 2000,
    faults: [fault({ startedMs: 3100 })],
    series: [point(1), point(2, {}, { grants: 10, failed: 90 }), point(3, {}, { grants: 0 })],
  };
  expect(['bursts', 'rate'].map((shape) => missedRateBeforeFault(paced({ shape, achievedHz: 50 }, more)))).toEqual([
    false,
    true,
  ]);
  expect(dueHzOf(paced({ shape: 'bursts' }, { attempts: 875 }))).toBe(87.5);
});

describe('the reasons why a run is not valid', () => {
  const count = (what: string, seen: number, expected: number) => ({ kind: 'count', what, seen, expected, key: null });
  const text = (words: string) => ({ kind: 'text', text: words });
  const missed = fault({ effective: false, whyNoEffect: 'nobody was cut off' });
  const withoutEffect = { ...because('fault-without-effect', ['cut']), text: 'nobody was cut off' };
  const [tooShort, nothingGranted] = [because('too-short'), because('nothing-granted')];
  const twoRounds = { repeats: [round(1, 5), round(2, 6)] };

  it.each<[string, RunChanges, ...object[]]>([
    [
      'failed checks of the measurement',
      { verdicts: [failed('accounting', 1, ['first', 'second']), failed('overstay', 1), failed('assumptions', 1)] },
      text('first'),
      text('assumptions: fail'),
    ],
    ['a long pause on free keys', { freeKey: freeKey({ standstillMs: 2001 }) }, count('standstill-ms', 2001, 2000)],
    ['a missed rate', paced({ achievedHz: 70 }), count('arrivals-per-second', 70, 100)],
    ['all operations', { ...twoRounds, operations: 1500 }],
    ['too few operations', { ...twoRounds, operations: 1501 }, count('grants-in-all', 3000, 3002)],
    ['a lost server', { unreachable: ['primary'] }, because('servers-gone', ['primary'])],
    ['empty rounds', { repeats: [round(1, 0), round(2, 5), round(3, 0)] }, because('nothing-granted', ['1', '3'])],
    ['only empty rounds', { ...nothing, repeats: [round(1, 0), round(2, 0)] }, nothingGranted],
    ['grants only after its one round', { repeats: [round(1, 0)] }, tooShort],
    ['grants only after the free keys', { freeKey: freeKey({ throughputHz: null }) }, tooShort],
    ['an interruption after such free keys', { ...nothing, freeKey: freeKey({ throughputHz: null }) }],
    ['no grant, not even on free keys', { ...nothing, freeKey: freeKey({ grants: 0 }) }, nothingGranted],
    ['grants only for the warm-up of a closed loop', { grants: 0 }, tooShort],
    [
      'a missed fault in an open failover',
      { ...failover(null, 'not decided'), faults: [fault(), missed] },
      withoutEffect,
    ],
    ['a missed fault in a short time', { ...nothing, durationMs: 9, faults: [missed] }, tooShort, withoutEffect],
  ])('with %s', (_, changes, ...reasons) => expect(invalidity(run('a', changes))).toEqual(reasons));

  const keptAfterJob = [
    { name: 'release-without-effect', ms: 9000 },
    { name: 'kept-after-job', ms: 400 },
  ];
  const tested = (test: object): RunChanges => ({
    holdMs: 600,
    lockTest: { findings: [], ...test } as unknown as LockTest,
  });

  it.each<[string, RunChanges, number]>([
    ['its jobs', tested({}), 1800],
    ['its jobs and the time in which it stays locked', tested({ findings: keptAfterJob }), 3000],
    ['its jobs and its hand-over', tested({ findings: keptAfterJob, handOverMs: 100 }), 2100],
  ])('blame a lock without grants only after three times %s', (_, changes, leastMs) => {
    const runs = [leastMs - 1, leastMs].map((durationMs) => run('a', { ...nothing, ...changes, durationMs }));
    expect(runs.map(invalidity)).toEqual([[tooShort], [nothingGranted]]);
  });

  it.each([
    [1, nothingGranted],
    [null, tooShort],
  ])('depend on the %s requests of a short run that reached no server', (unreachable, reason) => {
    const refused = { busy: 0, tooLate: 0, unreachable };
    expect(invalidity(run('a', { ...nothing, durationMs: 9, refused }))).toEqual([reason]);
  });

  const blocked = { grants: 0, faults: [fault()] };

  it.each<[string, RunChanges, ...object[]]>([
    ['served only requests of the warm-up before its fault', {}],
    ['had no fault', { faults: [] }, tooShort],
    ['had no grant at all', nothing, nothingGranted],
    [
      'had grants in another round',
      { grants: 1, repeats: [round(1, 5), round(2, 0)] },
      because('nothing-granted', ['2']),
    ],
  ])('for a blocked run that %s', (_, changes, ...reasons) => {
    expect(invalidity(run('a', { ...blocked, ...changes }))).toEqual(reasons);
  });
});

describe('lost servers', () => {
  const outages = (...ended: boolean[]) => ended.map((hasEnded) => ({ round: 1, fromMs: 0, untilMs: 900, hasEnded }));
  const stopped = [point(1), point(2), point(3, {}, { grants: 0 })];
  const working = { outages: [], series: [point(1, {}, { grants: 0 }), point(2, {}, { grants: 0 }), point(3)] };

  it.each<[string, RunChanges, boolean]>([
    ['two of five', { ...quorum, unreachable: ['1', '2'] }, false],
    ['three of five', { ...quorum, ...working, unreachable: ['1', '2', '3'] }, true],
    ...(['sentinel', 'replicated', 'redis-cluster'] as const).map((kind): [string, RunChanges, boolean] => [
      `the old primary of a working ${kind} setup`,
      { ...working, topology: { ...sentinel.topology, kind } },
      false,
    ]),
    ['a primary in a result without outages', { series: working.series }, true],
    ['a primary, and no grants at the end', { outages: [], series: stopped }, true],
    ['a primary, and no points', { outages: [] }, true],
    ['a primary, and outages that have ended', { outages: outages(true, true), series: stopped }, false],
    ['a primary, and an outage without an end', { outages: outages(true, false), series: stopped }, true],
  ])('are too many with %s', (_, changes, isTooMany) => {
    expect(hasLostTooManyServers(run('a', { ...sentinel, unreachable: ['primary'], ...changes }))).toBe(isTooMany);
  });

  it('include those that refuse writes, unless a fault explains it', () => {
    const failure = (node: number, code: NodeFailure['code']): NodeFailure => ({ node, code, count: 1 });
    const two = [failure(0, 'OOM'), failure(0, 'MISCONF'), failure(1, 'OOM')];
    const three = [...two, failure(2, 'READONLY')];
    const refusedIn = (all: NodeFailure[], more: RunChanges = {}) =>
      refusedWrites(run('a', { ...quorum, nodeFailures: [...all, failure(4, 'TIMEOUT')], ...more }));
    expect([refusedIn(two), refusedIn(three), refusedIn(three, { faults: [fault()] })]).toEqual([[], three, []]);
  });
});

it.each<[string, RunChanges, boolean]>([
  ['all rounds are empty', {}, true],
  ['one round has grants', { repeats: [round(1, 0), round(2, 5)] }, false],
  ['there is no round', { repeats: [] }, false],
  ['no client ever acquired the lock', { grants: 0 }, false],
  ['a fault explains it', { faults: [fault()] }, false],
])('the rate is unknown if %s', (_, changes, isUnknown) => {
  expect(hasNoRate(run('a', { repeats: [round(1, 0), round(2, 0)], ...changes }))).toBe(isUnknown);
});

it('the rate on free keys is unknown only if there were grants', () => {
  const all = [null, freeKey(), freeKey({ throughputHz: 0 }), freeKey({ throughputHz: 0, grants: 0 })];
  expect(all.map((one) => hasNoFreeRate(run('a', { freeKey: one })))).toEqual([false, false, true, false]);
});
