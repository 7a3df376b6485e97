import { expect, it } from 'vitest';
import { choose } from '../../scorecard/choice.js';
import type { Cure } from '../../scorecard/row.js';
import { cell, event, row } from './cards.testing.js';
import { postgresCondition } from '../shared/advice.js';
import { codeHint } from '../shared/lock-findings.js';
import { recommendationOf } from './answers.js';
import { conditionNotes } from './conditions.js';
import { cureTables } from './cures.js';

const [broken, held, open] = (['BROKEN', 'held', 'not decided'] as const).map((outcome) => cell('power-loss', outcome));
const fsync: Cure = { name: 'fsync', against: 'a power loss', without: broken, with: held };
const cellsOf = (cure: Cure) =>
  cureTables([row('a', [], { cures: [cure] })]).flatMap(({ columns }) => columns.map(({ cells }) => cells[0].text));

it.each<[Partial<Cure>, ...string[]]>([
  [{ freeLockUs: 960, limit: cell('restart-empty', 'BROKEN') }, 'acquire takes 3.2 times as long'],
  [{}, 'not measured'],
  [{ name: 'WAIT', price: event('server dies', 'no lock') }, 'no lock after a server dies'],
  [{ name: 'WAIT', price: open }, 'waits for each replica'],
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
  expect(recommendationOf(rows).remarks.join(' ')).toContain('tokens from postgres-lease or etcd.');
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
  expect(remarks).toContain('No test has shown whether fsync helps b.');
});

it.each([
  ['single', 2],
  ['quorum', 2],
  ['replicated', 0],
  ['sentinel', 0],
  ['redis-cluster', 0],
] as const)('shows fsync and a delayed restart only without replicas: %s', (topology, count) => {
  const cures: Cure[] = [fsync, { ...fsync, name: 'delayed restart' }];
  expect(cureTables([row('a', [], { topology, cures })]).flatMap(({ rows }) => rows)).toHaveLength(count);
});

it('recommends postgres-lease with its condition, even if no failover was tested', () => {
  const lease = row('postgres-lease', [refused], { backend: 'postgres', hasTokens: true });
  for (const rows of [[row('single')], [row('single'), lease]])
    expect(recommendationOf(rows).remarks.join(' ')).toContain(postgresCondition);
  expect(codeHint('postgres', 'single')[0]).toContain(postgresCondition);
});

it('gives the condition of each measured design once', () => {
  const rows = [row('single'), row('etcd'), row('etcd@nodes=5'), row('postgres', [], { missing: 'no server' })];
  expect(conditionNotes(rows).map((text) => text.split(':')[0])).toEqual(['etcd']);
});
