import { describe, expect, it } from 'vitest';
import {
  defaultRetry,
  type LockFinding,
  type LockTest,
  type Result,
  type RunResult,
  type ThresholdResult,
} from '../../contract/index.js';
import { cleanSearch } from '../scorecard/cards.testing.js';
import { statementsOf, tableNotes } from './answer.js';
import { shop } from './call-figures.testing.js';
import {
  answerOf,
  control,
  failed,
  failing,
  fault,
  freeKey,
  nothingMeasured,
  passed,
  point,
  result,
  round,
  run,
  undecided,
  type RunChanges,
} from './testing.js';

/** Expects the statements in this order. Each pattern matches a text such as "always: a: the clients got". */
function expectOrder(of: Result, patterns: readonly RegExp[], comparison?: readonly string[]): void {
  const lines = statementsOf(of, comparison).map(({ shown, text }) => `${shown}: ${text}`);
  expect(lines).toEqual(patterns.map((pattern): unknown => expect.stringMatching(pattern)));
}

const speed = /^if it fits: a: 16 clients get/;
const clean = /^if it fits: No lock was held/;
const missed = /^always: 1 of 1 threshold was not met/;
const incomplete = /^always: The results are incomplete: it crashed\. The results cover only the time before that\.$/;
const partial = { partial: true, endedEarly: 'it crashed' };
const thresholds: ThresholdResult[] = [
  { text: 'x', metric: 'grants', operator: '>', limit: 1, unit: 'count', observed: 0, ok: false, why: '' },
];
const behind = { load: { shape: 'rate', targetHz: 200, achievedHz: 100 }, cancelled: 0, attempts: 31_204 };
const ramp = { ...behind, load: { ...behind.load, rampToHz: 300 }, series: [point(1, {}, { wantedHz: 300 })] };
const searched = (test: Partial<LockTest>): RunChanges => ({ lockTest: { ...cleanSearch, ...test } });
const grave: LockFinding = { name: 'never-reconnects', isMistake: false, text: 'it stays away' };
const untested = searched({ untested: ['waiting'] });
const search = /^always: a: not decided: clients that wait\.$/;

describe('the statements of a report', () => {
  it.each<[string, RunChanges, ...RegExp[]]>([
    ['no problem', {}, speed, clean],
    ['one client', { contenders: 1 }, /^if it fits: a: 1 client gets/, /^always: Not decided/],
    [
      'nothing else to say',
      { grants: 1, attempts: 7, throughputHz: null },
      /^always: a: the clients got 1 lock\.$/,
      clean,
    ],
    ['lost requests', failing(5), speed, /^always: A wait also ends/, clean, /^in full report: a: of 100 requests/],
    [
      'a fault',
      { faults: [fault()] },
      /^always: After the fault cut/,
      /^in full report: No lock was held/,
      /^in full report: a: the fault cut .* ran/,
    ],
    ['a missed rate', behind, /^always: a: the run reached only/, speed, clean],
    [
      'a missed rate and a lost server',
      { ...behind, unreachable: ['x'] },
      /^always: a: the results of this run are not valid/,
      /the run reached only/,
      speed,
      clean,
    ],
    ['a lost server', { unreachable: ['x'] }, /^always: a: the results of this run are not valid/, speed, clean],
    [
      'jobs that were cut short',
      { cutShortJobs: 4, thresholds },
      missed,
      /the lease ended before the job/,
      speed,
      clean,
    ],
    ['a ramp', { ...ramp, cutShortJobs: 4 }, /^always: a: clients do not wait/, /the lease ended/, clean],
    ['a ramp and a missed threshold', { ...ramp, thresholds }, missed, /^always: a: clients do not wait/, clean],
    [
      'a ramp and a fault',
      { ...ramp, faults: [fault()] },
      /After the fault/,
      /shows no capacity/,
      /No lock was held/,
      /the fault cut .* ran/,
    ],
    ['a missed rate and a missed threshold', { ...behind, thresholds }, /reached only/, missed, speed, clean],
    ['a passed search', { ...untested, verdicts: [passed('real-jobs'), undecided('other', '')] }, speed, search],
    ['an open search', { ...untested, verdicts: [passed('accounting'), undecided('real-jobs', '')] }, search, speed],
    [
      'a grave note',
      searched({ findings: [grave], untested: ['waiting'] }),
      /^always: a: it stays away/,
      speed,
      search,
      clean,
    ],
    [
      'a mistake in the code',
      searched({ findings: [grave, { name: 'story', isMistake: true }] }),
      /^always: To get a correct lock for your app: .* --like single$/,
      speed,
      clean,
    ],
    [
      'a cost that grows',
      searched({
        growth: { figures: [{ name: 'growth.keys.commands', small: 2, large: 90, grows: true }], missing: {} },
      }),
      speed,
      /^always: a: with 100,000 other keys, each job sends 90 commands instead of 2\.$/,
      clean,
    ],
    [
      'zones',
      { zones: { roundTripsMs: [3], servers: [['x']], raisedMs: { timeout: 70 } }, freeLockUs: 3400 },
      /^if it fits: With zones 3ms away/,
      clean,
      /^in full report: Timeouts that are raised/,
    ],
  ])('have their order with %s', (_, changes, ...patterns) => expectOrder(result([run('a', changes)]), patterns));

  it('are empty without a run', () => expectOrder(result([], partial), []));

  it('begin with a broken lock, then an invalid run, and name the run without a lock after the speed', () => {
    const runs = [
      { ...control(9), attempts: 13_053 },
      run('b', { unreachable: ['x'] }),
      run('a', { verdicts: [failed('mutual-exclusion', 1)], contenders: 1 }),
    ];
    expectOrder(result(runs, partial), [
      /^always: a: two clients held/,
      /^always: b: the results of this run are not valid/,
      incomplete,
      /^if it fits: Under this load/,
      /^always: Without a lock \(none\)/,
      /^always: No fault was tried/,
      /^if it fits: b: no lock was held/,
    ]);
  });

  it('use a given comparison, and then tell the search once for each design', () => {
    const runs = [run('a@x', untested), run('a@y', { ...untested, contenders: 1 })];
    expectOrder(result(runs), [/^if it fits: Given$/, search, /^always: a@x: no lock was held/], ['Given']);
  });

  it('keep a given comparison for the full report if a fault has hit one of the locks', () => {
    const runs = [run('a', { faults: [fault()] }), run('b')];
    expectOrder(result(runs), [/After the fault/, /^in full report: Given$/, /No lock was held/, / ran /], ['Given']);
  });

  it('leave out the speed if there is a stored run to compare with', () => {
    const times = { freeLockUs: null, meanWaitUs: null, throughputHz: null };
    const baseline = { path: 'old', strategy: 'a', startedAt: '', projectCommit: null, counts: [], times };
    expectOrder(result([run('a')], { baseline }), [/^always: a: not decided, because the two runs/, clean]);
  });

  it('name a fault that missed the calls of an app', () => {
    const faults = [fault({ effective: false }), fault({ name: 'kill', round: 2 })];
    const load = { ...run('').load, suggestedClients: 40 };
    expectOrder(result([shop({}, { faults, thresholds, load }), run('b')], partial), [
      /^always: shop: the fault cut had no effect, .*\.$/,
      missed,
      /^always: shop: 300 calls per second/,
      /^always: shop: this load needs more clients/,
      incomplete,
    ]);
  });
});

