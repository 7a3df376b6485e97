import { expect, it } from 'vitest';
import type { RunResult } from '../../contract/index.js';
import type { Cell } from '../shared/page.js';
import { figuresOf } from './figures.js';
import { control, failed, latency, quorum, round, run, undecided, type RunChanges } from './testing.js';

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

it('shows rates and ratios as plain numbers, and marks a lower bound', () => {
  const one = run('a', { waitUs: { ...latency(800, 4000, 9000), atLeast: ['max'] } });
  expect(['grants/s', 'fairness (Jain)', 'wait p99', 'wait max'].flatMap((title) => cellsOf(title, one))).toEqual([
    { text: '3,120', value: 3120.4 },
    { text: '0.998', value: 0.998 },
    { text: '4.00ms', value: 4000 },
    { text: '≥9.00ms', value: 9000 },
  ]);
});

it.each<[RunResult['verdicts'], Cell]>([
  [[], { text: '-' }],
  [run('').verdicts, { text: '0', value: 0 }],
  [[undecided('mutual-exclusion', '')], { text: 'undecided', level: 'warning' }],
  [[failed('mutual-exclusion', 1200)], { text: '1,200', value: 1200, level: 'violation' }],
  [[{ ...failed('mutual-exclusion', 7), isHarmless: true }], { text: '7', value: 7 }],
])('colours only violations that are harmful or not decided: case %#', (verdicts, cell) =>
  expect(cellsOf('violations', run('a', { verdicts }))).toEqual([cell]),
);

const trials = { count: 2, violated: 1 };
const repeats = [round(1, 1200), round(2, 1050)];

it.each<[RunChanges, string | undefined]>([
  [{ repeats: [repeats[0]] }, undefined],
  [{ repeats }, '2 rounds: 1,050..1,200 grants/s'],
  [{ trials }, 'violations in 1 of 2 trials'],
  [{ trials, repeats }, 'violations in 1 of 2 trials: 1,050..1,200 grants/s'],
])('gives the range of repeated measurements: case %#', (changes, remark) =>
  expect(figuresOf([run('a', changes)]).rows).toEqual([{ label: 'a', remark }]),
);

it('explains the rates if a lock has several rounds', () => {
  const once = run('a', { repeats: [repeats[0]] });
  expect(figuresOf([once])).toMatchObject({ kind: 'table', label: 'strategy', remarks: [] });
  expect(figuresOf([once, run('b', { repeats })]).remarks).toEqual([
    'Each rate is the median of all rounds. Latencies and violations include all rounds.',
  ]);
});

it('shortens a durability that is only assumed, and still says so', () => {
  const assumed = run('b', { durability: 'quorum fsync (assumed)' });
  expect(cellsOf('durability', run('a'), assumed)).toEqual([{ text: 'none' }, { text: 'quorum (assumed)' }]);
});
