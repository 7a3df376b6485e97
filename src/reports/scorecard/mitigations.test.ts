import { expect, it } from 'vitest';
import { choose } from '../../scorecard/choice.js';
import type { Mitigation, ScorecardRow } from '../../scorecard/row.js';
import { cell, event, groupsOf, row } from './cards.testing.js';
import { postgresCondition } from '../shared/advice.js';
import { codeHint } from '../shared/lock-findings.js';
import { recommendationOf } from './answers.js';
import { conditionNotes } from './conditions.js';
import { mitigationBlocks } from './mitigations.js';

const [broken, held, open] = (['BROKEN', 'held', 'not decided'] as const).map((outcome) => cell('power-loss', outcome));
const fsync: Mitigation = { name: 'fsync', against: 'a power loss', without: broken, with: held };
const linesOf = (...rows: ScorecardRow[]): string[] => mitigationBlocks(rows).flatMap(groupsOf).flat();
const textsAt = (label: string, ...rows: ScorecardRow[]): string[] =>
  mitigationBlocks(rows).flatMap(({ lines }) =>
    lines.flatMap((line) => (line.label === label ? (line.text ?? '') : [])),
  );

it.each<[Partial<Mitigation>, ...RegExp[]]>([
  [{ freeLockUs: 960, limit: cell('restart-empty', 'BROKEN') }, /3\.2 times/],
  [{}, /not measured/],
  [{ name: 'WAIT', price: event('server dies', 'no lock') }, /nobody can acquire/],
  [{ name: 'WAIT', price: open }, /waits for all replicas/],
  [{ name: 'synchronous replica' }, /all writes to the database stop/],
  [{ without: held }],
  [{ with: broken }],
  [{ with: open }],
])('shows only what the tests of mitigation %# have proven', (changes, ...costs) => {
  const lock = row('a', [], { cures: [{ ...fsync, ...changes }] });
  expect(textsAt('cost', lock)).toEqual(costs.map((cost): unknown => expect.stringMatching(cost)));
  expect(textsAt('prevents', lock)).toHaveLength(costs.length);
});

it('lists a mitigation once, and says for which lock each result holds', () => {
  const lagging: Mitigation = { ...fsync, name: 'synchronous replica', against: 'a lagging replica' };
  const split = { ...lagging, against: 'a split' };
  const [block] = mitigationBlocks([
    row('a', [], { cures: [lagging, split] }),
    row('b', [], { cures: [lagging, { ...split, with: broken }] }),
  ]);
  expect(groupsOf(block)).toEqual([
    [
      expect.stringMatching(/^prevents .* promoted$/),
      expect.stringMatching(/^prevents .* partition \(a\)$/),
      expect.stringMatching(/^requires /),
      expect.stringMatching(/^cost .* down$/),
      expect.stringMatching(/^limits \| for b, .* partition$/),
    ],
  ]);
});

it('reports a mitigation that failed, even if none has helped', () => {
  expect(linesOf(row('a', [], { cures: [{ ...fsync, with: broken }] }))).toEqual([
    expect.stringMatching(/^limits \| for a, it did not prevent/),
  ]);
});

const refused = cell('pause-before-write', 'refused');

it('recommends no tokens for passing a milder row', () => {
  const cells = [refused, event('one copy lost', 'held'), cell('restart-empty', 'BROKEN')];
  const rows = [
    row('a', [cell('pause-before-write', 'late write')]),
    row('redlock-fenced', cells, { hasTokens: true, topology: 'quorum', servers: 5 }),
  ];
  expect(groupsOf(recommendationOf(rows))[1][2]).toContain('none of these');
});

it.each([
  ['held', 1],
  ['BROKEN', 0],
  ['not decided', 0],
] as const)('a split that is %s with a synchronous replica leaves %i locks for shared data', (outcome, count) => {
  const without = event('servers split', 'BROKEN');
  const cures: Mitigation[] = [
    { name: 'synchronous replica', against: 'a split', without, with: { ...without, outcome } },
  ];
  const cells = [refused, without, cell('split-brain', 'BROKEN')];
  expect(choose([row('a', cells, { hasTokens: true, cures })]).fenced).toHaveLength(count);
});

it('names a lock whose power loss has shown nothing', () => {
  expect(textsAt('limits', row('a', [], { cures: [fsync] }), row('b'))).toEqual([expect.stringMatching(/ help b$/)]);
});

it.each([
  ['single', 2],
  ['quorum', 2],
  ['replicated', 0],
  ['sentinel', 0],
  ['redis-cluster', 0],
] as const)('shows fsync and a delayed restart only without replicas: %s', (topology, count) => {
  const cures: Mitigation[] = [fsync, { ...fsync, name: 'delayed restart' }];
  expect(textsAt('prevents', row('a', [], { topology, cures }))).toHaveLength(count);
});

it('states the condition of PostgreSQL with the synchronous replica, and with the generated lock', () => {
  const requirementsOf = (mitigation: Mitigation): string[] =>
    textsAt('requires', row('a', [], { cures: [mitigation] }));
  const replica: Mitigation = { ...fsync, name: 'synchronous replica' };
  expect(requirementsOf(replica)).toEqual([expect.stringContaining(postgresCondition)]);
  expect([requirementsOf(fsync), requirementsOf({ ...replica, with: broken })]).toEqual([[], []]);
  expect(codeHint('postgres', 'single')[0]).toMatch(new RegExp(`${postgresCondition}.*durability\\.md`));
});

it.each(['single-fenced', 'redlock-fenced'])('warns that the tokens of %s do not survive a loss of data', (name) => {
  expect(conditionNotes([row(name)])).toEqual([expect.stringMatching(/loses its data/)]);
});

it('gives the condition of each measured design once', () => {
  const rows = [row('single'), row('etcd'), row('etcd@nodes=5'), row('postgres', [], { missing: 'no server' })];
  expect(conditionNotes(rows).map((text) => text.split(':')[0])).toEqual(['etcd']);
});
