import { describe, expect, it } from 'vitest';
import type { ScorecardCell } from '../../scorecard/cell.js';
import type { ScorecardRow } from '../../scorecard/row.js';
import { caseLinesOf, csvRowsOf, linesOf, remarksOf, textsOf } from '../shared/lines.testing.js';
import { aboutLock, adviceOf, recommendationOf } from './answers.js';
import { cell, cleanSearch, event, pageOf, row } from './cards.testing.js';
import { cellFor, wordsOf } from './cells.js';
import { events } from '../../scorecard/events.js';
import { eventTables } from './events.js';
import { ownAnswer } from './first-sentence.js';
import type { EventName } from '../../scorecard/event-names.js';
import { postgresCondition } from '../shared/advice.js';

const byDesign = { prediction: { outcome: 'no lock', why: 'It has one server.' } } as const;
const single = row('single', [
  cell('restart-empty', 'BROKEN', { ...byDesign, outageMs: 40, refusedOperations: 2, trials: 3 }),
  cell('pause-before-write', 'late write'),
  cell('clock-jump', 'not decided', { why: 'it missed' }),
  cell('cut', 'held'),
  cell('slow', 'held'),
  event('holder crashes', 'held', { outageMs: 1040 }),
  event('server dies', 'no lock', { ...byDesign, outageMs: 9000 }),
  event('network splits', 'no lock'),
]);
const etcd = row(
  'etcd',
  [
    cell('restart', 'held', { outageMs: 0 }),
    cell('pause-before-write', 'refused'),
    event('server dies', 'held', { outageMs: 470, timer: { backend: 'etcd', ms: 250 } }),
    event('servers split', 'held'),
  ],
  { backend: 'etcd', topology: 'cluster', servers: 3, hasTokens: true, freeLockUs: 2100 },
);

describe('two designs', () => {
  it('have each outcome in its own cell', () => {
    expect(pageOf([single, etcd], { full: true }).blocks.flatMap(linesOf)).toEqual([
      'event | single | etcd',
      'free lock | 300us | 2.10ms',
      'holder crashes | after 1.0s [good] | not tested [warning]',
      'holder pauses | stale write [warning] | data safe [good]',
      'server dies | no recovery [warning] | after 0.5s [good]',
      'network splits | others wait [warning] | one side [good]',
      'restart with data | - | no outage [good]',
      'restart without data | HELD TWICE [violation] | not tested [warning]',
      'clock jumps | not decided [warning] | not tested [warning]',
      'to protect | use | code',
      'a cheap job | single | npx lockbench init lock.ts --like single',
      'shared data | etcd | -',
      'a payment | a unique key | npx lockbench init lock.ts --like unique-key',
      'All faults',
      'single | BROKEN: restart-empty',
      'single | stale write: pause-before-write',
      'single | works: cut, slow',
      'single | not decided: clock-jump',
      'etcd | data safe: pause-before-write',
      'etcd | works: restart',
      'Predictions that did not come true',
      'single | restart-empty: BROKEN instead of unavailable. The prediction was: It has one server.',
      'Tests without a result',
      'single | clock jumps: not decided. Reason: it missed',
    ]);
  });

  it('get the worst cell and the timers on the first screen, and the advice in the full report', () => {
    const page = pageOf([single, etcd]);
    const other = 'etcd (a cluster of 3 servers; not tested: holder crashes, restart without data and clock jumps)';
    expect(textsOf(page)).toEqual([
      expect.stringMatching(/^The locks differ: after a server dies, single gives no lock;/),
      'The times rest on short timers: TTL 1s, etcd 250ms.',
      expect.stringMatching(/^etcd: /),
      expect.stringMatching(/scorecard --explain single:restart-empty$/),
      'Against duplicate work, use single (one Redis server; not tested: clock jumps). No other lock is clearly faster.',
      expect.stringContaining('known-locks.md#libraries'),
      `If the lock must outlast a dead server, use ${other}.`,
      `For shared data, use ${other}.`,
      expect.stringContaining('idempotency key'),
      expect.stringContaining('FOR UPDATE'),
    ]);
    expect(page.notes?.slice(1, 3).map(({ shown }) => shown)).toEqual(['always', 'in full report']);
    expect(page).toMatchObject({
      title: 'Scorecard',
      outcome: 'passed',
      partial: null,
      points: [],
      intro: [expect.stringContaining('tested once'), 'single: one Redis server.', 'etcd: a cluster of 3 servers.'],
    });
  });

  it('give CI only the faults, and a spreadsheet all cells', () => {
    const page = pageOf([single, etcd]);
    expect(caseLinesOf(page)).toEqual([
      'failure | fault | restart-empty | BROKEN',
      'failure | fault | pause-before-write | late write',
      'skipped | fault | clock-jump | not decided: it missed',
      'passed | fault | cut',
      'passed | fault | slow',
    ]);
    expect(page.suites[1]).toMatchObject({
      summary: 'restart: no outage, pause-before-write: data safe, server dies: after 0.5s, servers split: one side',
      properties: { servers: 3 },
    });
    expect(csvRowsOf(page)).toHaveLength(12);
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
  });
});