describe('a run in which no client got the lock', () => {
  const nodeFailures = [
    { node: 0, code: 'DOWN', count: 9 },
    { node: 0, code: 'NOSCRIPT', count: 4, message: 'No script. Use EVAL.' },
  ] as const;
  const refused = 'a: server 1 refused 4 commands: No script. Use EVAL.';
  const seconds =
    'a: the lock worked with a TTL of 1s, but not with --ttl 2.2s. If it needs whole seconds, as EX in Redis does, use --ttl 3s.';
  const repeats = [round(1, 0)];

  it.each<[RunChanges, ...string[]]>([
    [{ nodeFailures }, refused],
    [{ nodeFailures, grants: 1 }],
    [{ nodeFailures, freeKey: freeKey({ grants: 0 }) }],
    [{ nodeFailures, freeKey: freeKey({ grants: 1 }), repeats }],
    [{ nodeFailures, freeKey: freeKey({ grants: 0 }), repeats }, refused],
    [{ lockTest: cleanSearch, ttlMs: 2200 }, seconds],
    [{ lockTest: cleanSearch, ttlMs: 2000 }],
    [{ ttlMs: 2200 }],
  ])('gets the reasons that the records suggest: case %#', (changes, ...texts) => {
    const all = answerOf(result([run('a', { grants: 0, ...changes })]));
    expect(all.filter((text) => /refused|TTL/.test(text))).toEqual(texts);
  });
});

it.each([
  [{}, ''],
  [{ ttlMs: 50 }, ', with a TTL of 50ms'],
])('says why late releases were not tested with %j', (more, ttl) => {
  const lateHolders = { grants: 0, error: 'Bad TTL. Use 1s.', ...more };
  expect(answerOf(result([run('a', { lateHolders })]))[0]).toBe(
    `a: not decided: what happens if a client releases the lock after its lease has ended. In this part of the run${ttl}, no client got the lock: Bad TTL. Use 1s.`,
  );
});

describe('the notes about the main table', () => {
  const notesOf = (one: RunResult): string[] => tableNotes([one]).map(({ shown, text }) => `${shown}: ${text}`);
  /** The key is in use half of the time, so 20 of the 40 attempts meet another holder. */
  const unretried: RunChanges = {
    retry: { ...defaultRetry, limit: 3 },
    attempts: 40,
    tries: 40,
    throughputHz: 100,
    holdMs: 5,
    latencyUs: { acquire: nothingMeasured, release: nothingMeasured },
  };

  it.each<[RunChanges, boolean]>([
    [{}, true],
    [{ retry: { ...defaultRetry, kind: 'fixed' } }, true],
    [{ retry: { ...defaultRetry, minMs: 6 } }, true],
    [{ retry: { ...defaultRetry, maxMs: 600 } }, true],
    [{ tries: 41 }, false],
    [{ throughputHz: 99 }, false],
    [{ contenders: 1 }, false],
    [{ topology: control(1).topology, claims: control(1).claims }, false],
  ])('say that --retry was ignored from 20 conflicts without a retry: %j', (changes, isIgnored) => {
    expect(notesOf(run('a', { ...unretried, ...changes }))).toEqual(
      isIgnored ? ['always: a: --retry had no effect, because this lock decides by itself how clients wait.'] : [],
    );
  });

  it('say what a separate process adds to the time', () => {
    expect(notesOf(run('a', { clientOptions: { processRoundTripUs: 85 } }))).toEqual([
      'always: a: this lock runs in its own process. The communication with this process takes at least 85.0us of the time to get a lock.',
    ]);
  });
});
