import { describe, expect, it } from 'vitest';
import type { ScorecardCell } from '../../scorecard/cell.js';
import { events } from '../../scorecard/events.js';
import type { ScorecardRow } from '../../scorecard/row.js';
import { currentCell } from '../../stored/scorecard-words.js';
import { fencingAdvice } from '../shared/advice.js';
import { cell, cleanSearch, event, row } from './cards.testing.js';
import { cellFor, missedPrediction, resultOf } from './cells.js';
import { cellOf, isUnsafe, legendOf, terms } from './vocabulary.js';

const predicted = (outcome: 'no lock' | 'BROKEN') => ({ prediction: { outcome, why: 'It has one server.' } });
const shown = (given: ScorecardCell, trials = 1, more: Partial<ScorecardRow> = {}) =>
  cellOf(resultOf(row('a', [given], more), given, trials));

it('writes a term in capitals, and colours it red, exactly if it is unsafe', () => {
  const unsafe = terms.filter((term) => isUnsafe({ term }));
  expect(terms.filter((term) => term === term.toUpperCase())).toEqual(unsafe);
  expect(terms.filter((term) => cellOf({ term }).level === 'violation')).toEqual(unsafe);
});

it('explains each term that appears once, from worst to best, and then the count of trials', () => {
  const results = [
    { term: 'down', time: '1.0s' },
    { term: 'down', time: '3.0s' },
    { term: 'TWO HOLDERS', trials: [2, 5] },
  ] as const;
  const legend = legendOf(results, 'TTL 1s');
  expect(legend.map(({ cell }) => cell.text)).toEqual(['TWO HOLDERS', 'down 1.0s', '2 of 5']);
  expect(legend.map(({ meaning }) => meaning.includes('TTL 1s'))).toEqual([false, true, false]);
});

it.each<[string, ScorecardCell]>([
  ['TWO HOLDERS', cell('kill', 'BROKEN')],
  ['TWO HOLDERS', cell('kill', 'BROKEN', { rule: 'overlap' })],
  ['LATE GRANT', cell('kill', 'BROKEN', { rule: 'granted-late' })],
  ['BAD TOKEN', cell('kill', 'BROKEN', { rule: 'fence-not-growing' })],
  ['BROKEN', cell('kill', 'BROKEN', { rule: 'renewal-stops' })],
  ['STALE WRITE', cell('kill', 'late write')],
  ['fenced', cell('kill', 'refused')],
  ['inconclusive', cell('kill', 'not decided')],
  ['ok', cell('kill', 'held', { outageMs: 0 })],
  ['ok*', cell('kill', 'held')],
  ['down <0.1s', cell('kill', 'held', { outageMs: 30 })],
  ['down 1.0s', cell('kill', 'held', { outageMs: 1040 })],
  ['ok', event('job throws', 'held')],
  ['partly down', event('network splits', 'held', { outageMs: 0 })],
  ['blocked', event('network splits', 'no lock', { outageMs: 4000 })],
  ['blocked', cell('kill', 'no lock', { outcomes: { 'no lock': 1 } })],
  ['blocked', event('server dies', 'no lock', { ...predicted('no lock'), outageMs: 9000 })],
  ['not released', event('job throws', 'no lock')],
  ['not released', event('holder crashes', 'no lock', predicted('no lock'))],
  ['down >5s', event('holder crashes', 'no lock', { outageMs: 5900 })],
  ['no recovery', event('server dies', 'no lock')],
])('has the cell "%s" (case %#)', (text, given) => expect(shown(given).text).toBe(text));

it.each<[string, ScorecardCell['outcome'], string, number?]>([
  ['after 12.0ms', 'held', '12.0ms', 12],
  ['does not wait', 'held', 'does not wait'],
  ['told after 0.9s', 'held', 'aborted 0.9s', 910],
  ['told late, after 1.4s', 'late write', 'ABORTED LATE 1.4s', 1390],
  ['no signal', 'late write', 'NOT ABORTED'],
  ['extend fails', 'held', 'extend fails'],
  ['process ends', 'no lock', 'process exits'],
  ['locked up to 0.3s', 'held', 'down 0.3s', 310],
  ['locked for over 12s', 'no lock', 'down >12s', 12_900],
  ['locked until TTL', 'no lock', 'down until TTL', 30_000],
  ['no timeout in 12s', 'no lock', 'no timeout', 12_000],
  ['of a later version', 'late write', 'STALE WRITE'],
])('labels the stored words "%s"', (words, outcome, text, ms) =>
  expect(shown(currentCell(cell('story', outcome, { words, ...(ms !== undefined && { ms }) }))).text).toBe(text),
);

