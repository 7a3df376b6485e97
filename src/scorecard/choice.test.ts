import { expect, it } from 'vitest';
import type { ScorecardCell } from './cell.js';
import { choose } from './choice.js';
import type { ScorecardRow } from './row.js';

function row(
  strategy: string,
  freeLockUs: number | null,
  outcomes: Record<string, ScorecardCell['outcome']>,
  more: object = {},
): ScorecardRow {
  const cells = Object.entries(outcomes).map(
    ([fault, outcome]) => ({ fault, outcome, prediction: null }) as ScorecardCell,
  );
  return {
    strategy,
    freeLockUs,
    cells,
    backend: 'redis',
    servers: 1,
    topology: 'single',
    setUp: null,
    hasTokens: false,
    hasMistake: false,
    ...more,
  };
}

const names = (rows: readonly ScorecardRow[]): string[] => rows.map(({ strategy }) => strategy);
const single = row('single', 300, { kill: 'no lock', 'restart-empty': 'BROKEN' });
const fenced = { 'pause-before-write': 'refused' } as const;

it('chooses a lock for each need', () => {
  const choice = choose([
    row('stays locked', 100, { kill: 'held' }, { hasMistake: true }),
    row('not measured', null, { kill: 'held' }),
    single,
    row('quorum', 5300, { kill: 'held', 'pause-before-write': 'late write' }, { servers: 3 }),
    row('loses tokens', 400, { ...fenced, 'restart-empty': 'BROKEN' }, { setUp: null, hasTokens: true }),
    row('consensus', 5400, { ...fenced, kill: 'held' }, { servers: 3, hasTokens: true }),
    row('untried tokens', 9000, { kill: 'no lock' }, { setUp: null, hasTokens: true }),
  ]);
  expect(choice.simplest).toBe(single);
  expect(names(choice.fast)).toEqual(['single', 'quorum', 'loses tokens']);
  expect(names(choice.survivors)).toEqual(['quorum', 'consensus']);
  expect(names(choice.fenced)).toEqual(['consensus']);
});

const clean = { lockTest: { findings: [], untested: [] } };

it.each([
  ['breaks only where single does', true, { 'restart-empty': 'BROKEN' }, clean],
  ['breaks where single does not', false, { kill: 'BROKEN' }, clean],
  ['never connects again', false, {}, { lockTest: { findings: [{ name: 'never-reconnects' }], untested: [] } }],
  ['is too slow by design', false, {}, { underLoad: { carries: false, time: 'virtual' } }],
  ['is too slow on this machine', true, {}, { underLoad: { carries: false, time: 'real' } }],
  ['fails the last real run', false, {}, { confirmation: { carries: false } }],
] as const)('a lock that %s can be chosen: %s', (_, isChosen, outcomes, more) => {
  expect(names(choose([row('other', 200, outcomes, more), single]).fast).includes('other')).toBe(isChosen);
});

it('takes availability from the takeover, and lets no event make a lock worse than single', () => {
  const plain = row('replicas', 200, { kill: 'no lock' }, { ...clean, servers: 3 });
  const events = [
    { event: 'server dies', outcome: 'held' },
    { event: 'network splits', outcome: 'BROKEN' },
  ] as ScorecardCell[];
  expect(names(choose([{ ...plain, cells: [...plain.cells, ...events] }, single]).survivors)).toEqual(['replicas']);
});
