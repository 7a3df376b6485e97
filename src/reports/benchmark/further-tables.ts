/** The tables below the main one, with the figures that only some runs have. */
import { formatCount, formatRate, formatUs, noFigure } from '../../base/units.js';
import { inWords } from '../../base/words.js';
import type { RunResult } from '../../contract/index.js';
import { tripsToLock } from '../../measure/metrics/free-lock.js';
import { runsWithoutLock } from '../../measure/metrics/warnings/troubles.js';
import { numberCell, type Cell, type Column, type Table } from '../shared/page.js';
import { damageOf } from './run-facts.js';
import { capacityColumns } from './diagnosis.js';
import { failoverColumns } from './failover-table.js';
import { outageColumns } from './outages.js';
import { lossColumns, medianColumns } from './waits.js';
import { afterFaultCell, throughputBeforeFault } from './zones.js';
import { countedApart } from './traffic.js';

export const countText = (count: number | null): string =>
  count === null ? noFigure : String(Number(count.toFixed(1)));

const hasFigures = ({ cells }: Column): boolean => cells.some(({ value }) => value !== undefined);

function tableOf(
  runs: readonly RunResult[],
  columns: readonly Column[],
  remarks: readonly string[] = [],
): readonly Table[] {
  const rows = runs.map(({ strategy }) => ({ label: strategy }));
  return columns.length === 0 ? [] : [{ kind: 'table', isLeading: true, label: 'strategy', rows, columns, remarks }];
}

function damageCell(run: RunResult): Cell {
  const count = damageOf(run)?.count ?? 0;
  return { ...numberCell(count, formatCount), ...(count > 0 && { level: 'violation' }) };
}

/** Returns what faults and overloads have done. */
export function troubleTables(runs: readonly RunResult[]): readonly Table[] {
  const damages = [...new Set(runs.flatMap((run) => damageOf(run)?.words ?? []))];
  const failovers = failoverColumns(runs);
  const before: Column = {
    title: 'throughput before the fault',
    head: ['throughput', 'before fault'],
    cells: runs.map((run) => numberCell(throughputBeforeFault(run), formatRate)),
  };
  const columns: Column[] = [
    ...failovers,
    ...capacityColumns(runs),
    ...outageColumns(runs),
    ...(failovers.length > 0 ? [] : [...medianColumns(runs), ...[before].filter(hasFigures)]),
    ...lossColumns(runs),
    ...(damages.length > 0
      ? [{ title: 'damage', meaning: `damage: ${inWords(damages)}.`, cells: runs.map(damageCell) }]
      : []),
  ];
  const remarks = columns.flatMap(({ meaning }) => meaning ?? []);
  return tableOf(runs, columns, remarks);
}

/** Returns the costs of one uncontended acquire and release. */
export function costTables(all: readonly RunResult[]): readonly Table[] {
  const runs = all.filter((run) => (run.freeKey?.grants ?? 0) > 0 && !runsWithoutLock(run));
  const cellsOf = (of: (run: RunResult) => number | null | undefined, format = formatUs): Cell[] =>
    runs.map((run) => numberCell(of(run) ?? null, format));
  const [acquire, group] = ['uncontended acquire', 'uncontended acquire + release'];
  const isOfOneClient = runs.every(({ zones }) => zones === undefined);
  const columns: Column[] = [
    { title: 'round trips', group: acquire, cells: cellsOf(tripsToLock, countText) },
    {
      title: isOfOneClient ? 'p50, 1 client' : 'acquire p50',
      head: ['', isOfOneClient ? 'p50, 1 client' : 'p50'],
      group: acquire,
      cells: cellsOf(({ freeLockUs }) => freeLockUs),
    },
    { title: 'p50 after the fault', head: ['', 'after fault'], group: acquire, cells: runs.map(afterFaultCell) },
    { title: 'commands', group, cells: cellsOf(({ freeKey }) => freeKey?.commandsPerGrant, countText) },
    { title: 'client CPU', group, cells: cellsOf(({ freeKey }) => freeKey?.clientCpuUs) },
    {
      title: 'busiest server CPU',
      group,
      cells: cellsOf(({ freeKey }) => freeKey?.busiestServerCpuUs),
    },
  ];
  return tableOf(runs, columns.filter(hasFigures), countedApart(runs.map(({ freeKey }) => freeKey)));
}
