import { describe, expect, it } from 'vitest';
import type { LockFindingName } from '../../contract/index.js';
import type { ScorecardRow } from '../../scorecard/row.js';
import { caseLinesOf, csvRowsOf, linesOf, textsOf } from '../shared/lines.testing.js';
import type { Block, Page } from '../shared/page.js';
import { cell, cleanSearch, event, groupsOf, loadResult, pageOf, row } from './cards.testing.js';
import { bugBlocks, problemBlocks, warningBlocks } from './own-lock.js';
import { scorecardPage } from './page.js';

const load = { rateHz: 100, holdMs: 10, keys: 4, clients: 8, latencyMs: [] };
const known = row('known', [event('job throws', 'held')]);
const own = row('own', [cell('cut', 'held'), event('job throws', 'held')], { lockTest: cleanSearch });
const withBug = { ...own, lockTest: { ...cleanSearch, findings: [{ name: 'overlap', isMistake: true }] } } as const;
const single = row('single', [
  cell('restart-empty', 'BROKEN', {
    prediction: { outcome: 'no lock', why: 'It has one server.' },
    outageMs: 40,
    refusedOperations: 2,
    trials: 3,
  }),
  cell('pause-before-write', 'late write'),
  cell('clock-jump', 'not decided', { why: 'it missed' }),
  cell('cut', 'held', { outageMs: 900 }),
  cell('slow', 'held', { why: 'by luck' }),
  event('server dies', 'no lock'),
]);

function nameOf(block: Block): string {
  if (block.kind === 'table') return [block.label, ...block.columns.map(({ title }) => title)].join(' | ');
  return 'label' in block ? block.label : (block.title ?? 'hint');
}

const namesOf = ({ blocks }: Page): string[] => blocks.map((one) => `${nameOf(one)}${one.isDetail ? ' (detail)' : ''}`);
const listsIn = ({ blocks }: Page): string[][] => blocks.filter(({ kind }) => kind === 'facts').map(linesOf);

it('passes on the facts of the run', () => {
  const card = {
    schemaVersion: 1,
    startedAt: 'at noon',
    trials: 3,
    partial: false,
    full: false,
    rows: [single],
  } as const;
  expect(scorecardPage(card, 0, 'Node 20', 'results/1')).toMatchObject({
    startedAt: 'at noon',
    environment: 'Node 20',
    folder: 'results/1',
    document: card,
    partial: null,
    intro: [expect.stringContaining('3 times'), expect.anything(), 'single: one Redis server.'],
    suites: [{ name: 'single', properties: { servers: 1, trials: 3 } }],
  });
  expect(pageOf([], { partial: true })).toMatchObject({ partial: expect.stringContaining('interrupted'), intro: [] });
});

it('gives CI only the faults, and a spreadsheet all cells, with their stored values', () => {
  const page = pageOf([single]);
  expect(caseLinesOf(page)).toEqual([
    'failure | fault | restart-empty | BROKEN',
    'failure | fault | pause-before-write | late write',
    'skipped | fault | clock-jump | not decided: it missed',
    'passed | fault | cut',
    'passed | fault | slow',
  ]);
  expect(page.suites[0].summary).toMatch(/^restart-empty: TWO HOLDERS, .*, server dies: no recovery$/);
  expect(csvRowsOf(page)[0]).toEqual({
    lock: 'single',
    fault: 'restart-empty',
    outcome: 'BROKEN',
    predicted: 'no lock',
    outageMs: 40,
    refusedOperations: 2,
    trials: 3,
    why: '',
    command: 'again',
    event: null,
  });
  expect(csvRowsOf(page)[5]).toMatchObject({ outcome: 'no lock', event: 'server dies' });
});

