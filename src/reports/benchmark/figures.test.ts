import { expect, it } from 'vitest';
import type { RunResult } from '../../contract/index.js';
import type { Cell } from '../shared/page.js';
import { figuresOf } from './figures.js';
import { control, quorum, round, run, type RunChanges } from './testing.js';

const cellsOf = (title: string, ...runs: RunResult[]): readonly Cell[] | undefined =>
  figuresOf(runs).columns.find((column) => column.title === title)?.cells;

it('describes the servers only if the locks differ in them', () => {
  expect(cellsOf('servers', run('a'), run('b'), control(1))).toBeUndefined();
  const { columns } = figuresOf([
    run('a', quorum),
    run('b', { ...quorum, durability: 'quorum, not synced' }),
    control(1),
  ]);
  const cells = (...texts: string[]): Cell[] => [...texts, '-'].map((text) => ({ text }));
  expect(columns.slice(0, 3)).toEqual([
    { title: 'servers', group: 'servers', head: ['', 'n'], cells: cells('5', '5') },
    { title: 'may be down', group: 'servers', head: ['', 'down'], cells: cells('2', '2') },
    { title: 'durability', group: 'servers', head: ['', 'keeps'], cells: cells('none', 'unsynced') },
  ]);
});

const trials = { count: 2, violated: 1 };
const repeats = [round(1, 1200), round(2, 1050)];

it.each<[RunChanges, string | undefined]>([
  [{ repeats: [repeats[0]] }, undefined],
  [{ repeats }, '2 rounds: throughput 1,050..1,200/s'],
  [{ trials }, 'violations in 1 of 2 trials'],
  [{ trials, repeats }, 'violations in 1 of 2 trials: throughput 1,050..1,200/s'],
])('gives the range of repeated measurements: case %#', (changes, remark) =>
  expect(figuresOf([run('a', changes)]).rows).toEqual([{ label: 'a', remark }]),
);

it('explains the rates if a lock has several rounds', () => {
  const once = run('a', { repeats: [repeats[0]] });
  expect(figuresOf([once])).toMatchObject({
    kind: 'table',
    label: 'strategy',
    remarks: [expect.stringContaining('acquire')],
  });
  expect(figuresOf([once, run('b', { repeats })]).remarks).toEqual([
    expect.stringContaining('without any waiting'),
    'Each rate is the median of all rounds. Latencies and violations include all rounds.',
  ]);
});

it('shortens a durability that is only assumed, and still says so', () => {
  const assumed = run('b', { durability: 'quorum fsync (assumed)' });
  expect(cellsOf('durability', run('a'), assumed)).toEqual([{ text: 'none' }, { text: 'quorum (assumed)' }]);
});
