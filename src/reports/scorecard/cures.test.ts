import { expect, it } from 'vitest';
import { choose } from '../../scorecard/choice.js';
import type { Cure } from '../../scorecard/row.js';
import { cell, event, row } from './cards.testing.js';
import { cureTables, staleWriteNotes } from './cures.js';

const [broken, held, open] = (['BROKEN', 'held', 'not decided'] as const).map((outcome) => cell('power-loss', outcome));
const fsync: Cure = { name: 'fsync', against: 'a power loss', without: broken, with: held };
const cellsOf = (cure: Cure) =>
  cureTables([row('a', [], { cures: [cure] })]).flatMap(({ columns }) => columns.map(({ cells }) => cells[0].text));

it.each<[Partial<Cure>, ...string[]]>([
  [
    { freeLockUs: 960, limit: cell('restart-empty', 'BROKEN') },
    'free lock takes 3.2 times as long',
    'restart without data',
  ],
  [{ limit: open }, 'not measured', 'not decided'],
  [{ limit: held }, 'not measured', 'not seen'],
  [{ name: 'WAIT', price: event('server dies', 'no lock') }, 'no lock after a server dies', 'not tested'],
  [{ name: 'WAIT', price: open }, 'waits for each replica', 'not tested'],
  [{ without: held }],
  [{ with: broken }],
  [{ with: open }],
])('shows only what the tests of cure %# have proven', (changes, ...texts) => {
  expect(cellsOf({ ...fsync, ...changes })).toEqual(texts);
});

const refused = cell('pause-before-write', 'refused');

it('recommends no tokens for passing a milder row', () => {
  const cells = [refused, event('one copy lost', 'held'), cell('restart-empty', 'BROKEN')];
  const rows = [
    row('a', [cell('pause-before-write', 'late write')]),
    row('redlock-fenced', cells, { hasTokens: true, topology: 'quorum', servers: 5 }),
  ];
  expect(staleWriteNotes(rows)[0]).toContain('tokens of postgres-lease or etcd. To test them');
});

it.each([
  ['held', 1],
  ['BROKEN', 0],
  ['not decided', 0],
] as const)('a split that is %s with a synchronous replica leaves %i locks for shared data', (outcome, count) => {
  const without = event('servers split', 'BROKEN');
  const cures: Cure[] = [{ name: 'synchronous replica', against: 'a split', without, with: { ...without, outcome } }];
  const cells = [refused, without, cell('split-brain', 'BROKEN')];
  expect(choose([row('a', cells, { hasTokens: true, cures })]).fenced).toHaveLength(count);
});

it('names a lock whose power loss has shown nothing', () => {
  const [{ remarks }] = cureTables([row('a', [], { cures: [fsync] }), row('b')]);
  expect(remarks).toEqual(['No test has shown whether fsync helps b.']);
});
