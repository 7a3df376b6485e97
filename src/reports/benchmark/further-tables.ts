/** The tables below the main one, with the figures that only some runs have. */
import { formatCount, formatRate, formatUs, noFigure } from '../../base/units.js';
import type { RunResult } from '../../contract/index.js';
import { tripsToLock } from '../../measure/metrics/free-lock.js';
import { numberCell, type Cell, type Column, type Table } from '../shared/page.js';
import { inWords } from '../shared/text.js';
import { damageOf, runsWithoutLock } from './contestant.js';
import { capacityColumns } from './diagnosis.js';
import { failoverColumns } from './failover-table.js';
import { outageColumns } from './outages.js';
import { lossColumns, medianColumns } from './waits.js';
import { afterFaultCell, throughputBeforeFault } from './zones.js';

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
    title: 'throughput before',
    head: ['throughput', 'before'],
    cells: runs.map((run) => numberCell(throughputBeforeFault(run), formatRate)),
  };
  const columns = [
    ...failovers,
    ...capacityColumns(runs),
    ...outageColumns(runs),
    ...(failovers.length > 0 ? [] : [...medianColumns(runs), ...[before].filter(hasFigures)]),
    ...lossColumns(runs),
    ...(damages.length > 0 ? [{ title: 'damage', cells: runs.map(damageCell) }] : []),
  ];
  return tableOf(runs, columns, damages.length > 0 ? [`damage: ${inWords(damages)}.`] : []);
}

/** Returns the costs of one free lock. */
export function costTables(all: readonly RunResult[]): readonly Table[] {
  const runs = all.filter((run) => (run.freeKey?.grants ?? 0) > 0 && !runsWithoutLock(run));
  const cellsOf = (of: (run: RunResult) => number | null | undefined, format = formatUs): Cell[] =>
    runs.map((run) => numberCell(of(run) ?? null, format));
  const group = 'to lock and unlock';
  const columns: Column[] = [
    { title: 'round trips to lock', head: ['round trips', 'to lock'], cells: cellsOf(tripsToLock, countText) },
    { title: 'free lock', head: ['free', 'lock'], cells: cellsOf(({ freeLockUs }) => freeLockUs) },
    { title: 'free lock after the fault', head: ['after', 'fault'], cells: runs.map(afterFaultCell) },
    { title: 'commands', group, cells: cellsOf(({ freeKey }) => freeKey?.commandsPerGrant, countText) },
    { title: 'client CPU', group, cells: cellsOf(({ freeKey }) => freeKey?.clientCpuUs) },
    {
      title: 'busiest server CPU',
      head: ['', 'server CPU'],
      group,
      cells: cellsOf(({ freeKey }) => freeKey?.busiestServerCpuUs),
    },
  ];
  const isOfOneClient = runs.some(({ freeLockUs, zones }) => freeLockUs && zones === undefined);
  return tableOf(
    runs,
    columns.filter(hasFigures),
    isOfOneClient ? ['free lock: the wait p50 of one client alone.'] : [],
  );
}
