import { describe, expect, it } from 'vitest';
import type { LockTest } from '../../contract/index.js';
import type { Confirmation } from '../../scorecard/load.js';
import { bugsOf, type ScorecardRow } from '../../scorecard/row.js';
import { aboutLock, adviceOf, notesOf, recommendationOf, rejectedTexts } from './answers.js';
import { cell, cleanSearch, event, groupsOf, row } from './cards.testing.js';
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

  const lease = fenced('postgres-lease', { backend: 'postgres' });
  const withCells = (lock: ScorecardRow, ...more: ScorecardRow['cells']): ScorecardRow => ({
    ...lock,
    cells: [...lock.cells, ...more],
  });
  const lagging = withCells(lease, cell('promote-lagging', 'BROKEN'), cell('promote-synchronous', 'held'));
  const clean = (names: string): string => `otherwise | ${names}, which showed no violation`;
  const ifDurable = 'postgres-lease, but only if its database never loses a commit';
  const generate = 'generate | npx lockbench init lock.ts --like postgres-lease';
  const tested = (name: string): ScorecardRow => withCells(fenced(name), cell('client-clock-drift', 'BROKEN'));

  it.each([[[]], [[fenced('etcd')]], [[lagging]]])('for shared data starts with a transaction: %#', (rows) => {
    expect(sharedData(...rows)[0]).toMatch(/^use \| a row lock or a conditional UPDATE in the same transaction/);
  });

  it.each<[string, ScorecardRow[], unknown[]]>([
    [
      'the locks without a violation before one that was unsafe in the tested setup',
      [lagging, fenced('etcd'), fenced('zookeeper')],
      [
        clean('etcd or zookeeper'),
        expect.stringMatching(`^or \\| ${ifDurable}\\. The tested setup did not meet this condition`),
        generate,
      ],
    ],
    [
      'no claim about a failover that broke nothing',
      [withCells(lease, cell('promote-lagging', 'held'))],
      [`otherwise | ${ifDurable}`, generate],
    ],
    [
      'no claim of safety for a job that outlives its lock',
      [withCells(fenced('own'), event('lock lost', 'BROKEN', { fault: 'story', words: 'no signal' })), fenced('a')],
      [clean('a'), 'or | own, although a job can keep running after it has lost the lock'],
    ],
    [
      'the code that has run',
      [{ ...lease, confirmation: realRun(true, { code: 'init it' }) }],
      [`otherwise | ${ifDurable}`, 'generate | init it'],
    ],
    [
      'three locks at most, and prefers those without a condition',
      [lagging, ...['a', 'b', 'c'].map((name) => fenced(name))],
      [clean('a, b or c')],
    ],
    ['a lock that was too slow here, if there is no other', [fenced('a', { underLoad: realRun(false) })], [clean('a')]],
    [
      'only the locks that sustained the load',
      [fenced('a', { underLoad: realRun(false) }), fenced('b', { underLoad: realRun(true) })],
      [clean('b')],
    ],
    [
      'no source of tokens that it has just rejected',
      [tested('postgres-lease@timeout=1s'), row('etcd', [], { missing: 'no server', freeLockUs: null })],
      ['otherwise | none of these locks. Take fencing tokens from etcd'],
    ],
    [
      'nothing else if it has rejected every source',
      [tested('postgres-lease'), tested('etcd')],
      ['otherwise | none of these locks'],
    ],
  ])('for shared data has %s', (_, rows, lines) => {
    expect(sharedData(...rows).filter((line) => /^(otherwise|generate|or) /.test(line))).toEqual(lines);
  });

  it('states the condition of PostgreSQL and points to the manual, wherever data depends on it', () => {
    const needsWithCondition = (...rows: ScorecardRow[]): string[] =>
      recommendationOf(rows)
        .lines.filter(({ text, code }) => text?.includes(postgresCondition) && code?.endsWith('durability.md'))
        .map(({ heading }) => /duplicate job|shared data|payment/.exec(heading!)![0]);
    expect(needsWithCondition(fenced('a'))).toEqual(['payment']);
    expect(needsWithCondition(tested('postgres-lease'))).toEqual(['payment']);
    expect(needsWithCondition(fenced('a'), lease)).toEqual(['shared data', 'payment']);
    expect(needsWithCondition(row('a'))).toEqual(['shared data', 'payment']);
  });

  it('names at most three locks that survive the loss of a server, unless the simplest one does', () => {
    const others = ['b', 'c', 'd', 'e'].map((name) => row(name, [cell('kill', 'held')], { servers: 3 }));
    const alternatives = (...rows: ScorecardRow[]) => duplicateWork(...rows).filter((line) => line.startsWith('or |'));
    expect(alternatives(row('a'), ...others)).toEqual([expect.stringMatching(/^or \| b, c or d,/)]);
    const own = { ...others[0], servers: 1, lockTest: cleanSearch };
    expect([alternatives(...others), alternatives(row('a'), own)]).toEqual([[], ['or | keep b']]);
  });

  it('lets synchronous replicas mitigate only a promotion, and names the faults without a result', () => {
    const cells = [cell('promote-lagging', 'BROKEN'), cell('failover', 'BROKEN'), cell('kill', 'not decided')];
    const synchronous = cell('promote-synchronous', 'held');
    const lines = sharedData(fenced('etcd'), withCells(lease, ...cells, synchronous));
    expect(lines[1]).toMatch(/^measure \| .*--scenario lock-or-database$/);
    expect(lines[3]).toMatch(/^or \| postgres-lease/);
    expect(lines.at(-1)).toMatch(/^caution \| postgres-lease .*: holder crashes;.* down for 3s$/);
    for (const more of [[synchronous, cell('restart', 'BROKEN')], [cell('promote-synchronous', 'BROKEN')]])
      expect(sharedData(withCells(lease, ...cells, ...more))[2]).toContain('none of these');
  });

  it('says how to get a package, or the nearest lock unless that has a bug', () => {
    expect(duplicateWork(row('redis-semaphore'))[1]).toMatch(/^install .* npm install redis-semaphore$/);
    expect(recommendationOf([row('failover')]).lines[1]).toMatchObject({
      text: expect.stringMatching(/^single, which follows/),
      code: expect.stringMatching(/--like single$/),
    });
    expect(duplicateWork(row('failover'), { ...row('single'), hasMistake: true }).join()).not.toContain(
      '--like single',
    );
  });

  it.each<[string, Partial<LockTest>]>([
    ['has a bug', { findings: [{ name: 'late-release', isMistake: true }] }],
    ['uses other servers', { findings: [{ name: 'other-servers', isMistake: false, servers: ['db:5432'] }] }],
    ['was not tested completely', { untested: ['dead-client'] }],
    ['hangs', { findings: [{ name: 'stuck', isMistake: false }] }],
  ])('omits a lock that %s', (_, more) => {
    const lockTest = { ...cleanSearch, ...more };
    expect(duplicateWork(row('own', [], { lockTest: cleanSearch }))[0]).toMatch(/^use \| own/);
    expect(duplicateWork(row('own', [], { lockTest, hasMistake: bugsOf(lockTest).length > 0 }))).toEqual([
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
