import { describe, expect, it } from 'vitest';
import type { LockTest } from '../../contract/index.js';
import type { Confirmation } from '../../scorecard/load.js';
import { mistakesOf, type ScorecardRow } from '../../scorecard/row.js';
import { aboutLock, adviceOf, notesOf, recommendationOf, rejectedTexts } from './answers.js';
import { cell, cleanSearch, groupsOf, row } from './cards.testing.js';
import { conditionNotes } from './conditions.js';
import { fencingAdvice, postgresCondition } from '../shared/advice.js';

const realRun = (carries: boolean | null, more: Partial<Confirmation> = {}): Confirmation => ({
  time: 'real',
  carries,
  mostHz: null,
  isLowerBound: false,
  waitUs: { p50: null, p99: null },
  why: 'jobs failed',
  command: 'its command',
  ...more,
});
const fenced = (name: string, more: Partial<ScorecardRow> = {}): ScorecardRow =>
  row(name, [cell('pause-before-write', 'refused')], { hasTokens: true, ...more });

const duplicateWork = (...rows: ScorecardRow[]): string[] => groupsOf(recommendationOf(rows))[0];
const sharedData = (...rows: ScorecardRow[]): string[] => groupsOf(recommendationOf(rows))[1];

it.each<[string, Partial<ScorecardRow>]>([
  ['no server', { topology: 'none' }],
  ['5 independent Redis servers, with fencing tokens', { topology: 'quorum', servers: 5, hasTokens: true }],
  ['Redis with replicas', { topology: 'replicated' }],
  ['Redis with replicas and Sentinel', { topology: 'sentinel' }],
  ['a Redis Cluster', { topology: 'redis-cluster' }],
  ['a PostgreSQL advisory lock', { backend: 'postgres', endsWithSession: true }],
  ['one PostgreSQL server', { backend: 'postgres', lockTest: cleanSearch }],
])('describes %s', (text, more) => expect(aboutLock(row('a', [], more))).toBe(text));