it.each(['BROKEN', 'late write', 'no lock', 'not decided', 'not tested'] as const)(
  'never shows %s as good',
  (outcome) => {
    expect(shown(cell('kill', outcome)).isGood).toBeUndefined();
  },
);

describe('a lock that ends with its session', () => {
  const session = { endsWithSession: true } as const;

  it.each<[string, ScorecardCell, Partial<ScorecardRow>]>([
    ['UNSAFE UNLESS ABORTED', cell('reset', 'held'), session],
    ['UNSAFE UNLESS ABORTED', cell('promote-lagging', 'held'), session],
    ['UNSAFE UNLESS ABORTED', cell('restart', 'held'), { lockTest: { ...cleanSearch, endsWithConnection: true } }],
    ['ok*', cell('delayed-restart', 'held'), session],
    ['TWO HOLDERS', cell('restart', 'BROKEN'), session],
    ['ok*', cell('restart', 'held'), { ...session, lockTest: cleanSearch }],
  ])('is "%s" (case %#)', (text, given, more) => expect(shown(given, 1, more).text).toBe(text));

  it('stays unsafe if one trial was blocked', () => {
    const given = cell('restart', 'held', { trials: 3, outcomes: { held: 2, 'no lock': 1 } });
    expect(shown(given, 3, session).level).toBe('violation');
  });
});

it.each<[string, ScorecardCell]>([
  ['TWO HOLDERS', cell('kill', 'BROKEN', { simulated: true, trials: 70 })],
  ['TWO HOLDERS 1 of 4', cell('kill', 'BROKEN', { trials: 4, outcomes: { BROKEN: 1, held: 3 } })],
  ['blocked 1 of 3', cell('kill', 'held', { trials: 3, outcomes: { 'no lock': 1, held: 2 } })],
  ['ok*', cell('kill', 'held', { trials: 3, outcomes: { held: 3 } })],
])('has the cell "%s" after four trials', (text, given) => expect(shown(given, 4).text).toBe(text));

it.each<[boolean, ScorecardCell]>([
  [true, cell('kill', 'held', predicted('no lock'))],
  [false, cell('kill', 'held', { ...predicted('no lock'), simulated: true })],
  [true, cell('kill', 'held', { ...predicted('BROKEN'), simulated: true })],
  [true, cell('kill', 'BROKEN', { ...predicted('no lock'), simulated: true })],
  [false, cell('kill', 'held', { simulated: true })],
  [false, cell('kill', 'no lock', predicted('no lock'))],
  [false, cell('kill', 'not decided', predicted('BROKEN'))],
])('calls a result unexpected: %s (case %#)', (answer, given) =>
  expect(missedPrediction(given) !== undefined).toBe(answer),
);

describe('the explanation of a cell', () => {
  const explained = (given: ScorecardCell) => cellFor(row('a'), { ...events[1], cellOf: () => given }, 1);

  it.each<[ScorecardCell, ...(RegExp | string)[]]>([
    [cell('story', 'held')],
    [cell('story', 'late write'), fencingAdvice],
    [cell('story', 'no lock', { symptom: 'it hung' }), /it hung/],
    [cell('kill', 'not tested', { ...predicted('no lock'), why: 'no server' }), /^Reason: no server\.$/],
    [currentCell(cell('kill', 'not tested', { why: 'no job began in a trial story' })), /no job started/],
    [cell('kill', 'no lock', predicted('no lock')), /^It has one server\.$/, /1 trial on the wall clock\.$/],
    [cell('kill', 'held', { trials: 9 }), /9 trials .* by chance/],
    [cell('kill', 'held', { trials: 10 }), /10 trials on the wall clock\.$/],
    [cell('kill', 'held', { ...predicted('no lock'), simulated: true, trials: 70 }), /simulated clock.* 70 test cases/],
    [cell('kill', 'BROKEN', { simulated: true }), /every machine\.$/],
  ])('says how much case %# proves', (given, ...texts) => {
    const { detail, remark } = explained(given);
    expect(detail?.texts.slice(2)).toEqual(texts.map((one): unknown => expect.stringMatching(one)));
    expect(remark).toBeUndefined();
  });

  it('has the broken rule, the missed prediction, the trace and the command', () => {
    const given = cell('kill', 'BROKEN', { ...predicted('no lock'), rule: 'renewal-stops', story: ['A locks.'] });
    const { detail, remark } = explained(given);
    expect(detail).toMatchObject({ title: 'a: job throws', story: ['A locks.'], command: 'again' });
    expect(detail?.texts.slice(0, 2)).toEqual([events[1].text, expect.stringContaining('despite automatic renewal')]);
    expect(remark).toBe('expected: blocked');
  });
});
