import { describe, expect, it } from 'vitest';
import type { Confirmation } from '../../scorecard/load.js';
import type { ScorecardRow } from '../../scorecard/row.js';
import { linesOf } from '../shared/lines.testing.js';
import { aboutLock, adviceOf, brokenTexts, notesOf, recommendationOf, rejectedTexts } from './answers.js';
import { cell, cleanSearch, row } from './cards.testing.js';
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

it('describes a lock without a server', () => expect(aboutLock(row('a', [], { topology: 'none' }))).toBe('no server'));

describe('the recommendation', () => {
  it('is a unique key alone if no lock is usable', () => {
    const cells = (...texts: string[]) => texts.map((text) => ({ text }));
    expect(recommendationOf([])).toEqual({
      kind: 'table',
      label: 'to protect',
      isWide: true,
      rows: [{ label: 'a cheap job' }, { label: 'shared data' }, { label: 'a payment' }],
      columns: [
        { title: 'use', cells: cells('none of these', 'none of these', 'a unique key') },
        { title: 'code', cells: cells('-', '-', 'npx lockbench init lock.ts --like unique-key') },
      ],
      remarks: expect.arrayContaining([expect.stringContaining(fencingAdvice)]),
    });
  });

  it.each<[string, string, ScorecardRow[]]>([
    ['the code that has run', 'a | init it', [fenced('a', { confirmation: realRun(true, { code: 'init it' }) })]],
    [
      'the usual code after a run without code',
      'redlock | npx lockbench init lock.ts --like redlock',
      [fenced('a'), fenced('b'), fenced('redlock', { confirmation: realRun(true) })],
    ],
    ['no lock with code from the fourth place', 'a | -', ['a', 'b', 'c', 'redlock'].map((name) => fenced(name))],
    ['a lock that was too slow here, if there is no other', 'a | -', [fenced('a', { underLoad: realRun(false) })]],
  ])('for shared data has %s', (_, line, rows) => {
    expect(linesOf(recommendationOf(rows))[2]).toBe(`shared data | ${line}`);
  });

  it('asks for no synchronous replicas if the lock needs none', () => {
    expect(recommendationOf([fenced('a')]).remarks.join(' ')).not.toContain(postgresCondition);
  });
});

describe('the advice', () => {
  it('is only about payments if no lock is usable', () => {
    expect(adviceOf([])).toEqual([
      'A key in your database cannot undo a charge at a payment provider. Send the provider an idempotency key, such as the id of the payment, so that a retry after a crash charges once.',
      'Neither key puts different payments of one account in order. Protect a balance with a row lock (SELECT ... FOR UPDATE) or a conditional update (UPDATE ... WHERE balance >= amount).',
    ]);
  });

  it('points to the libraries, and names no alternative if there is none', () => {
    expect(adviceOf([row('redlock', [], { topology: 'quorum', servers: 5 })]).slice(0, -2)).toEqual([
      expect.stringMatching(/^Against duplicate work, use redlock \(5 independent Redis servers;/),
      expect.stringContaining('known-locks.md#libraries'),
    ]);
  });

  it('names at most three alternatives, and no Redis library for another backend', () => {
    const others = ['b', 'c', 'd', 'e'].map((name) => row(name, [cell('kill', 'held')]));
    expect(adviceOf([row('a', [], { backend: 'postgres' }), ...others]).slice(1, -2)).toEqual([
      expect.stringMatching(/^If the lock must outlast a dead server, use b \(.*\), c \(.*\) or d \([^(]*\)\.$/),
    ]);
  });
});

it('offers code for the servers of the first lock with a mistake', () => {
  const lockTest = { ...cleanSearch, findings: [{ name: 'late-release', isMistake: true }] } as const;
  const rows = [row('a', [], { lockTest: cleanSearch }), row('b', [], { lockTest, topology: 'quorum' })];
  expect(brokenTexts(rows)).toEqual([
    'b: two clients held the lock at the same time [late-release].',
    'A lock with a mistake gets no further tests, so the table leaves it out.',
    'To generate a lock for your app: npx lockbench init lock.ts --like redlock',
  ]);
});

it('tells which real runs have failed, and which have confirmed nothing', () => {
  const rows = [
    row('untried'),
    row('good', [], { confirmation: realRun(true) }),
    row('bad', [], { confirmation: realRun(false) }),
    row('open', [], { confirmation: realRun(null, { why: 'it hung' }) }),
    row('tuned', [], { confirmation: realRun(null) }),
  ];
  expect(rejectedTexts(rows)).toEqual([
    'bad is not recommended, because jobs failed in a real run with your load: its command',
  ]);
  expect(notesOf(rows, 'tuned')).toEqual(['No real run has confirmed that open sustains your load, because it hung.']);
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
