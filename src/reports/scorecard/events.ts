/** The tables of events, with a column for each lock. */
import { formatUs, noFigure } from '../../base/units.js';
import { events, type ScorecardEvent } from '../../scorecard/events.js';
import type { ScorecardRow } from '../../scorecard/row.js';
import { numberCell, type Cell, type Table } from '../shared/page.js';
import { cellFor, legendOf } from './cells.js';

type Kind = ScorecardEvent['tables'][number];

interface Line {
  readonly label: string;
  readonly cellOf: (row: ScorecardRow) => Cell;
}

/** More columns do not fit into a terminal. */
const locksPerTable = 4;

function serversText({ setUp, servers }: ScorecardRow): string {
  return setUp?.replicas ? `${setUp.nodes}+${setUp.replicas}` : String(servers);
}

function headLines(rows: readonly ScorecardRow[], kind: Kind): readonly Line[] {
  const speed: Line = { label: 'free lock', cellOf: ({ freeLockUs }) => numberCell(freeLockUs, formatUs) };
  if (kind === 'further') return [];
  if (kind === 'own' || rows.some(({ setUp }) => setUp === undefined)) return [speed];
  return [
    { label: 'servers + async replicas', cellOf: (row) => ({ text: serversText(row) }) },
    { label: 'locks are kept', cellOf: ({ setUp }) => ({ text: setUp?.hasFsync ? 'with fsync' : 'in memory' }) },
    speed,
  ];
}

function eventLines(rows: readonly ScorecardRow[], kind: Kind, trials: number): readonly Line[] {
  const isShown = (event: ScorecardEvent): boolean =>
    event.tables.includes(kind) &&
    rows.some((row) => event.cellOf(row) ?? (kind === 'designs' && event.canHappen?.(row)));
  return events.filter(isShown).map((event) => ({
    label: event.isCondition ? `+ ${event.title}` : event.title,
    cellOf: (row) => cellFor(row, event, trials),
  }));
}

function tableOf(rows: readonly ScorecardRow[], kind: Kind, trials: number): Table {
  const lines = [...headLines(rows, kind), ...eventLines(rows, kind, trials)];
  // An older result has no events, so only the further table shows a dead server.
  const hasEvents = rows.some(({ cells }) => cells.some(({ event }) => event));
  return {
    kind: 'table',
    ...(kind === 'further' && hasEvents ? { isDetail: true } : { isLeading: true }),
    isWide: true,
    label: kind === 'further' ? 'further event' : 'event',
    rows: lines.map(({ label }) => ({ label })),
    columns: rows.map((row) => ({ title: row.strategy, cells: lines.map(({ cellOf }) => cellOf(row)) })),
    remarks: [],
  };
}

function remarksOf(rows: readonly ScorecardRow[], cells: readonly Cell[]): readonly string[] {
  const remarks: string[] = [];
  const quorum = rows.find(({ topology, servers }) => topology === 'quorum' && servers > 2);
  if (cells.some(({ text, detail }) => text === noFigure && detail))
    remarks.push('-: this set-up cannot get the event.');
  if (quorum)
    remarks.push(
      `A bare majority is ${Math.floor(quorum.servers / 2) + 1} of ${quorum.servers} servers. Contention alone can leave a lock on so few.`,
    );
  if (rows.some(({ lockTest, topology }) => lockTest && topology === 'single'))
    remarks.push('A lock file gets a replica for the failovers, and a disk to keep its data.');
  return remarks;
}

export function eventTables(rows: readonly ScorecardRow[], kind: Kind, trials: number): Table[] {
  const tables = Array.from({ length: Math.ceil(rows.length / locksPerTable) }, (_, at) =>
    tableOf(rows.slice(at * locksPerTable, (at + 1) * locksPerTable), kind, trials),
  ).filter((table) => table.rows.length > 0);
  if (kind === 'further') return tables;
  const cells = tables.flatMap(({ columns }) => columns.flatMap((column) => column.cells));
  const last = { legend: legendOf(cells), remarks: remarksOf(rows, cells) };
  return tables.map((table) => (table === tables.at(-1) ? { ...table, ...last } : table));
}