describe('the blocks', () => {
  const advice = 'Recommendation';
  const unmeasured = row('a', [], { freeLockUs: null });
  const unsafeAnyway = row('a', [cell('kill', 'BROKEN')], { hasMistake: true, breaksWithoutFault: 'again' });

  const first = 'lock | servers | server dies | two holders after';
  const withLoad = first.replace('servers', 'servers | wait p99 | failed');

  it.each<[string, Parameters<typeof pageOf>, string[]]>([
    ["a user's lock", [[own]], [first, 'fault | own', advice, 'scenario | own']],
    [
      'it and a generated one',
      [[own], { known }],
      [first, 'scenario | own | known', 'fault | own (detail)', `${advice} (detail)`],
    ],
    ['these two after a failure', [[own], { known }, 5], [first, 'fault | own', advice, 'scenario | own | known']],
    ['these two with a load', [[own], { known, load }], [withLoad, 'fault | own', advice, 'scenario | own | known']],
    ["a user's lock in second place", [[known, own]], [first, 'fault | known | own', advice]],
    ["a user's lock without events", [[{ ...own, cells: [cell('cut', 'held')] }]], [first, 'fault | own', advice]],
    ["a user's lock with a bug", [[withBug, known]], ['bug', 'hint', first, 'fault | known', advice]],
    ['a lock that is unsafe without a fault', [[unsafeAnyway, known]], [first, 'fault | known', advice]],
    ['one measured lock of two', [[unmeasured, known]], [first, 'fault | a | known', advice]],
    ['no measured lock', [[unmeasured]], [first, 'fault | a']],
  ])('of %s', (_, given, names) => expect(namesOf(pageOf(...given))).toEqual(names));

  it('include the load, without the locks that have a bug', () => {
    const rows = [withBug, known].map((one) => ({ ...one, underLoad: loadResult() }));
    expect(pageOf(rows, { load }).blocks[5]).toMatchObject({ label: 'lock', rows: [{ label: 'known' }] });
  });

  it('list all faults with a legend for --full, then unexpected results and tests without a result', () => {
    const [all, legend, unexpected, open] = listsIn(pageOf([single], { full: true })).map((lines) => lines.slice(1));
    expect(all).toEqual([
      'single | TWO HOLDERS: restart-empty',
      'single | STALE WRITE: pause-before-write',
      'single | down: cut (0.9s)',
      'single | ok*: slow',
      'single | inconclusive: clock-jump',
    ]);
    expect(legend.map((line) => line.split(' | ')[0])).toEqual([
      'TWO HOLDERS',
      'STALE WRITE',
      'down',
      'ok*',
      'inconclusive',
    ]);
    expect(unexpected).toEqual([expect.stringMatching(/TWO HOLDERS, but expected blocked\..* It has one server\.$/)]);
    expect(open).toEqual([expect.stringMatching(/clock jumps: inconclusive\. Reason: it missed$/)]);
  });

  it('group the tests without a result by their reason', () => {
    const [missed, absent] = [{ why: 'it missed' }, { why: 'no server' }];
    const cells = [
      cell('cut', 'not decided', missed),
      cell('kill', 'not tested', absent),
      event('job throws', 'not decided', missed),
    ];
    expect(listsIn(pageOf([row('a', cells)]))[0].slice(1)).toEqual([
      'a | cut; job throws: inconclusive. Reason: it missed',
      'a | a primary is down for 3s: not tested. Reason: no server',
    ]);
  });
});

describe('the notes', () => {
  const alwaysIn = (...given: Parameters<typeof pageOf>) =>
    pageOf(...given).notes?.flatMap(({ shown, text }) => (shown === 'always' ? text : []));

  it('name a missing server, and a lock that is unsafe without a fault, once each', () => {
    const missing = row('a', [cell('kill', 'not tested', { why: 'no etcd' })], { missing: 'no etcd' });
    const rows = [missing, row('b', [], { breaksWithoutFault: 'its command' })];
    expect(alwaysIn(rows)).toEqual([
      'a was not tested: no etcd.',
      expect.stringMatching(/^b .*without a fault.*its command/),
    ]);
    expect(listsIn(pageOf(rows))).toEqual([]);
  });

  it('give the condition of a design only together with its table', () => {
    const hasCondition = (exitCode: number) =>
      alwaysIn([own, row('etcd')], { known }, exitCode)?.some((text) => text.startsWith('etcd: '));
    expect([0, 5].map(hasCondition)).toEqual([false, true]);
  });

  it('say how to see the first fault that broke a lock', () => {
    const cells = [event('server dies', 'BROKEN'), cell('slow', 'held'), cell('cut', 'BROKEN'), cell('kill', 'BROKEN')];
    expect(textsOf(pageOf([row('a', cells)])).filter((text) => text.includes('--explain'))).toEqual([
      expect.stringMatching(/scorecard --explain a:cut$/),
    ]);
  });
});

describe("a user's lock", () => {
  it('gets a hint for the servers of the first lock with a bug, whose name the diagnostic gives', () => {
    expect(bugBlocks([known, own, { ...withBug, strategy: 'b', topology: 'quorum' }])).toMatchObject([
      { kind: 'diagnostic', name: '[overlap] in b' },
      { lines: [{ text: expect.stringMatching(/--like redlock$/) }] },
    ]);
  });

  it.each<[LockFindingName, boolean]>([
    ['no-renewal', true],
    ['never-reconnects', true],
    ['works-after-disconnect', true],
    ['kept-after-failure', true],
    ['no-stories', true],
    ['stuck', false],
  ])('has the warning %s only in the full report if it has a table: %s', (name, isDetail) => {
    const lockTest = { ...cleanSearch, findings: [{ name, isMistake: false }] };
    const placeWith = (cells: ScorecardRow['cells']) => warningBlocks([{ ...own, lockTest, cells }])[0].isDetail;
    expect([own.cells, own.cells.slice(0, 1)].map(placeWith)).toEqual([isDetail, false]);
  });

  it('gets what was observed and a command for each problem, and the shared ones only in the full report', () => {
    const shared = event('connection breaks', 'BROKEN', { command: 'first' });
    const lock = { ...own, cells: [shared, event('planned switch', 'no lock', { symptom: 'READONLY' })] };
    const blocks = problemBlocks(lock, { rows: [lock], known: row('known', [shared]), trials: 1 });
    expect(blocks.map((block) => [block.isDetail, ...groupsOf(block).flat()])).toEqual([
      [undefined, 'Observed | READONLY', 'Reproduce | again'],
      [true, 'Reproduce | first'],
    ]);
  });
});
