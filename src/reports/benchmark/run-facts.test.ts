import { expect, it } from 'vitest';
import type { RunResult, ThresholdResult } from '../../contract/index.js';
import { runsWithoutLock } from '../../measure/metrics/warnings/troubles.js';
import {
  cleanGrants,
  createFinding,
  detectionPowerOf,
  hasFaults,
  hasPassed,
  libraryOf,
  nounOf,
  roundsWord,
  sentencesOf,
  shortNamesOf,
  shownFaults,
  trialsText,
  wasHit,
} from './run-facts.js';
import { control, etcd, failed, fault, passed, run, undecided, type RunChanges } from './testing.js';
import { assess } from '../../measure/metrics/assessment.js';

it('takes only a run without servers and without a promise for the control run', () => {
  const { topology, claims } = control(1);
  const runs = [control(1), run('a', { topology }), run('b', { claims })];
  expect(runs.map(runsWithoutLock)).toEqual([true, false, false]);
});

const met: ThresholdResult = {
  text: 'grants>1',
  metric: 'grants',
  operator: '>',
  limit: 1,
  unit: 'count',
  observed: 2,
  ok: true,
  why: '',
};

it.each<[boolean, RunChanges]>([
  [true, { thresholds: [met] }],
  [false, { thresholds: [met, { ...met, ok: false }] }],
  [false, { verdicts: [passed('accounting'), failed('overstay', 1)] }],
  [false, { grants: 0 }],
])('says that a run has passed: %s in case %#', (has, changes) => expect(hasPassed(run('a', changes))).toBe(has));

it('counts the locks whose names have more than 40 characters together', () => {
  const long = 'x'.repeat(34);
  const groups = [['a', long], ['ab', long], ['a', `a@${long}`], [long + long]];
  expect(groups.map((names) => shortNamesOf(names.map((name) => run(name))))).toEqual([
    `a and ${long}`,
    '2 locks',
    '2 runs',
    long + long,
  ]);
});

it('gives each text once, with all locks that have it', () => {
  const runs = [run('a', { incidents: ['x', 'y'] }), run('b'), run('c', { incidents: ['x'] })];
  expect(sentencesOf(runs, ({ incidents }) => incidents)).toEqual(['a and c: x.', 'a: y.']);
});

it('tells faults that were planned, that had an effect, and that the time series shows', () => {
  const faults = [fault(), fault({ round: 2, effective: false }), fault({ round: 2, startedMs: null })];
  const [hit, missed] = [run('a', { faults, seriesRound: 2 }), run('b', { faults: [faults[1]] })];
  expect([hasFaults([run('c'), missed]), hasFaults([run('c')])]).toEqual([true, false]);
  expect([hit, missed].map(wasHit)).toEqual([true, false]);
  expect(shownFaults(hit)).toEqual([faults[1]]);
});

it('has the words for calls, rounds and trials', () => {
  const calls = { calls: [], locks: [], hottestKeys: [], pool: null, servers: null, leftOut: [] };
  const trials = { count: 1, violated: 0 };
  expect([run('a'), run('b', { calls })].map(nounOf)).toEqual(['acquire', 'call']);
  expect([roundsWord(run('a')), roundsWord(run('b', { trials }), 1)]).toEqual(['rounds', 'trial']);
  expect(trialsText(trials)).toBe('0 of 1 trial');
});

it('names the client, or else the library, or else the kind of server', () => {
  const clientOptions = { library: 'grpc' };
  const runs = [run('a', { clientOptions }), run('b', { ...etcd, clientOptions }), run('c', etcd)];
  expect(runs.map(libraryOf)).toEqual(['ioredis', 'grpc', 'etcd']);
});

it('counts the grants that were checked, and those that passed', () => {
  const verdicts = [
    passed('accounting', 90),
    passed('assumptions', 80),
    passed('mutual-exclusion', 60),
    passed('mutual-exclusion-recheck', 70),
  ];
  const runs = [verdicts, [undecided('assumptions', ''), failed('mutual-exclusion', 1)]].map((all) =>
    run('a', { verdicts: all, grants: 50 }),
  );
  expect(runs.map((one) => assess(one).checkedAcquires)).toEqual([80, 50]);
  expect(runs.map(cleanGrants)).toEqual([70, 0]);
});

it('ends only a finding of several sentences with a full stop', () => {
  const texts = ['one', 'one. Two', 'one. Two.'].map((text) => createFinding('note', null, text).text);
  expect(texts).toEqual(['one', 'one. Two.', 'one. Two.']);
});

const verdicts = [
  failed('mutual-exclusion', 30),
  failed('mutual-exclusion-recheck', 50),
  failed('lost-updates', 90),
  passed('assumptions', 200),
];

it.each<[RunResult[], RunResult['detectionPower']]>([
  [[run('a'), { ...control(1), verdicts }], { grants: 200, violationsPer1000: 250 }],
  [[{ ...control(1), grants: 0 }, run('a')], { grants: 1204, violationsPer1000: 412 }],
  [[run('a', { detectionPower: null })], null],
])('takes the detection power from a control run with grants, or else from a lock: case %#', (runs, power) =>
  expect(detectionPowerOf(runs)).toEqual(power),
);
