import { expect, it } from 'vitest';
import type { FreeKey, RunResult } from '../../contract/index.js';
import { costColumns, costsAnswer, costsOf, countText, hasCosts } from './costs.js';
import { control, etcd, freeKey, run, type RunChanges } from './testing.js';

const lock = (name: string, free: Partial<FreeKey> = {}, changes: RunChanges = {}): RunResult =>
  run(name, { freeKey: freeKey(free), freeLockUs: 1000, ...changes });

it('rounds a count to one decimal, and shows no missing count as 0', () => {
  expect([2, 2.04, 2.26, null].map(countText)).toEqual(['2', '2', '2.3', '-']);
});

it('has costs only for a lock that got free locks, in a result that says where its servers are', () => {
  const { isLocal: _, ...older } = freeKey();
  const runs = [
    lock('a', { isLocal: false }),
    lock('b', { grants: 0 }),
    run('c'),
    run('d', { freeKey: older }),
    { ...control(1), freeKey: freeKey() },
  ];
  expect(runs.map(hasCosts)).toEqual([true, false, false, false, false]);
});

it('has a column for each cost, with empty cells where nothing was measured', () => {
  const group = 'to lock and unlock';
  const cells = (text: string, value: number) => [{ text, value }, { text: '-' }, { text: '-' }];
  expect(costColumns([lock('a', { acquireWaits: 3 }), run('b'), null])).toEqual([
    { title: 'round trips to lock', head: ['round trips', 'to lock'], cells: cells('3', 3) },
    { title: 'commands', group, cells: cells('2', 2) },
    { title: 'client CPU', group, cells: cells('70.0us', 70) },
    { title: 'busiest server CPU', head: ['', 'server CPU'], group, cells: cells('30.0us', 30) },
    { title: '1 ms away (estimate)', head: ['1 ms away', '(estimate)'], cells: cells('4.0ms', 4000) },
  ]);
  expect(costColumns([lock('a', { isLocal: false })])).toHaveLength(4);
});

it('has a table that leads the report only for several locks', () => {
  const unmeasured = lock('b', {}, { freeLockUs: null });
  expect(costsOf([run('a')])).toEqual([]);
  expect(costsOf([unmeasured, run('c')])).toEqual([
    {
      kind: 'table',
      isLeading: false,
      label: 'strategy',
      rows: [{ label: 'b' }],
      columns: costColumns([unmeasured]),
      remarks: [],
    },
  ]);
  const [table] = costsOf([lock('a'), unmeasured]);
  expect(table.isLeading).toBe(true);
  expect(table.columns[0]).toEqual({
    title: 'free lock, light load',
    head: ['free', 'lock'],
    cells: [{ text: '1.00ms', value: 1000 }, { text: '-' }],
  });
});

const differ = (gap: string): string => `a and b need one round trip, so 1 ms away they differ by ${gap} (estimate).`;
const noEstimate = 'a and b need one round trip for a free lock.';
const zones = { roundTripsMs: [1], servers: [[]], raisedMs: {} };

it.each<[RunResult, ...string[]]>([
  [lock('b', { acquireWaits: null })],
  [lock('b', { grants: 0 })],
  [lock('b', {}, { freeLockUs: 1120 }), differ('about 10 %')],
  [lock('b', {}, { freeLockUs: 2880 }), differ('about 90 %')],
  [lock('b', {}, { freeLockUs: 2920 }), differ('a factor of about 2.0')],
  [lock('b', { commandsPerGrant: 2.39 }), differ('less than 10 %')],
  [lock('b', { commandsPerGrant: null }), differ('less than 10 %')],
  [
    lock('b', { commandsPerGrant: 2.4 }),
    differ('less than 10 %'),
    'For each lock, b sends 1.2 times the commands of a.',
  ],
  [lock('b', {}, etcd), noEstimate, 'There is no estimate for b, whose servers can also wait for each other.'],
  [lock('b', { isLocal: false }, etcd), noEstimate],
  [lock('b', {}, { ...etcd, zones }), noEstimate],
])('compares a lock that takes 2 ms across a network with the lock %#', (other, ...texts) =>
  expect(costsAnswer([lock('a'), other])).toEqual(texts),
);

it('compares the lowest cost with the highest', () => {
  const runs = [6, 9, 2].map((count, at) => lock('abc'[at], { commandsPerGrant: count }, { freeLockUs: 500 * count }));
  expect(costsAnswer(runs)).toEqual([
    'a, b and c need one round trip, so 1 ms away they differ by a factor of about 2.8 (estimate).',
    'For each lock, b sends 4.5 times the commands of c.',
  ]);
});
