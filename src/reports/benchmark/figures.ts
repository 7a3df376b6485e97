import { sentinelCount, type RunResult } from '../../contract/index.js';
import { formatCount, formatNumber, noFigure } from '../../base/units.js';
import { metrics } from '../../measure/metrics/metrics.js';
import { runsWithoutLock } from '../../measure/metrics/warnings/troubles.js';
import type { Cell, Column, Table } from '../shared/page.js';
import { trialsText } from './run-facts.js';
import { metricCell } from './main-table.js';

type Measure = Omit<Column, 'cells'> & { cell(run: RunResult): Cell };

/** Abbreviations for the narrow durability column. The report's details have the full description. */
const shortDurability: Readonly<Record<string, string>> = {
  'fsync every second': '1s',
  'quorum fsync': 'quorum',
  'quorum fsync (assumed)': 'quorum (assumed)',
  'quorum, not synced': 'unsynced',
};

/**
 * Columns with the number of servers, how many of them may fail, and whether locks survive a restart. Without them,
 * readers would choose a lock only by its speed.
 */
const serverColumns: readonly Measure[] = [
  serverColumn('n', 'servers', ({ nodes, topology }) =>
    topology.kind === 'sentinel' ? `${formatCount(nodes)}+${sentinelCount}` : formatCount(nodes),
  ),
  serverColumn('down', 'may be down', ({ claims }) => formatCount(claims.toleratesDown)),
  serverColumn('keeps', 'durability', ({ durability }) => shortDurability[durability] ?? durability),
];

export function figuresOf(runs: readonly RunResult[]): Table {
  const designs = runs.filter((run) => !runsWithoutLock(run));
  const areUnlike = serverColumns.some(({ cell }) => new Set(designs.map((run) => cell(run).text)).size > 1);
  const measures = metrics.flatMap((metric) =>
    metric.column === undefined ? [] : [{ ...metric.column, cell: (run: RunResult) => metricCell(metric.name, run) }],
  );
  const columns = [...(areUnlike ? serverColumns : []), ...measures];
  return {
    kind: 'table',
    label: 'strategy',
    rows: runs.map((run) => ({ label: run.strategy, ...remarkOf(run) })),
    columns: columns.map(({ cell, ...column }) => ({ ...column, cells: runs.map(cell) })),
    remarks: [
      'acquire: the successful attempt alone, without any waiting. It has no value if the lock waits internally, such as in a queue on the server.',
      ...(runs.some(({ repeats }) => repeats.length > 1)
        ? ['Each rate is the median of all rounds. Latencies and violations include all rounds.']
        : []),
    ],
  };
}

/** Returns the range of the throughput if the measurement was repeated, such as `3 rounds: throughput 1,050..1,200/s`. */
function remarkOf({ repeats, trials }: RunResult): { readonly remark?: string } {
  const what = trials === null ? `${repeats.length} rounds` : `violations in ${trialsText(trials)}`;
  if (repeats.length < 2) return trials === null ? {} : { remark: what };
  const ratesHz = repeats.map(({ throughputHz }) => throughputHz);
  const [min, max] = [Math.min(...ratesHz), Math.max(...ratesHz)].map((hz) => formatNumber(hz));
  return { remark: `${what}: throughput ${min}..${max}/s` };
}

function serverColumn(name: string, title: string, textOf: (run: RunResult) => string): Measure {
  const cell = (run: RunResult): Cell => ({ text: runsWithoutLock(run) ? noFigure : textOf(run) });
  return { title, group: 'servers', head: ['', name], cell };
}