it('puts four locks into a table, and explains the used words once', () => {
  const tables = eventTables([single, single, single, single, etcd], 'designs', 1);
  expect(tables.map(({ columns, legend }) => [columns.length, legend?.map((one) => one.cell.text)])).toEqual([
    [4, undefined],
    [1, ['HELD TWICE', 'one side', 'after', 'stale write', 'data safe', 'not decided', 'not tested']],
  ]);
  for (const { meaning } of tables[1].legend ?? []) expect(meaning).toMatch(/\w\.$/);
});

it.each<[string, ScorecardCell]>([
  ['released', event('job throws', 'held')],
  ['keeps the lock', event('job outlasts the TTL', 'held')],
  ['stays locked', event('job throws', 'no lock')],
  ['stays locked', event('holder crashes', 'no lock', byDesign)],
  ['not within 5s', event('holder crashes', 'no lock', { outageMs: 5900 })],
  ['no recovery', event('server dies', 'no lock')],
  ['unavailable', cell('kill', 'no lock', { outcomes: { 'no lock': 1 } })],
  ['BROKEN', cell('kill', 'BROKEN', { rule: 'late-grant' })],
])('has the cell "%s"', (text, given) => expect(wordsOf(row('a', [given]), given, 1).text).toBe(text));

it.each<[ScorecardCell | undefined, ...RegExp[]]>([
  [undefined, /cannot get/],
  [cell('story', 'held'), /^The lock was never held twice\.$/],
  [cell('kill', 'not tested', { ...byDesign, why: 'no server' }), /did not run\. +Reason: no server\.$/],
  [cell('kill', 'no lock', byDesign), /twice\. It has one server\.$/, /1 trial in real time\.$/],
  [cell('kill', 'held', { trials: 9 }), /never/, /9 trials .* by chance/],
  [cell('kill', 'held', { trials: 10 }), /never/, /10 trials in real time\.$/],
  [cell('kill', 'held', { ...byDesign, simulated: true, trials: 70 }), /twice\.$/, /virtual time.* 70 stories/],
  [cell('kill', 'BROKEN', { simulated: true }), /^Two clients/, /every machine\.$/],
])('says how much the cell %# proves', (given, ...texts) => {
  const { detail, remark } = cellFor(single, { ...events[1], cellOf: () => given }, 1);
  expect(detail).toMatchObject({
    title: 'single: job throws',
    texts: [events[1].text, ...texts.map((one): unknown => expect.stringMatching(one))],
  });
  expect(remark).toBeUndefined();
});

