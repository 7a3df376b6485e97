/** Puts what a log has recorded below the results of its replay, so that users see whether the replay is faithful. */
import { formatFigure } from '../../base/units.js';
import type { Replay, RunResult } from '../../contract/index.js';
import { metricNamed, neededSamples } from '../../measure/metrics/metrics.js';
import { numberCell, type Cell, type Column, type Table } from '../shared/page.js';

function valuesOf({ waitMs, gaveUp }: NonNullable<Replay['recorded']>, requests: number): Map<string, number | null> {
  const waits = Object.entries(waitMs).map(([statistic, ms]) => {
    const name = `wait.${statistic}`;
    return [name, requests < neededSamples(name) ? null : 1000 * ms] as const;
  });
  return new Map([...waits, ...(gaveUp === null ? [] : [['failed', gaveUp / requests] as const])]);
}

/** Adds the row "recorded" to a table whose columns are named after metrics, if all runs replay the same waits. */
export function withRecording(table: Table, runs: readonly RunResult[]): Table {
  const parts = new Set(runs.map(({ replay }) => JSON.stringify(replay?.recorded)));
  const replay = runs.at(0)?.replay;
  if (replay?.recorded === undefined || parts.size > 1 || table.rows.length === 0) return table;
  const values = valuesOf(replay.recorded, replay.requests);
  const cellOf = ({ group, title }: Column): Cell => {
    const name = group === undefined ? title : `${group}.${title}`;
    const [value, metric] = [values.get(name), metricNamed(name)];
    if (value === undefined || metric === undefined) return { text: '' };
    return numberCell(value, (one) => formatFigure(one, metric.unit));
  };
  const pace = runs.some((run) => run.replay?.speed !== 1) ? ', at the recorded rate' : '';
  return {
    ...table,
    rows: [...table.rows, { ...table.rows[0], label: 'recorded' }],
    columns: table.columns.map((column) => ({ ...column, cells: [...column.cells, cellOf(column)] })),
    remarks: [...table.remarks, `recorded: what the log says about the same requests${pace}. It changes no verdict.`],
  };
}
