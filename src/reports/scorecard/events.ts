/** Builds the scorecard's tables, with a row for each fault and a column for each lock. */
import { ownLeaseText } from '../../rules/lease-text.js';
import { formatSettingMs, formatUs } from '../../base/units.js';
import { countOf, inWords } from '../../base/words.js';
import { deathCellOf, events, isQuorum, type ScorecardEvent } from '../../scorecard/events.js';
import type { ScorecardRow } from '../../scorecard/row.js';
import { numberCell, type Cell, type Column, type Table } from '../shared/page.js';
import { capitalised } from '../shared/text.js';
import { cellFor, resultIn } from './cells.js';
import { cellOf as termCell, legendOf } from './vocabulary.js';
import { staysDown } from './decision-table.js';
import { additionOf } from './other-setup.js';
import { omit } from '../../base/omit.js';

type Kind = ScorecardEvent['tables'][number];

interface Line {
  readonly label: string;
  readonly cellOf: (row: ScorecardRow) => Cell;
}

/** A wide screen has room for this many locks. A terminal continues a table below. */
const locksPerTable = 8;
const firstServerFault = events.findIndex(({ name }) => name === 'server dies');

/** The labels differ, because the HTML report makes the IDs of its popovers from them. */
const headings: Readonly<Record<Kind, Pick<Table, 'label'> & { title: string }>> = {
  own: { title: 'Your lock when a job or a client fails', label: 'scenario' },
  designs: { title: 'Each lock under each fault', label: 'fault' },
  further: { title: 'Other faults', label: 'other fault' },
};

export const hasEvents = ({ cells }: ScorecardRow): boolean => cells.some(({ event }) => event);

function setupText({ setUp, servers, topology, isSharded }: ScorecardRow): string {
  if (topology === 'quorum') return countOf(servers, isSharded ? 'shard' : 'master');
  if (topology === 'single' || setUp?.nodes === 1)
    return setUp?.replicas ? countOf(setUp.replicas, 'replica') : '1 server';
  return countOf(servers, 'node');
}

function headLines(rows: readonly ScorecardRow[], kind: Kind): readonly Line[] {
  const speed: Line = {
    label: 'Acquire p50, uncontended',
    cellOf: ({ freeLockUs }) => numberCell(freeLockUs, formatUs),
  };
  if (kind === 'further') return [];
  if (kind === 'own' || rows.some(({ setUp }) => setUp === null)) return [speed];
  return [
    { label: 'Setup', cellOf: (row) => ({ text: setupText(row) }) },
    { label: 'Persistence', cellOf: ({ setUp }) => ({ text: setUp?.hasFsync ? 'fsync' : 'none' }) },
    speed,
  ];
}

function eventsOf(rows: readonly ScorecardRow[], kind: Kind): readonly ScorecardEvent[] {
  if (kind === 'own') return events.filter((event) => event.cellOf(rows[0]) !== undefined);
  return events.filter(
    (event) =>
      event.tables.includes(kind) &&
      rows.some((row) => event.cellOf(row) ?? (kind === 'designs' && event.canHappen?.(row))),
  );
}

/** Returns a text such as "3 of 5". Undefined unless all Redlocks have the same number of servers. */
function bareMajorityOf(rows: readonly ScorecardRow[]): string | undefined {
  const [servers, ...others] = new Set(rows.filter(isQuorum).map((row) => row.servers));
  return servers === undefined || others.length > 0 ? undefined : `${Math.floor(servers / 2) + 1} of ${servers}`;
}

function labelOf(event: ScorecardEvent, rows: readonly ScorecardRow[]): string {
  const majority = event.name === 'bare majority' ? bareMajorityOf(rows) : undefined;
  if (majority !== undefined) return `  + key set on only ${majority}`;
  return event.isCondition ? `  + ${event.title}` : capitalised(event.title);
}

/** Returns the line of an event, and one more for the locks that were tested on another setup than their column's. */
function linesOf(event: ScorecardEvent, rows: readonly ScorecardRow[], kind: Kind, trials: number): readonly Line[] {
  const label = labelOf(event, rows);
  const resultOf = (row: ScorecardRow): Cell => cellFor(row, event, trials, kind === 'own');
  const addedTo = (row: ScorecardRow) => additionOf(row, event.cellOf(row));
  const addition = rows.map(addedTo).find((one) => one !== null);
  if (addition === undefined) return [{ label, cellOf: resultOf }];
  const notApplicable = termCell({ term: 'n/a' });
  const added = (row: ScorecardRow): Cell => (addedTo(row) === null ? notApplicable : resultOf(row));
  const isDeath = event.name === 'server dies';
  if (!isDeath && rows.every((row) => addedTo(row) !== null || event.cellOf(row) === undefined))
    return [{ label: `${label}, with ${addition}`, cellOf: added }];
  const withoutAddition = isDeath ? omit(staysDown, 'value') : notApplicable;
  return [
    { label, cellOf: (row) => (addedTo(row) === null ? resultOf(row) : withoutAddition) },
    { label: `  + with ${addition}`, cellOf: added },
  ];
}