describe("a user's lock", () => {
  const own = (...cells: ScorecardCell[]): ScorecardRow => row('own', cells, { lockTest: cleanSearch });

  it.each<[EventName, ScorecardCell['outcome'], string]>([
    ['connection breaks', 'BROKEN', 'lets two jobs run at once after its connection breaks'],
    ['job throws', 'no lock', 'stays locked after a job throws'],
    ['holder crashes', 'no lock', 'does not work again after its holder crashes'],
    ['planned switch', 'BROKEN', 'lets two jobs run at once after a planned switch'],
    ['server falls silent', 'no lock', 'does not work again after a server falls silent'],
    ['job outlasts the TTL', 'BROKEN', 'lets two jobs run at once if a job outlasts the TTL'],
  ])('that fails "%s" gets a sentence, a row and a command', (name, outcome, text) => {
    const lock = own(event(name, outcome));
    expect(ownAnswer(lock, undefined)).toEqual([
      `own ${text}.`,
      `To repeat "${name}": again`,
      expect.stringContaining('--threshold'),
    ]);
    expect(ownAnswer(lock, lock)[0]).toBe(`own ${text}, like the known lock.`);
    const [{ rows, columns }] = eventTables([lock], 'own', 1);
    expect(rows).toEqual([{ label: 'free lock' }, { label: name }]);
    expect(columns[0].cells[1].detail?.texts[0]).toMatch(/^The /);
  });

  it('has both restarts, under different names', () => {
    const lock = own(event('server restarts', 'held', { outageMs: 0 }), cell('restart-empty', 'BROKEN'));
    expect(linesOf(eventTables([lock], 'own', 1)[0]).slice(2)).toEqual([
      'restart with data | no outage [good]',
      'restart without data | HELD TWICE [violation]',
    ]);
  });

  it('passes only if each event is decided', () => {
    const held = event('job throws', 'held');
    expect(ownAnswer(own(held, cell('cut', 'not tested')), single)).toEqual(['own worked again after each event.']);
    expect(ownAnswer(own(held, event('server dies', 'not decided')), single)).toEqual([
      'own: not decided: server dies.',
    ]);
  });

  it('is shown beside other designs only if they decide the exit code', () => {
    const findings = [
      { name: 'no-renewal', isMistake: false },
      { name: 'fixed-lease', isMistake: false, ms: 8000 },
    ] as const;
    const coverage = {
      steps: 9,
      faults: 5,
      singles: [40, 45],
      pairs: [7, 900],
      randomStories: 0,
      undecided: 0,
      time: 'virtual',
      leftOut: [],
      played: {},
    } as const;
    const lock = row('own', [event('server dies', 'held')], {
      lockTest: { ...cleanSearch, findings, coverage, endsWithConnection: true },
    });
    const [passed, failed] = [0, 5].map((exitCode) => pageOf([lock], { known: single }, exitCode));
    expect(passed.blocks.map(({ isDetail }) => isDetail)).toEqual([undefined, true, true]);
    expect(failed).toMatchObject({ outcome: 'failed', blocks: [{}, { isDetail: false }, { isDetail: false }] });
    expect(passed.notes?.flatMap(({ shown, text }) => (shown === 'always' ? text : []))).toEqual([
      expect.stringMatching(/^if job stops: The lock ends with its connection/),
      'own: the lock ignores the TTL. It expires after 8.00s, so the test cases use that lease.',
      'The search tried 47 stories with faults.',
    ]);
    expect(textsOf(passed).filter((text) => text.includes('never renewed'))).toHaveLength(1);
  });
});

it('recommends nothing if nothing was measured', () => {
  const missing = row('a', [cell('kill', 'not tested', { why: 'no server' })], {
    freeLockUs: null,
    missing: 'no server',
  });
  expect(textsOf(pageOf([missing]))).toEqual(['No lock could be measured.', 'a was not tested: no server']);
  expect(pageOf([missing]).blocks.flatMap(linesOf).join()).not.toContain('to protect');
  const interrupted = 'The scorecard was interrupted, so some tests are missing.';
  expect(pageOf([], { partial: true })).toMatchObject({ answer: [interrupted], partial: interrupted, intro: [] });
});

it.each<[string, Partial<ScorecardRow>]>([
  ['5 independent Redis servers, with tokens', { topology: 'quorum', servers: 5, hasTokens: true }],
  ['Redis with replicas', { topology: 'replicated' }],
  ['Redis with replicas and Sentinel', { topology: 'sentinel' }],
  ['a Redis Cluster', { topology: 'redis-cluster' }],
  ['an advisory lock of PostgreSQL', { backend: 'postgres', endsWithSession: true }],
  ['one PostgreSQL server', { backend: 'postgres', lockTest: cleanSearch }],
])('describes %s', (text, more) => expect(aboutLock(row('a', [], more))).toBe(text));

it('prefers a lock with code, and lets synchronous replicas excuse only a promotion', () => {
  const cells = [cell('promote-lagging', 'BROKEN'), cell('failover', 'BROKEN'), cell('promote-synchronous', 'refused')];
  const lease = row('postgres-lease', cells, { hasTokens: true, backend: 'postgres' });
  const table = recommendationOf([row('failover'), etcd, lease]);
  expect(linesOf(table).slice(1, 3)).toEqual([
    'a cheap job | failover | npx lockbench init lock.ts --like single',
    'shared data | postgres-lease | npx lockbench init lock.ts --like postgres-lease',
  ]);
  expect(remarksOf(table).join(' ')).toContain(postgresCondition);
  const broken = recommendationOf([{ ...lease, cells: [...cells, cell('restart', 'BROKEN')] }]);
  expect(linesOf(broken)[2]).toBe('shared data | none of these | -');
});

it('names no alternative to a lock that outlasts a dead server, and calls our Sentinel client the best case', () => {
  expect(adviceOf([{ ...etcd, hasTokens: false }])).toHaveLength(3);
  expect(textsOf(pageOf([row('failover-sentinel')]))[1]).toContain('is the best case');
});
