/** The table and the chart of the fault `failover`: when the servers were ready, and when the lock worked again. */
import { formatMs, noFigure } from '../../base/units.js';
import type { FailoverKind, FailoverResult } from '../../contract/failover.js';
import type { RunResult } from '../../contract/index.js';
import { heldTwice, isExclusion } from '../../judge/checks/shared/run-checks.js';
import { hasPlannedSwitch, startsNewProcess } from '../../rules/failover-runs.js';
import { numberCell, type Cell, type FailoverBars, type Table } from '../shared/page.js';
import { runsWithoutLock, timesText } from './contestant.js';
import { damageColumns } from './overview.js';
import { failedColumns } from './waits.js';

export type RunInFailover = RunResult & { readonly failover: FailoverResult };

const titles: Readonly<Record<FailoverKind, string>> = {
  crash: 'primary crashes',
  silent: 'primary is silent',
  planned: 'planned switch',
};
const undecided: Cell = { text: 'not decided', level: 'warning' };

/** Empty unless all locks went through a failover. A report of several stored runs can mix them with others. */
export function failoverRuns(runs: readonly RunResult[]): readonly RunInFailover[] {
  const locks = runs.filter((run) => !runsWithoutLock(run));
  return locks.every((run): run is RunInFailover => run.failover !== undefined) ? locks : [];
}

/** Returns whether the kind of failover is enough to tell the runs apart. */
export function isOneLock(runs: readonly RunInFailover[]): boolean {
  const kinds = new Set(runs.map(({ failover }) => failover.how));
  return kinds.size === runs.length && runs.every(({ failover }) => failover.lock === runs[0].failover.lock);
}

function labelsOf(runs: readonly RunInFailover[]): string[] {
  return runs.map(({ strategy, failover }) => (isOneLock(runs) ? titles[failover.how] : strategy));
}

export function doubleGrantsOf({ verdicts }: RunResult): number {
  return Math.max(0, ...verdicts.filter(isExclusion).map(({ violations }) => violations));
}

function readyCell({ failover: { serversReadyMs } }: RunInFailover): Cell {
  if (serversReadyMs === 0) return { text: 'at once', value: 0 };
  return serversReadyMs === null ? { text: noFigure } : numberCell(serversReadyMs, () => formatMs(serversReadyMs));
}

function worksCell({ failover: { recovery, worksMs, watchedMs } }: RunInFailover): Cell {
  if (recovery === 'no recovery') return { text: `not within ${Math.floor(watchedMs / 1000)}s`, level: 'warning' };
  if (worksMs === null) return undecided;
  return { text: worksMs === 0 ? 'no outage' : formatMs(worksMs), value: worksMs };
}

/** Leaves out the search for mistakes, because each row tells what happened in one failover. */
function heldTwiceIn(run: RunInFailover): Cell {
  const verdict = heldTwice({ ...run, verdicts: run.verdicts.filter(isExclusion) });
  if (verdict === 'BROKEN') return { text: timesText(doubleGrantsOf(run)), level: 'violation' };
  const isComplete = run.failover.newProcessMs !== null || !startsNewProcess(run.topology);
  return verdict === 'never' && isComplete ? { text: 'not seen' } : undecided;
}

/** Where another lock has a planned switch, a lock without one gets an empty row after its own rows. */
export function failoverTable(runs: readonly RunInFailover[]): Table {
  const table = tableOfRuns(runs);
  if (!runs.some(({ failover }) => failover.how === 'planned')) return table;
  const lacksRow = (at: number): boolean => runs[at].failover.how === 'silent' && !hasPlannedSwitch(runs[at]);
  const filled = <T>(items: readonly T[], emptyOf: (at: number) => T): T[] =>
    items.flatMap((item, at) => (lacksRow(at) ? [item, emptyOf(at)] : [item]));
  return {
    ...table,
    rows: filled(table.rows, (at) => ({ label: `${runs[at].failover.lock} (planned)` })),
    columns: table.columns.map((column) => ({ ...column, cells: filled(column.cells, () => ({ text: noFigure })) })),
  };
}

function tableOfRuns(runs: readonly RunInFailover[]): Table {
  return {
    kind: 'table',
    label: isOneLock(runs) ? 'failover' : 'strategy',
    rows: labelsOf(runs).map((label) => ({ label })),
    columns: [
      { title: 'servers ready', head: ['servers', 'ready'], cells: runs.map(readyCell) },
      { title: 'lock works again', head: ['lock works', 'again'], cells: runs.map(worksCell) },
      ...failedColumns(runs),
      { title: 'held twice', head: ['held', 'twice'], cells: runs.map(heldTwiceIn) },
      ...damageColumns(runs),
    ],
    remarks: [],
  };
}

export function failoverBars(runs: readonly RunInFailover[]): readonly FailoverBars[] {
  return labelsOf(runs).map((label, at) => {
    const { serversReadyMs, worksMs, watchedMs } = runs[at].failover;
    return {
      label,
      servers: { ms: serversReadyMs ?? watchedMs, text: readyCell(runs[at]).text, hasEnded: serversReadyMs !== null },
      lock: { ms: worksMs ?? watchedMs, text: worksCell(runs[at]).text, hasEnded: worksMs !== null },
    };
  });
}
