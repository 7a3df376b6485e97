/** The columns and the chart of the fault `failover`: when the servers were ready, and when the lock worked again. */
import { formatMs, noFigure } from '../../base/units.js';
import type { FailoverKind, FailoverResult } from '../../contract/failover.js';
import type { RunResult } from '../../contract/index.js';
import { runsWithoutLock } from '../../measure/metrics/warnings/troubles.js';
import { highestOf, numberCell, type Bars, type Cell, type Column } from '../shared/page.js';

export type RunInFailover = RunResult & { readonly failover: FailoverResult };

export const failoverTitles: Readonly<Record<FailoverKind, string>> = {
  crash: 'primary crashes',
  silent: 'primary is unresponsive',
  planned: 'planned switchover',
};
const undecided: Cell = { text: 'inconclusive', level: 'warning' };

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

function readyCell({ failover: { serversReadyMs } }: RunInFailover): Cell {
  if (serversReadyMs === 0) return { text: 'immediately', value: 0 };
  return serversReadyMs === null ? { text: noFigure } : numberCell(serversReadyMs, () => formatMs(serversReadyMs));
}

function worksCell({ failover: { recovery, worksMs, watchedMs } }: RunInFailover): Cell {
  if (recovery === 'no recovery') return { text: `not within ${Math.floor(watchedMs / 1000)}s`, level: 'warning' };
  if (worksMs === null) return undecided;
  return { text: worksMs === 0 ? 'no outage' : formatMs(worksMs), value: worksMs };
}

export function failoverColumns(runs: readonly RunResult[]): readonly Column[] {
  if (failoverRuns(runs).length === 0) return [];
  const cellsOf = (of: (run: RunInFailover) => Cell): Cell[] =>
    runs.map((run) => failoverRuns([run]).map(of)[0] ?? { text: noFigure });
  return [
    {
      title: 'servers ready',
      head: ['servers', 'ready'],
      meaning: 'crash, silent, planned: the primary is killed, unresponsive, or switched over.',
      cells: cellsOf(readyCell),
    },
    {
      title: 'lock works again',
      head: ['lock works', 'again'],
      meaning: 'servers ready, lock works again: time since the start of the failover.',
      cells: cellsOf(worksCell),
    },
  ];
}

export function failoverBars(runs: readonly RunInFailover[]): Bars {
  // A bar that has not ended is as long as the run has watched.
  const barsOf = (of: (run: RunInFailover) => Cell): readonly Cell[] =>
    runs.map((run) =>
      of(run).value === undefined ? { ...of(run), value: run.failover.watchedMs, level: 'violation' } : of(run),
    );
  const [ready, works] = [barsOf(readyCell), barsOf(worksCell)];
  const full = highestOf([...ready, ...works]);
  return {
    title: 'Time to recover',
    hint: 'Time from the start of the failover until the servers were ready, and until every existing client process could acquire the lock again.',
    labels: runs.map(({ strategy, failover }) => (isOneLock(runs) ? failoverTitles[failover.how] : strategy)),
    columns: [
      { title: 'servers ready', cells: ready, full },
      { title: 'lock works again', cells: works, full },
    ],
  };
}