function tableOf(rows: readonly ScorecardRow[], kind: Kind, trials: number): Table {
  const eventLines = eventsOf(rows, kind).flatMap((event) => linesOf(event, rows, kind, trials));
  const lines = [...headLines(rows, kind), ...eventLines];
  return {
    kind: 'table',
    ...headings[kind],
    // Without events, only the table of other faults shows a dead server.
    ...(kind === 'further' && rows.some(hasEvents) ? { isDetail: true } : { isLeading: true }),
    isWide: true,
    rows: lines.map(({ label }) => ({ label })),
    columns: rows.map((row) => withTwoLineHead({ title: row.strategy, cells: lines.map(({ cellOf }) => cellOf(row)) })),
    remarks: [],
  };
}

/** Breaks a long name such as "failover-sentinel" at its first hyphen. */
function withTwoLineHead(column: Column): Column {
  const [, top, bottom] = /^(?=.{13})(\w+-)(.+)$/.exec(column.title) ?? [];
  return top === undefined ? column : { ...column, head: [top, bottom] };
}

/** Names the timers that determine the downtimes, because production usually has longer ones. */
function timersOf(rows: readonly ScorecardRow[]): string {
  const timed = rows.flatMap((row) => {
    const timer = deathCellOf(row)?.timer;
    return timer === undefined ? [] : { lock: row.strategy, time: formatSettingMs(timer.ms) };
  });
  const failovers = [...Map.groupBy(timed, ({ time }) => time)].map(([time, some]) =>
    some.length === rows.length ? time : `${time} for ${inWords(some.map(({ lock }) => lock))}`,
  );
  const leases = rows.flatMap(({ strategy, lockTest }) =>
    lockTest?.leases ? `, but ${strategy} has its ${ownLeaseText(lockTest, lockTest.leases[0].ms)}` : [],
  );
  const timers = rows.some(hasEvents) ? [`TTL 1s${leases.join('')}`] : [];
  if (failovers.length > 0) timers.push(`failure detection ${failovers.join(', ')}`);
  return timers.join('; ');
}

function remarksOf(rows: readonly ScorecardRow[], kind: Kind, shown: readonly ScorecardEvent[]): readonly string[] {
  const remarks: string[] = [];
  if (shown.some(({ isCondition }) => isCondition)) remarks.push('A row with + adds a condition to the row above it.');
  if (shown.some(({ name }) => name === 'bare majority'))
    remarks.push(
      `Contention alone can leave a Redlock key on only ${bareMajorityOf(rows) ?? 'a bare majority of its'} servers.`,
    );
  if (kind === 'designs' && rows.some(({ setUp }) => setUp?.replicas)) remarks.push('Replicas are asynchronous.');
  if (kind === 'own' && rows.length > 1)
    remarks.push(`"${rows[1].strategy}" is the lock that lockbench init generates, for comparison.`);
  return remarks;
}

/** Divides the table of a user's lock in two, so that each half fits on a screen. */
function splitAtServerFaults(table: Table, shown: readonly ScorecardEvent[]): readonly Table[] {
  const count = shown.filter((event) => events.indexOf(event) >= firstServerFault).length;
  // The first row has the speed, and each fault of a job or a client has one row.
  const at = 1 + shown.length - count;
  const slice = (from: number, to?: number): Table => ({
    ...table,
    rows: table.rows.slice(from, to),
    columns: table.columns.map((column) => ({ ...column, cells: column.cells.slice(from, to) })),
  });
  if (count === 0) return [table];
  return [slice(0, at), { ...slice(at), title: 'Your lock when a server fails', label: 'server fault' }];
}

function numbered(tables: readonly Table[]): readonly Table[] {
  if (tables.length === 1) return tables;
  return tables.map((table, at) => ({ ...table, title: `${table.title} (${at + 1} of ${tables.length})` }));
}

/** Returns one or more tables. The last one has the legend for all of them. */
export function eventTables(rows: readonly ScorecardRow[], kind: Kind, trials: number): Table[] {
  const parts = [...Map.groupBy(rows, (_, at) => Math.floor(at / locksPerTable)).values()]
    .map((some) => ({ rows: some, table: tableOf(some, kind, trials) }))
    .filter(({ table }) => table.rows.length > 0);
  const results = parts.flatMap((part) =>
    eventsOf(part.rows, kind).flatMap((event) => part.rows.map((row) => resultIn(row, event, trials, kind === 'own'))),
  );
  const shown = eventsOf(rows, kind);
  const tables =
    kind === 'own' ? splitAtServerFaults(parts[0].table, shown) : numbered(parts.map(({ table }) => table));
  const legend = legendOf(results, kind === 'further' ? '' : timersOf(rows));
  const remarks = remarksOf(rows, kind, shown);
  return tables.map((table) => (table === tables.at(-1) ? { ...table, legend, remarks } : table));
}
