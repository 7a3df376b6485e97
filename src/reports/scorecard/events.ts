/** The table of events, with a column for each lock, and the sentence about its worst cell. */
import { formatUs } from '../../base/units.js';
import type { ScorecardCell } from '../../scorecard/cell.js';
import { cellOf, deathCellOf, isOpen, isOutOfReach } from '../../scorecard/choice.js';
import type { ScorecardRow } from '../../scorecard/row.js';
import { situations, type EventName, type Situation } from '../../scorecard/tests.js';
import { numberCell, type Table } from '../shared/page.js';
import { inWords } from '../shared/text.js';
import { cellFor, isGood, legendOf } from './cells.js';

const eventTexts: Readonly<Record<EventName, string>> = {
  'job throws': 'The job ends with an error.',
  'job outlasts the TTL': 'The job takes longer than the TTL, while another client asks for the lock.',
  'holder crashes': 'The process of the holder is killed.',
  'connection breaks': 'The connections to the server break during a job.',
  'server restarts': 'The server is killed, and starts again with its data.',
  'server dies': 'The most important server is killed for good. A replica takes over, if there is one.',
  'server falls silent': 'The most important server stops answering, and its connections stay open.',
  'planned switch': 'The primary becomes a replica, as in maintenance.',
  'network splits':
    'Half of the clients lose all servers, or most of a quorum. With replicas, they keep the old primary.',
};

interface Line extends Situation {
  readonly of: (row: ScorecardRow) => ScorecardCell | undefined;
}

function eventLine(title: EventName): Line {
  const of: Line['of'] = (row) => row.cells.find(({ event }) => event === title);
  return { title, text: eventTexts[title], faults: [], of: title === 'server dies' ? deathCellOf : of };
}

const ownLines = (Object.keys(eventTexts) as EventName[]).filter((name) => name !== 'network splits').map(eventLine);
const designLines: readonly Line[] = [
  ...(['holder crashes', 'server dies', 'network splits'] as const).map(eventLine),
  ...situations.slice(1).map((one): Line => ({ ...one, of: (row) => cellOf(row, one) })),
];

/** More columns do not fit into a terminal. */
const locksPerTable = 4;

function tableOf(rows: readonly ScorecardRow[], all: readonly Line[], trials: number): Table {
  const lines = all.filter((line) => rows.some((row) => line.of(row) !== undefined || isOutOfReach(row, line)));
  const columns = rows.map((row) => ({
    title: row.strategy,
    cells: [numberCell(row.freeLockUs, formatUs), ...lines.map((line) => cellFor(row, line, line.of(row), trials))],
  }));
  const labels = ['free lock', ...lines.map(({ title }) => title)];
  return {
    kind: 'table',
    isLeading: true,
    isWide: true,
    label: 'event',
    rows: labels.map((label) => ({ label })),
    columns,
    remarks: [],
  };
}

function withLegend(tables: readonly Table[]): Table[] {
  const legend = legendOf(tables.flatMap(({ columns }) => columns.flatMap(({ cells }) => cells)));
  return tables.map((table) => (table === tables.at(-1) ? { ...table, legend } : table));
}

export function designTables(rows: readonly ScorecardRow[], trials: number): Table[] {
  const groups = Array.from({ length: Math.ceil(rows.length / locksPerTable) }, (_, at) =>
    rows.slice(at * locksPerTable, (at + 1) * locksPerTable),
  );
  return withLegend(groups.map((group) => tableOf(group, designLines, trials)));
}

export const ownTables = (rows: readonly ScorecardRow[], trials: number): Table[] =>
  withLegend([tableOf(rows, ownLines, trials)]);

function subjectOf(some: readonly ScorecardRow[], all: readonly ScorecardRow[]): string {
  if (some.length > 1 && some.length === all.length) return `all ${all.length} locks`;
  return some.length > 2 ? `${some.length} of ${all.length} locks` : inWords(some.map(({ strategy }) => strategy));
}

export function designAnswer(rows: readonly ScorecardRow[]): string {
  if (rows.every(({ cells }) => cells.every(isOpen)))
    return 'Not decided: whether two clients can have the lock at once, because no test has a result.';
  const broken = rows.filter(({ cells }) => cells.some(({ outcome }) => outcome === 'BROKEN'));
  const stuck = rows.filter((row) => deathCellOf(row)?.outcome === 'no lock');
  const first = broken.length > 0 ? `A fault broke ${subjectOf(broken, rows)}` : 'No test showed two holders';
  return stuck.length === 0
    ? `${first}.`
    : `${first}, and ${subjectOf(stuck, rows)} gave no lock after a server had died.`;
}

/** The events from the most common one to the rarest, each with the words that end a sentence. */
const conditions: readonly (readonly [EventName, string])[] = [
  ['connection breaks', 'after its connection breaks'],
  ['job throws', 'after a job throws'],
  ['server restarts', 'after its server restarts'],
  ['holder crashes', 'after its holder crashes'],
  ['server dies', 'after its server dies'],
  ['planned switch', 'after a planned switch'],
  ['server falls silent', 'after its server falls silent'],
  ['job outlasts the TTL', 'if a job outlasts the TTL'],
];

/** Returns the worst fact about a user's lock, and then a command for each bad row. */
export function ownAnswer(own: ScorecardRow, known: ScorecardRow | undefined): readonly string[] {
  const bad = conditions.flatMap(([event, condition]) => {
    const [cell, other] = [own, known].map((row) => row && eventLine(event).of(row));
    if (cell === undefined || isGood(cell) || isOpen(cell)) return [];
    return { event, condition, cell, isShared: other?.outcome === cell.outcome };
  });
  const worst = bad.find(({ isShared }) => !isShared) ?? bad.at(0);
  if (worst === undefined) {
    const open = own.cells.filter(isOpen).flatMap(({ event }) => event ?? []);
    return [
      open.length > 0
        ? `${own.strategy}: not decided: ${inWords(open)}.`
        : `${own.strategy} worked again after each event.`,
    ];
  }
  const stays = worst.event === 'job throws' ? 'stays locked' : 'does not work again';
  const what = worst.cell.outcome === 'no lock' ? stays : 'lets two jobs run at once';
  return [
    `${own.strategy} ${what} ${worst.condition}${worst.isShared ? ', like the known lock' : ''}.`,
    ...bad.map(({ event, cell }) => `To repeat "${event}": ${cell.command}`),
    "For CI, add --threshold 'outage<10s' to a command with --fault. Two holders give exit code 5.",
  ];
}
