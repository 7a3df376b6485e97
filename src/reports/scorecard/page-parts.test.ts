/** Which sentences and tables a scorecard has, and where it shows them. */
import { describe, expect, it } from 'vitest';
import type { LockFindingName } from '../../contract/index.js';
import type { LoadResult } from '../../scorecard/load.js';
import type { ScorecardRow } from '../../scorecard/row.js';
import { linesOf, textsOf } from '../shared/lines.testing.js';
import { lockNotes } from '../shared/lock-findings.js';
import type { Note, Page } from '../shared/page.js';
import { cell, cleanSearch, event, pageOf, row } from './cards.testing.js';
import { scorecardPage } from './page.js';

const load = { rateHz: 100, holdMs: 10, keys: 4, clients: 8, latencyMs: [] };
const known = row('known', [event('job throws', 'held')]);
const own = row('own', [cell('cut', 'held'), event('job throws', 'held')], { lockTest: cleanSearch });
const withMistake = { ...own, lockTest: { ...cleanSearch, findings: [{ name: 'overlap', isMistake: true }] } } as const;
const designAnswer = 'No test showed two holders.';

const notesIn = ({ notes = [] }: Page, place: Note['shown']): string[] =>
  notes.filter(({ shown }) => shown === place).map(({ text }) => text);

/** Names a table of events by its locks, and other blocks by their heads. */
const headsOf = ({ blocks }: Page): string[] =>
  blocks.map((block) => `${linesOf(block)[0]}${block.isDetail === true ? ' (detail)' : ''}`);

it('passes on the facts of the run, and gives CI a suite for each lock', () => {
  const rows = [row('a', [cell('kill', 'held', { why: 'by luck' })], { servers: 5 })];
  const card = { schemaVersion: 1, startedAt: 'at noon', trials: 3, partial: false, full: false, rows } as const;
  const page = scorecardPage(card, 0, 'Node 20', 'results/1');
  expect(page).toMatchObject({
    startedAt: 'at noon',
    environment: 'Node 20',
    folder: 'results/1',
    document: card,
    repeat: null,
    intro: ['Each lock was tested 3 times with each fault.', 'a: one Redis server.'],
  });
  expect(page.suites).toEqual([
    {
      name: 'a',
      summary: 'kill: one holder',
      durationMs: 0,
      properties: { servers: 5, trials: 3 },
      cases: [{ name: 'kill', group: 'fault', outcome: 'passed', message: '' }],
    },
  ]);
});

it('gives a spreadsheet the name of an event', () => {
  expect(pageOf([known]).csvTable.rows).toEqual([
    ['known', 'failover', 'held', null, null, 0, 1, '', 'again', 'job throws'],
  ]);
});

describe('the tables', () => {
  const advice = 'to protect | use | code';

  it.each<[string, Parameters<typeof pageOf>, string[]]>([
    ['a lock of the user', [[own]], ['event | own', 'event | own', advice]],
    [
      'a lock of the user beside a known one',
      [[own], { known }],
      ['event | own | known', 'event | own (detail)', `${advice} (detail)`],
    ],
    ['these two with a load', [[own], { known, load }], ['event | own | known', 'event | own', advice]],
    ['a lock of the user in second place', [[known, own]], ['event | known | own', advice]],
    ['a lock of the user without events', [[{ ...own, cells: [cell('cut', 'held')] }]], ['event | own', advice]],
    ['a lock of the user with a mistake', [[withMistake, known]], ['event | known', advice]],
    ['one measured lock of two', [[row('a', [], { freeLockUs: null }), known]], ['event | a | known', advice]],
  ])('of %s', (_, given, heads) => expect(headsOf(pageOf(...given))).toEqual(heads));

  it('include the load, without the locks that have a mistake', () => {
    const underLoad = { time: 'virtual', carries: true, mostHz: null, waitUs: { p50: 1, p99: 2 } } as LoadResult;
    const { blocks } = pageOf(
      [withMistake, known].map((one) => ({ ...one, underLoad })),
      { load },
    );
    expect(blocks[1]).toMatchObject({ label: 'under your load', rows: [{ label: 'known' }] });
  });

  it('end with the tests without a result, grouped by their reason', () => {
    const [missed, absent] = [{ why: 'it missed' }, { why: 'no server' }];
    const cells = [
      cell('cut', 'not decided', missed),
      cell('kill', 'not tested', absent),
      event('job throws', 'not decided', missed),
    ];
    expect(linesOf(pageOf([row('a', cells)]).blocks.at(-1)!)).toEqual([
      'Tests without a result',
      'a | cut; job throws: not decided. Reason: it missed',
      'a | server down for 3 s: not tested. Reason: no server',
    ]);
  });
});

