import { describe, expect, it } from 'vitest';
import type { RunResult } from '../../contract/index.js';
import { linesOf } from '../shared/lines.testing.js';
import type { Cell } from '../shared/page.js';
import { damageColumns, heldTwiceCell, overviewOf, speedColumns } from './overview.js';
import { failed, fault, freeKey, latency, round, run, sentinel, undecided, type RunChanges } from './testing.js';

const zones = { roundTripsMs: [1, 30], servers: [['primary'], []], raisedMs: {} };
const harm = { words: 'units oversold', count: 1200, costOnly: false };
const free = (changes: RunChanges = {}): RunResult =>
  run('a', { freeKey: freeKey(), repeats: [round(1, 9)], ...changes });
const groupsOf = (...runs: RunResult[]) => [...new Set(overviewOf(runs).columns.flatMap(({ group }) => group ?? []))];

describe('the overview', () => {
  it('has the speed on a free key and under load, and the verdict', () => {
    const [alone, busy] = ['free key, 16 clients', 'one key, 16 clients'];
    const column = (group: string, title: string, head: string, text: string, value: number) => ({
      title,
      group,
      head: ['', head],
      cells: [{ text, value }],
    });
    expect(overviewOf([free()])).toEqual({
      kind: 'table',
      label: 'strategy',
      rows: [{ label: 'a' }],
      columns: [
        column(alone, 'lock p50', 'lock p50', '600us', 600),
        column(alone, 'lock p99', 'p99', '1.50ms', 1500),
        { ...column(alone, 'locks/s', 'locks/s', '9,000', 9000), hasBars: true },
        column(busy, 'wait mean', 'wait mean', '8.12ms', 8120),
        column(busy, 'wait p99', 'p99', '41.2ms', 41_200),
        { ...column(busy, 'locks/s', 'locks/s', '3,120', 3120.4), hasBars: true },
        { title: 'held twice', head: ['held', 'twice'], cells: [{ text: 'never', isGood: true }] },
      ],
      remarks: [],
    });
  });

  it.each<[string[], ...RunResult[]]>([
    [['free key, 1 client', '3 keys, 1 client'], free({ contenders: 1, keys: 3 })],
    [['free key, 16 clients', 'under load'], free(), run('b', { keys: 2 })],
    [['free key', 'one key, 16 clients'], free(), free({ zones })],
  ])('names the load only where all rows share it: %j', (groups, ...runs) => {
    expect(groupsOf(...runs)).toEqual(groups);
  });

  it.each<[string, RunChanges]>([
    ['the clients paused between zones', { zones }],
    ['lockbench stood still', { freeKey: freeKey({ standstillMs: 900 }) }],
    ['all grants came outside the measurement', { freeKey: freeKey({ throughputHz: 0 }) }],
  ])('has no rate on a free key if %s', (_, changes) => {
    expect(overviewOf([free(changes)]).columns[2].cells).toEqual([{ text: '-' }]);
  });

  it('has the mean wait around a fault without medians, and drops the rate first in a narrow terminal', () => {
    expect(overviewOf([run('a', { faults: [fault()] })]).columns.slice(0, 3)).toEqual([
      { title: 'wait mean', head: ['wait', 'mean'], cells: [{ text: '8.12ms', value: 8120 }] },
      { title: 'wait p99', head: ['wait', 'p99'], rank: 2, cells: [{ text: '41.2ms', value: 41_200 }] },
      { title: 'locks/s', hasBars: true, rank: 1, cells: [{ text: '3,120', value: 3120.4 }] },
    ]);
  });

  it('explains the damage, and the averages of a ramp', () => {
    const load = { shape: 'rate', targetHz: 100, achievedHz: 300, rampToHz: 500 };
    expect(overviewOf([run('a'), run('b', { harm, load })]).remarks).toEqual([
      'damage: units oversold.',
      'locks/s is the average of the whole ramp, and the percentiles mix all its rates.',
    ]);
  });

  it('names each kind of damage once', () => {
    const runs = [harm, { ...harm, words: 'updates lost' }, harm].map((one) => run('a', { harm: one }));
    expect(overviewOf(runs).remarks).toEqual(['damage: units oversold and updates lost.']);
  });

  it('praises no lock if only the speed was compared', () => {
    expect(linesOf(overviewOf([run('a'), run('b')]))[1]).toBe('a | 8.12ms | 41.2ms | 3,120 | never');
  });
});

it('takes the median as the typical time to lock, and the mean for other times', () => {
  const skewed = { ...latency(100, 900, 950), mean: 300 };
  const textsOf = (name: string): string[] =>
    speedColumns('group', name, [skewed], [50], 'calls/s').map(({ title, cells }) => `${title}: ${cells[0].text}`);
  expect(textsOf('lock')).toEqual(['lock p50: 100us', 'lock p99: 900us', 'calls/s: 50.0']);
  expect(textsOf('time')[0]).toBe('time mean: 300us');
});

it('has a column for damage only if data was damaged', () => {
  const unharmed = [run('a', { harm: { ...harm, count: 0 } }), run('b', { harm: { ...harm, costOnly: true } })];
  expect(damageColumns(unharmed)).toEqual([]);
  expect(damageColumns([unharmed[1], run('c', { harm })])).toEqual([
    {
      title: 'damage',
      cells: [
        { text: 'none', isGood: true },
        { text: '1,200', level: 'violation' },
      ],
    },
  ]);
});

it.each<[Cell, RunChanges]>([
  [{ text: 'no harm' }, { verdicts: [{ ...failed('mutual-exclusion', 3), isHarmless: true }] }],
  [{ text: 'BROKEN', level: 'violation' }, { verdicts: [failed('mutual-exclusion', 3)] }],
  [
    { text: 'not seen', level: 'warning' },
    { ...sentinel, zones },
  ],
  [
    { text: 'not decided', level: 'warning' },
    { ...sentinel, zones, verdicts: [undecided('mutual-exclusion', 'x')] },
  ],
  [{ text: '-' }, { verdicts: [] }],
  [{ text: 'never', isGood: false }, { verdicts: [...run('a').verdicts, failed('overstay', 1)] }],
])('answers whether a lock was held twice with %j', (cell, changes) => {
  expect(heldTwiceCell(run('a', changes), true)).toEqual(cell);
});