describe('the recommendation', () => {
  it('has code only for payments if no lock is usable', () => {
    const lines = groupsOf(recommendationOf([])).flat();
    expect(lines.filter((line) => line.startsWith('generate'))).toEqual([expect.stringMatching(/--like unique-key$/)]);
    expect(lines).toContain(`requires | ${fencingAdvice}`);
  });

  it.each<[string, string[], ScorecardRow[]]>([
    ['the code that has run', ['a', 'init it'], [fenced('a', { confirmation: realRun(true, { code: 'init it' }) })]],
    [
      'the usual code after a run without code',
      ['redlock', 'npx lockbench init lock.ts --like redlock', 'a or b'],
      [fenced('a'), fenced('b'), fenced('redlock', { confirmation: realRun(true) })],
    ],
    [
      'no lock with code from the fourth place',
      ['a', 'b or c'],
      ['a', 'b', 'c', 'redlock'].map((name) => fenced(name)),
    ],
    ['a lock that was too slow here, if there is no other', ['a'], [fenced('a', { underLoad: realRun(false) })]],
    [
      'only the locks that sustained the load',
      ['b'],
      [fenced('a', { underLoad: realRun(false) }), fenced('b', { underLoad: realRun(true) })],
    ],
  ])('for shared data has %s', (_, texts, rows) => {
    expect(sharedData(...rows).flatMap((line) => /^(?:use|generate|or) \| (.*)/.exec(line)?.[1] ?? [])).toEqual(texts);
  });

  it('adds the condition wherever it names a lock on PostgreSQL, and nowhere else', () => {
    const withCondition = (...rows: ScorecardRow[]): string[] =>
      recommendationOf(rows).lines.flatMap(({ label, text }) => (text?.includes(postgresCondition) ? label : []));
    const lease = fenced('b', { backend: 'postgres' });
    const surviving = { ...lease, cells: [...lease.cells, cell('kill', 'held')] };
    expect(withCondition(fenced('a'))).toEqual([]);
    expect(withCondition(lease)).toEqual(['use', 'use']);
    expect(withCondition(fenced('a'), surviving)).toEqual(['or', 'or']);
  });

  it('names at most three locks that survive the loss of a server, unless the simplest one does', () => {
    const others = ['b', 'c', 'd', 'e'].map((name) => row(name, [cell('kill', 'held')]));
    const alternatives = (...rows: ScorecardRow[]) => duplicateWork(...rows).filter((line) => line.startsWith('or |'));
    expect(alternatives(row('a'), ...others)).toEqual([expect.stringMatching(/^or \| b, c or d,/)]);
    const own = { ...others[0], lockTest: cleanSearch };
    expect([alternatives(...others), alternatives(row('a'), own)]).toEqual([[], []]);
  });

  it('lets synchronous replicas excuse only a promotion, and names the faults without a result', () => {
    const cells = [cell('promote-lagging', 'BROKEN'), cell('failover', 'BROKEN'), cell('kill', 'not decided')];
    const lease = (...more: ScorecardRow['cells']) =>
      fenced('postgres-lease', { backend: 'postgres', cells: [...fenced('a').cells, ...cells, ...more] });
    const synchronous = cell('promote-synchronous', 'held');
    const lines = sharedData(fenced('etcd'), lease(synchronous));
    expect(lines[0]).toMatch(/^use \| postgres-lease/);
    expect(lines.at(-1)).toMatch(/^caution \| postgres-lease .*: holder crashes;.* down for 3s$/);
    for (const broken of [lease(synchronous, cell('restart', 'BROKEN')), lease(cell('promote-synchronous', 'BROKEN'))])
      expect(sharedData(broken)[0]).toContain('none of these');
  });

  it('generates the code of single for failover', () => {
    expect(duplicateWork(row('failover'))[1]).toMatch(/--like single$/);
  });

  it.each<[string, Partial<LockTest>]>([
    ['has a bug', { findings: [{ name: 'late-release', isMistake: true }] }],
    ['uses other servers', { findings: [{ name: 'other-servers', isMistake: false, servers: ['db:5432'] }] }],
    ['was not tested completely', { untested: ['dead-client'] }],
    ['hangs', { findings: [{ name: 'stuck', isMistake: false }] }],
  ])('omits a lock that %s', (_, more) => {
    const lockTest = { ...cleanSearch, ...more };
    expect(duplicateWork(row('own', [], { lockTest: cleanSearch }))[0]).toMatch(/^use \| own/);
    expect(duplicateWork(row('own', [], { lockTest, hasMistake: mistakesOf(lockTest).length > 0 }))).toEqual([
      'use | none of these locks',
    ]);
  });
});

it('points to the Redis libraries only if it recommends a Redis lock', () => {
  const hasLink = (...rows: ScorecardRow[]): boolean => adviceOf(rows).join().includes('known-locks.md#libraries');
  expect([hasLink(row('a')), hasLink(row('a', [], { backend: 'postgres' })), hasLink()]).toEqual([true, false, false]);
});

it('tells which real runs have failed, and which have confirmed nothing', () => {
  const rows = [
    row('untried'),
    row('good', [], { confirmation: realRun(true) }),
    row('bad', [], { confirmation: realRun(false) }),
    row('open', [], { confirmation: realRun(null, { why: 'it hung' }) }),
    row('tuned', [], { confirmation: realRun(null) }),
  ];
  expect(rejectedTexts(rows)).toEqual([expect.stringMatching(/^bad .* jobs failed .*: its command$/)]);
  expect(notesOf(rows, 'tuned')).toEqual([expect.stringMatching(/ open was inconclusive, because it hung\.$/)]);
});

it('calls only our own Sentinel client the best case', () => {
  const others = [
    row('my-failover-sentinel'),
    row('failover-sentinel.mjs'),
    row('failover-sentinel', [], { lockTest: cleanSearch }),
  ];
  expect(conditionNotes(others)).toEqual([]);
  expect(conditionNotes([...others, row('failover-sentinel@a=1')])).toEqual([
    expect.stringMatching(/^failover-sentinel: /),
  ]);
});