describe('the sentence about the designs', () => {
  it.each<[string, boolean, Parameters<typeof pageOf>]>([
    ['one measured lock of two', true, [[row('a', [], { freeLockUs: null }), known]]],
    ['a lock of the user', false, [[own]]],
    ['a load', false, [[known], { load }]],
    ['only a lock with a mistake', false, [[withMistake]]],
  ])('is shown for %s: %s', (_, isShown, given) => {
    expect(textsOf(pageOf(...given)).includes(designAnswer)).toBe(isShown);
  });

  it('follows the news of an interruption', () => {
    expect(textsOf(pageOf([known], { partial: true })).slice(0, 2)).toEqual([
      'The scorecard was interrupted, so some tests are missing.',
      designAnswer,
    ]);
  });
});

it('leads with a load that no lock can sustain', () => {
  expect(pageOf([], { load: { ...load, keys: 1 } }).answer).toEqual([
    'No lock can sustain 100 jobs of 10ms per second on 1 key with 8 clients.',
  ]);
});

it.each<[ScorecardRow[], string[]]>([
  [[row('a', [cell('kill', 'held')])], []],
  [[row('a'), known], ['The times rest on short timers: TTL 1s.']],
  [
    [row('a', [cell('kill', 'held', { timer: { backend: 'etcd', ms: 250 } })])],
    ['The times rest on short timers: a 250ms.'],
  ],
])('names the timers on which the times rest (case %#)', (rows, notes) => {
  expect(notesIn(pageOf(rows), 'always')).toEqual(notes);
});

it('moves the timers to the full report together with the designs', () => {
  expect(notesIn(pageOf([own], { known }), 'in full report')[0]).toBe('The times rest on short timers: TTL 1s.');
});

it('explains "if job stops" only for a table on the first screen', () => {
  const session = row('b', [cell('restart', 'held')], { backend: 'postgres', endsWithSession: true });
  const isExplained = (exitCode: number): boolean =>
    textsOf(pageOf([own, session], { known }, exitCode)).some((text) => text.startsWith('if job stops'));
  expect([0, 5].map(isExplained)).toEqual([false, true]);
});

it('shows a missing server on the first screen', () => {
  expect(notesIn(pageOf([row('a', [], { missing: 'no etcd' })]), 'always')).toEqual(['a was not tested: no etcd']);
});

it('tells how to see the first fault that broke a lock', () => {
  const cells = [event('server dies', 'BROKEN'), cell('slow', 'held'), cell('cut', 'BROKEN'), cell('kill', 'BROKEN')];
  expect(textsOf(pageOf([row('a', cells)])).filter((text) => text.includes('--explain'))).toEqual([
    'On the web page, a click on a cell shows what happened. In a terminal: npx lockbench scorecard --explain a:cut',
  ]);
});

it.each<LockFindingName>([
  'no-renewal',
  'never-reconnects',
  'works-after-disconnect',
  'kept-after-failure',
  'no-stories',
])('moves the note %s to the full report only if the table has events', (name) => {
  const lockTest = { ...cleanSearch, findings: [{ name, isMistake: false }] };
  const [text] = lockNotes('own', lockTest);
  const placesOf = (cells: ScorecardRow['cells']) =>
    pageOf([{ ...own, lockTest, cells }]).notes?.flatMap((note) => (note.text === text ? note.shown : []));
  expect([own.cells, own.cells.slice(0, 1)].map(placesOf)).toEqual([['in full report'], ['always']]);
});

it('does not count the stories of a search that has not reported them', () => {
  expect(textsOf(pageOf([own])).filter((text) => text.startsWith('The search tried'))).toEqual([]);
});
