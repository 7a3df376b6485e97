/** The report for an application test, if several calls or holds have changed. */
import { expect, it } from 'vitest';
import type { LockFinding, TestCaseTrace, ThresholdResult } from '../../../contract/index.js';
import type { Hold } from '../../compare/document.js';
import { regressionsOf } from '../../compare/regressions.js';
import { caseLinesOf, csvRowsOf } from '../../../reports/shared/lines.testing.js';
import { acceptOf, caseNamesOf, resultsOf, rowsOf } from '../../../reports/comparison/against.testing.js';
import { regressionText } from './calls-changes.js';
import { at, call, pageOf } from './calls.testing.js';

const hold = (name: string, roundTrips: number, more: Partial<Hold> = {}): Hold =>
  call('', { name, roundTrips, ...more }).holds[0];
const holding = (name: string, ...holds: Hold[]) => call(name, {}, { holds });
const holdRows = (page: ReturnType<typeof pageOf>): string[] => rowsOf(page).filter((line) => line.includes(' holds '));
const pay = call('pay');

it.each<[Partial<Hold>, Partial<Hold>, string, string]>([
  [{}, { roundTrips: 29 }, '29ms instead of 3ms', '33 calls per second instead of 250'],
  [
    {},
    { roundTrips: 9, requests: [{ text: 'GET', count: 6, place: null }] },
    '9ms instead of 3ms',
    '100 calls per second instead of 250, because pay sends "GET" 6 times',
  ],
  [{}, { sleepMs: 96 }, '99ms instead of 3ms', '10 calls per second instead of 250 (pay sleeps for 96ms of that time)'],
  [{ sleepMs: 6 }, { roundTrips: 39 }, '39ms instead of 9ms', '25 calls per second instead of 100'],
  [{ sleepMs: 6 }, { roundTrips: 43, sleepMs: 6 }, '49ms instead of 9ms', '20 calls per second instead of 100'],
])('says how long a hold has become, from %j to %j', (before, now, length, rate) => {
  expect(regressionsOf([call('pay', before)], [call('pay', now)]).map(regressionText)).toEqual([
    `pay holds order:* for ${length}, which limits each such lock to ${rate}`,
  ]);
});

it('marks only the hold that has changed, in the call in which it has changed', () => {
  const before = [
    holding('pay', hold('a', 2), hold('b', 30), hold('c', 4)),
    holding('ship', hold('a', 5), hold('b', 6)),
  ];
  const now = [holding('pay', hold('a', 20), hold('b', 3)), holding('ship', hold('a', 7), hold('b', 8))];
  expect(holdRows(pageOf(before, now))).toEqual([
    'pay holds a | 2ms | 20ms | ✗ regressed [violation]',
    'pay holds b | 30ms | 3ms | ✓ improved [good]',
    'pay holds c | 4ms | -',
    'ship holds a | 5ms | 7ms',
    'ship holds b | 6ms | 8ms',
  ]);
});

it('fails a hold with two losses of which only one is accepted', () => {
  const now = call('pay', { roundTrips: 9, blocks: ['pay'] });
  const [longer, shared] = regressionsOf([pay], [now]);
  const page = pageOf([pay], [now], { regressions: [{ ...longer, excuse: 'accepted' }, shared] });
  expect(acceptOf(page)).toBe('--accept cost.sharedLocks:pay=1');
  expect(rowsOf(page).slice(2, 4)).toEqual([
    'pay holds order:* | 3ms | 9ms | accepted',
    'pay: order:* blocks other ids | no | yes | ✗ regressed [violation]',
  ]);
  expect(caseNamesOf(page).slice(1)).toEqual([
    'passed | cost | cost.hold:pay | app.ts:3',
    'failure | cost | cost.sharedLocks:pay | app.ts:3',
  ]);
});

it('adds up the effects of a hold that is gone', () => {
  const effects = [2, 3].map((count) => ({ text: `mail ${count}`, count, place: at(9) }));
  const page = pageOf([call('pay', { effects })], [holding('pay')]);
  expect(rowsOf(page)).toContain('pay: side effects within order:* | 5 | - | ✓ improved [good]');
});

it('has only the new figures if main lacks the file', () => {
  const page = pageOf(null, [pay], { whyNoBaseline: 'main lacks it' });
  expect(rowsOf(page)).toEqual([
    'this change',
    'bugs found | none',
    'pay holds order:* | 3ms',
    'pay: round trips | 5',
    'pay: PostgreSQL connections | 1',
  ]);
  expect(Object.values(resultsOf(page))).toEqual(['none found', 'not compared', 'not checked']);
  expect(caseLinesOf(page)).toEqual(['passed | validity | search for mistakes', 'skipped | cost | pay']);
  expect(csvRowsOf(page)[0]).toMatchObject({ cost: 'cost.roundTrips', baseline: null, candidate: 5 });
});

it('skips a call that fails, and has a case for each threshold', () => {
  const thresholds = [{ text: 'cost.hold<9ms', ok: true, observed: 3000, unit: 'us' } as ThresholdResult];
  const failing = call('pay', {}, { failure: 'it throws' });
  const page = pageOf([pay], [failing], { thresholds, whyUndecided: 'pay now fails', notTested: [], exitCode: 6 });
  expect(page.answer).toEqual(['Reason: pay now fails.']);
  expect(caseLinesOf(page)).toEqual([
    'error | validity | search for mistakes | pay now fails',
    'skipped | cost | pay | it throws',
    'passed | threshold | cost.hold<9ms',
  ]);
  expect(resultsOf(page)).toMatchObject({ Bugs: 'inconclusive', Thresholds: 'all met' });
});

it('has the facts of its document', () => {
  expect(
    pageOf([pay], [pay], { partial: true, startedAt: 'noon', folder: 'results/one', orders: [1, 40] }),
  ).toMatchObject({
    intro: [expect.stringContaining('ran 1 interleaving.')],
    partial: 'the comparison was interrupted',
    repeat: null,
    environment: '',
    startedAt: 'noon',
    folder: 'results/one',
    suites: [{ properties: { revision: 'main', commit: 'a', exitCode: 0 } }],
  });
});

const finding = (more: Partial<LockFinding>): LockFinding => ({
  name: 'race',
  isMistake: true,
  calls: ['pay'],
  ...more,
});

it('shows the duration of a transaction as not checked', () => {
  const inTransaction = (roundTrips: number) => [
    call('pay', { kind: 'transaction', name: 'a transaction', roundTrips }),
  ];
  const page = pageOf(inTransaction(3), inTransaction(30));
  expect(rowsOf(page).at(-1)).toBe('pay holds a transaction | 3ms | 30ms');
  expect(resultsOf(page)).toEqual({ Bugs: 'no new bugs', 'For information': 'not checked' });
});

it.each<[Partial<LockFinding>, string]>([
  [{}, ''],
  [{ file: 'C:/app.ts', place: 'C:/app.ts:12' }, ' | C:/app.ts:12'],
])('a new bug of one call with %j is a failure', (more, place) => {
  const story = { text: 'pay,pay', events: [] } as unknown as TestCaseTrace;
  const newMistakes = [finding({ text: 'it pays twice', accept: 'race:pay', story, ...more })];
  expect(caseLinesOf(pageOf([], [], { newMistakes, exitCode: 5 }))[1]).toBe(
    `failure | mistake | race:pay | new bug [race] in pay: it pays twice${place}`,
  );
});
