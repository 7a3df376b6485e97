import { expect, it } from 'vitest';
import type { ScorecardRow } from '../../scorecard/row.js';
import { painter } from '../../base/terminal-text.js';
import { layOut } from '../shared/grid.js';
import { linesOf } from '../shared/lines.testing.js';
import { cell, cleanSearch, event, row } from './cards.testing.js';
import { eventTables } from './events.js';

const single = row('single', [cell('restart-empty', 'BROKEN'), event('holder crashes', 'held', { outageMs: 1040 })]);
const advisory = row('postgres', [cell('restart', 'held')], { backend: 'postgres', endsWithSession: true });
const quorum = (servers: number) => row('q', [cell('restart-empty', 'BROKEN')], { topology: 'quorum', servers });
const linesFor = (...rows: ScorecardRow[]): string[] => eventTables(rows, 'designs', 1).flatMap(linesOf);

it('puts at most eight locks into a table, numbers the titles, and has one legend', () => {
  const tables = eventTables([...Array.from({ length: 8 }, () => single), advisory], 'designs', 1);
  expect(
    tables.map(({ title, columns, legend }) => [title, columns.length, legend?.map((one) => one.cell.text)]),
  ).toEqual([
    [expect.stringContaining('1 of 2'), 8, undefined],
    [expect.stringContaining('2 of 2'), 1, ['TWO HOLDERS', 'UNSAFE UNLESS ABORTED', 'down 1.0s', 'not tested']],
  ]);
});

it('breaks long names, and continues a table that is too wide for a terminal below, with its labels', () => {
  const [table] = eventTables([single, single, { ...single, strategy: 'failover-sentinel' }, advisory], 'designs', 1);
  expect(table.columns.map(({ head }) => head?.[0] ?? '')).toEqual(['', '', 'failover-', '']);
  const { lines } = layOut(table, 80, painter(false));
  expect(lines.filter((line) => /^A primary restarts empty +\S/.test(line))).toHaveLength(2);
  expect(lines.filter(({ length }) => length > 80)).toEqual([]);
});

it('does not call a lease in PostgreSQL immune to a clock jump', () => {
  expect(linesFor(advisory, row('lease', [], { backend: 'postgres' })).at(-1)).toBe(
    "A primary's clock jumps | n/a | not tested [warning]",
  );
});

it('counts the servers of a bare majority, if all Redlocks agree', () => {
  expect(linesFor(quorum(3)).join()).toContain('only 2 of 3');
  expect(linesFor(quorum(3), quorum(5)).join()).toContain('+ key set on a bare majority');
});

it.each<[RegExp, ScorecardRow]>([
  [/\(TTL 1s\)$/, single],
  [/\(failure detection 250ms\)$/, row('a', [cell('kill', 'held', { timer: { backend: 'etcd', ms: 250 } })])],
])('names the timers behind a downtime: %s', (timers, lock) => {
  const restarted = {
    ...lock,
    backend: 'etcd',
    cells: [...lock.cells, cell('restart', 'held', { outageMs: 900 })],
  } as const;
  const [{ legend = [] }] = eventTables([restarted], 'designs', 1);
  expect(legend.find(({ cell }) => cell.text.startsWith('down'))?.meaning).toMatch(timers);
});

it("has a row for each test of a user's lock, even if the generated lock skipped it", () => {
  const restart = event('server restarts', 'held', { outageMs: 0 });
  const own = row('own', [restart, cell('clock-jump', 'BROKEN'), cell('kill', 'no lock')], { lockTest: cleanSearch });
  expect(linesOf(eventTables([own, row('known', [restart])], 'own', 1)[1]).slice(1)).toEqual([
    'A primary restarts with data | n/a | ok [good]',
    '  + with persistence | ok [good] | n/a',
    "A primary's clock jumps | TWO HOLDERS [violation] | not tested [warning]",
    'A primary is down for 3s | blocked [warning] | not tested [warning]',
  ]);
});

it('shows the other faults in the short report only for an older result without events', () => {
  const older = row('a', [cell('kill', 'no lock')]);
  const isDetail = (...rows: ScorecardRow[]) => eventTables(rows, 'further', 1).map((table) => table.isDetail);
  expect([isDetail(older), isDetail(older, single), isDetail(single)]).toEqual([[undefined], [true], []]);
});
