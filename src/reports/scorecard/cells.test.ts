import { describe, expect, it } from 'vitest';
import type { ScorecardCell } from '../../scorecard/cell.js';
import type { ScorecardRow } from '../../scorecard/row.js';
import type { Table } from '../shared/page.js';
import { cell, cleanSearch, event, row } from './cards.testing.js';
import { cellFor, isUnexpected, legendOf, sessionNotes, wordsOf } from './cells.js';
import type { ScorecardEvent } from '../../scorecard/events.js';
import { fencingAdvice } from '../shared/advice.js';

const lock = row('a');
const predicted = (outcome: 'no lock' | 'BROKEN') => ({ prediction: { outcome, why: 'It has one server.' } });
const sessionMeaning =
  'The lock ends with its connection. A job that does not stop at once works beside the next holder.';

it('explains each word of a table once, from the worst to the best', () => {
  const meanings = [
    ['HELD TWICE', 'Two jobs ran at the same time.'],
    ['if job stops', sessionMeaning],
    ['after', 'The lock worked again after this time, and was not seen to be held twice.'],
    ['BROKEN', 'Two clients had the lock at once, one got it after its lease, or a token did not grow.'],
    ['stale write', expect.stringContaining(fencingAdvice)],
    ['unavailable', 'No client could get the lock until the fault ended. It was never held twice.'],
    [
      'data safe',
      'A client tried to write after its lease, and was rejected by storage that checks fencing tokens on reads and writes.',
    ],
    ['not decided', 'The test says nothing about the lock.'],
    ['not tested', 'The test did not run.'],
    ['-', 'This set-up cannot get the event.'],
  ];
  const cells = meanings.map(([word]) => ({ text: `${word} 2 of 5`, level: 'warning' }) as const).reverse();
  expect(legendOf([...cells, ...cells])).toEqual(
    meanings.map(([text, meaning]) => ({ cell: { text, level: 'warning' }, meaning })),
  );
});

it('explains "if job stops" in a note if any legend has it', () => {
  const table = (...words: string[]) => ({ legend: legendOf(words.map((text) => ({ text }))) }) as Table;
  expect(sessionNotes([{} as Table, table('after', 'if job stops')])).toEqual([`if job stops: ${sessionMeaning}`]);
  expect(sessionNotes([{} as Table, table('after')])).toEqual([]);
});

it.each<[boolean, ScorecardCell]>([
  [true, cell('kill', 'held', predicted('no lock'))],
  [false, cell('kill', 'held', { ...predicted('no lock'), simulated: true })],
  [true, cell('kill', 'held', { ...predicted('BROKEN'), simulated: true })],
  [true, cell('kill', 'BROKEN', { ...predicted('no lock'), simulated: true })],
  [false, cell('kill', 'held', { simulated: true })],
  [false, cell('kill', 'not decided', predicted('BROKEN'))],
])('calls a result unexpected: %s (case %#)', (answer, given) => expect(isUnexpected(given)).toBe(answer));

describe('the words of a cell', () => {
  const session = { endsWithSession: true } as const;

  it.each<[string, ScorecardCell, Partial<ScorecardRow>]>([
    ['if job stops', cell('reset', 'held'), session],
    ['if job stops', cell('promote-lagging', 'held'), session],
    ['one holder', cell('delayed-restart', 'held'), session],
    ['HELD TWICE', cell('restart', 'BROKEN'), session],
    ['one holder', cell('restart', 'held'), { ...session, lockTest: cleanSearch }],
  ])('are "%s" for a lock of a session (case %#)', (text, given, more) => {
    expect(wordsOf(row('a', [], more), given, 1).text).toBe(text);
  });

  it('warn about a lock that rests on its session', () => {
    expect(wordsOf(row('a', [], session), cell('restart', 'held'), 1)).toEqual({
      text: 'if job stops',
      level: 'warning',
    });
  });

  it.each<[string, ScorecardCell]>([
    ['HELD TWICE', cell('kill', 'BROKEN', { rule: 'overlap', trials: 70 })],
    ['unavailable 1 of 3', cell('kill', 'no lock', { trials: 3, outcomes: { 'no lock': 1, held: 2 } })],
    ['one holder', cell('kill', 'held', { trials: 3, outcomes: { held: 3 } })],
    ['no recovery', event('server dies', 'no lock', { outageMs: 0 })],
  ])('are "%s" after four trials', (text, given) => expect(wordsOf(lock, given, 4).text).toBe(text));
});

describe('the explanation of a cell', () => {
  const eventWith = (given?: ScorecardCell): ScorecardEvent => ({
    title: 'power fails',
    text: 'It is dark.',
    when: '',
    tables: [],
    cellOf: () => given,
    canHappen: ({ backend }) => backend === 'etcd',
  });
  const title = 'a: power fails';

  it('tells a test that does not apply from one that cannot run', () => {
    expect(cellFor(lock, eventWith(), 1)).toEqual({
      text: '-',
      detail: { title, texts: ['It is dark.', 'This set-up cannot get the event.'] },
    });
    expect(cellFor({ ...lock, backend: 'etcd' }, eventWith(), 1)).toEqual({
      text: 'not tested',
      level: 'warning',
      detail: {
        title,
        texts: ['It is dark.', 'This can happen to the lock, but the scorecard has no such test for it.'],
      },
    });
  });

  it('has the reason right after the meaning if no prediction came true', () => {
    const { detail } = cellFor(lock, eventWith(cell('kill', 'not tested', { why: 'no server' })), 1);
    expect(detail?.texts).toEqual(['It is dark.', 'The test did not run. Reason: no server.']);
  });

  it.each<[Partial<ScorecardCell>, string]>([
    [
      { trials: 2 },
      'Tested in 2 trials in real time. With so few trials, an unsafe lock can pass by chance. --trials 10 repeats each test.',
    ],
    [
      { trials: 1200, simulated: true, story: ['A locks.'] },
      'Tested in virtual time, so the result is the same on every machine. The fault came at another step in each of 1,200 stories.',
    ],
  ])('has the method, the story and the command of %j', (more, method) => {
    expect(cellFor(lock, eventWith(cell('kill', 'held', more)), 1)).toEqual({
      text: 'one holder',
      isGood: true,
      detail: {
        title,
        texts: ['It is dark.', 'The lock was never held twice.', method],
        story: more.story ?? [],
        command: 'again',
      },
    });
  });
});
