/** The report for a file of calls, if several calls or holds have changed. */
import { expect, it } from 'vitest';
import type { LockFinding, Story, ThresholdResult } from '../../contract/index.js';
import type { Hold } from '../../measure/compare/calls/document.js';
import { regressionsOf } from '../../measure/compare/calls/regressions.js';
import { caseLinesOf, csvRowsOf, linesOf, remarksOf } from '../shared/lines.testing.js';
import { regressionText } from './calls-page.js';
import { at, call, pageOf } from './calls.testing.js';

const hold = (name: string, roundTrips: number, more: Partial<Hold> = {}): Hold =>
  call('', { name, roundTrips, ...more }).holds[0];
const holding = (name: string, ...holds: Hold[]) => call(name, {}, { holds });
const holdRows = (page: ReturnType<typeof pageOf>): string[] =>
  linesOf(page.blocks[0]).filter((line) => line.includes(' holds '));
const pay = call('pay');

it.each<[Partial<Hold>, Partial<Hold>, string, string]>([
  [{}, { roundTrips: 29 }, '29 round trips instead of 3', '33 calls per second instead of 250'],
  [
    {},
    { roundTrips: 9, requests: [{ text: 'GET', count: 6, place: null }] },
    '9 round trips instead of 3, because it sends "GET" 6 times',
    '100 calls per second instead of 250',
  ],
  [{ sleepMs: 6 }, { roundTrips: 39 }, '39 ms instead of 9', '25 calls per second instead of 100'],
  [{ sleepMs: 6 }, { roundTrips: 43, sleepMs: 6 }, '49 ms instead of 9', '20 calls per second instead of 100'],
])('tells how long a hold has become, from %j to %j', (before, now, length, rate) => {
  expect(regressionsOf([call('pay', before)], [call('pay', now)]).map(regressionText)).toEqual([
    `pay holds order:* for ${length}. With 1 ms for a round trip, one such lock allows ${rate}`,
  ]);
});

it('marks only the hold that has changed, in the call in which it has changed', () => {
  const before = [
    holding('pay', hold('a', 2), hold('b', 30), hold('c', 4)),
    holding('ship', hold('a', 5), hold('b', 6)),
  ];
  const now = [holding('pay', hold('a', 20), hold('b', 3)), holding('ship', hold('a', 7), hold('b', 8))];
  expect(holdRows(pageOf(before, now))).toEqual([
    'pay holds a | 2 round trips | 20 round trips | ✗ worse [violation]',
    'pay holds b | 30 round trips | 3 round trips | ✓ better [good]',
    'pay holds c | 4 round trips | -',
    'ship holds a | 5 round trips | 7 round trips',
    'ship holds b | 6 round trips | 8 round trips',
  ]);
});

it('fails a hold with two losses of which only one is accepted', () => {
  const now = call('pay', { roundTrips: 9, blocks: ['pay'] });
  const [longer, shared] = regressionsOf([pay], [now]);
  const page = pageOf([pay], [now], { regressions: [{ ...longer, excuse: 'accepted' }, shared] });
  const keepsOut = 'pay now keeps out calls of pay for other ids while it holds order:* (app.ts:3)';
  expect(page.answer).toEqual([
    `${keepsOut}.`,
    'If you want this, add --accept cost.sharedLocks:pay=1',
    `Accepted: ${regressionText(longer)}.`,
  ]);
  expect(holdRows(page)).toEqual(['pay holds order:* | 3 round trips | 9 round trips, all ids | ✗ worse [violation]']);
  expect(caseLinesOf(page).slice(1)).toEqual([
    `passed | cost | cost.hold:pay | ${regressionText(longer)} | app.ts:3`,
    `failure | cost | cost.sharedLocks:pay | ${keepsOut} | app.ts:3`,
  ]);
});

it('adds up the effects of a hold that is gone', () => {
  const effects = [2, 3].map((count) => ({ text: `mail ${count}`, count, place: at(9) }));
  const page = pageOf([call('pay', { effects })], [holding('pay')]);
  expect(holdRows(page)).toEqual(['pay holds order:* | 3 round trips, 5 effects | -']);
});

it('has only the new figures if main lacks the file', () => {
  const page = pageOf(null, [pay], { whyNoBaseline: 'main lacks it' });
  expect(linesOf(page.blocks[0])).toEqual([
    'now',
    'pay: round trips | 5',
    'pay: connections at once | 1',
    'pay holds order:* | 3 round trips',
  ]);
  expect(caseLinesOf(page)).toEqual(['passed | validity | search for mistakes', 'skipped | cost | pay']);
  expect(csvRowsOf(page)[0]).toMatchObject({ cost: 'cost.roundTrips', baseline: null, candidate: 5 });
});

it('skips a call that fails, and has a case for each threshold', () => {
  const thresholds = [{ text: 'cost.hold<9ms', ok: true } as ThresholdResult];
  const failing = call('pay', {}, { failure: 'it throws' });
  const page = pageOf([pay], [failing], { thresholds, whyUndecided: 'pay now fails', notTested: [], exitCode: 6 });
  expect(page.answer).toEqual(['shop: not decided, because pay now fails.']);
  expect(caseLinesOf(page)).toEqual([
    'error | validity | search for mistakes | pay now fails',
    'skipped | cost | pay | it throws',
    'passed | threshold | cost.hold<9ms',
  ]);
  expect(remarksOf(page.blocks[0])).toEqual(['✓ cost.hold<9ms', 'main is a. Now is b.']);
});

it('has the facts of its document', () => {
  expect(
    pageOf([pay], [pay], { partial: true, startedAt: 'noon', folder: 'results/one', orders: [1, 40] }),
  ).toMatchObject({
    intro: ['Costs are counted in virtual time, for one call from the state of setup. The search played 1 order.'],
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

it('names a question by its rule, and only once', () => {
  const question = finding({ isQuestion: true, excuse: 'other-order' });
  expect(pageOf([pay], [pay], { notes: [question, question] }).answer.at(-1)).toBe(
    'Questions: other-order of pay. To see more: npx lockbench simulate',
  );
});

it.each<[Partial<LockFinding>, string]>([
  [{}, ''],
  [{ file: 'C:/app.ts', place: 'C:/app.ts:12' }, ' | C:/app.ts:12'],
])('a new mistake of one call with %j is a failure', (more, place) => {
  const story = { text: 'pay,pay', events: [] } as unknown as Story;
  const newMistakes = [finding({ text: 'it pays twice', accept: 'race:pay', story, ...more })];
  expect(caseLinesOf(pageOf([], [], { newMistakes, exitCode: 5 }))[1]).toBe(
    `failure | mistake | race:pay | pay has a new mistake: it pays twice [race]${place}`,
  );
});
