/** The table of errors, with one row for each kind. */
import { countOf, inWords, plural } from '../../base/words.js';
import { thrownByLock } from '../../measure/metrics/warnings/troubles.js';
import { formatCount, noFigure } from '../../base/units.js';
import type { ErrorKind, ErrorTable, RunResult } from '../../contract/index.js';
import type { Table } from '../shared/page.js';
import { sum } from '../../base/sum.js';

/** What the user's code wrote to stderr, by the label of its lock. */
export type LogLines = ReadonlyMap<string, ErrorTable>;

const mostLogLines = 3;
/** The short report shows this many kinds for each lock. */
const mostBriefKinds = 8;
const mostNamedServers = 3;

interface ErrorRow {
  readonly lock: string;
  readonly count: number;
  readonly during: string | null;
  readonly message: string;
  readonly where: string;
  readonly isDetail?: boolean;
}

const totalOf = (kinds: readonly ErrorKind[]): number => sum(kinds, ({ count }) => count);

/** Returns the end of the line of a threshold on `errors`: the thrown errors that this metric leaves out. */
export function busyErrorsText(run: RunResult): string {
  const kinds = thrownByLock(run);
  const ignored = totalOf(kinds) - Object.values(run.errors).reduce((total, count) => total + count, 0);
  if (ignored <= 0) return '';
  return `, not counting ${countOf(ignored, 'error')} taken to mean a busy key (${kinds.length > 1 ? 'mostly ' : ''}${kinds[0].message})`;
}

const replyCodes = /^(ERR|NOPERM|READONLY|LOADING|BUSY|OOM|MISCONF|NOREPLICAS)$/;

function whereOf({ source, place, servers = [], code = '' }: ErrorKind, { nodes, backend }: RunResult): string {
  if (source === 'unhandled') return place === undefined ? 'unhandled' : `${place}, unhandled`;
  if (place !== undefined) return place;
  if (servers.length > mostNamedServers) return countOf(servers.length, 'server');
  if (servers.length > 0 && (nodes > 1 || source === 'no-reply'))
    return `${plural(servers.length, 'server')} ${inWords(servers.map((at) => String(at + 1)))}`;
  return source === 'reply' || (backend === 'redis' && replyCodes.test(code)) ? 'server reply' : noFigure;
}

function rowsOf(run: RunResult, logLines: LogLines): readonly ErrorRow[] {
  const lock = run.strategy;
  const { kinds, otherCount } = run.errorTable;
  const rows = kinds.map((kind, at) => ({ ...kind, lock, where: whereOf(kind, run), isDetail: at >= mostBriefKinds }));
  const others = { lock, count: otherCount, during: null, message: 'errors of other kinds', where: noFigure };
  const logged = logLines.get(lock)?.kinds.slice(0, mostLogLines) ?? [];
  return [...rows, ...(otherCount > 0 ? [others] : []), ...logged.map((kind) => ({ ...kind, lock, where: 'stderr' }))];
}

function remarksOf(runs: readonly RunResult[]): readonly string[] {
  const hasLostReplies = (run: RunResult): boolean =>
    run.errorTable.kinds.some(({ during, code }) => during === 'acquire' && (code === 'TIMEOUT' || code === 'RESET'));
  return [
    'The counts include retries, and errors before and after the measured time.',
    ...(runs.some(hasLostReplies) ? ['An acquire that got no reply may have set the key anyway.'] : []),
  ];
}

/** Returns the table, or nothing if no lock had an error. */
export function errorTables(runs: readonly RunResult[], logLines: LogLines = new Map()): readonly Table[] {
  const rows = runs.flatMap((run) => rowsOf(run, logLines));
  if (rows.length === 0) return [];
  const hasOneLock = new Set(rows.map(({ lock }) => lock)).size === 1;
  const column = (title: string, of: (row: ErrorRow) => string) => {
    return { title, isLeftAligned: true, cells: rows.map((row) => ({ text: of(row) })) };
  };
  return [
    {
      kind: 'table',
      title: hasOneLock ? `Errors (${rows[0].lock})` : 'Errors',
      label: 'count',
      isLeading: true,
      isWide: true,
      rows: rows.map(({ lock, count, isDetail }) => ({
        label: formatCount(count),
        ...(!hasOneLock && { heading: lock }),
        ...(isDetail && { isDetail }),
      })),
      columns: [
        column('during', ({ during }) => during ?? noFigure),
        { ...column('error', ({ message }) => message), isWrapped: true },
        column('where', ({ where }) => where),
      ],
      remarks: remarksOf(runs),
    },
  ];
}
