/** Puts what a log has recorded below the results of its replay, so that users see whether the replay is faithful. */
import { omit } from '../../base/omit.js';
import { formatFigure } from '../../base/units.js';
import type { Replay, RunResult } from '../../contract/index.js';
import { endedBeforeMetrics, metricNamed, neededSamples } from '../../measure/metrics/metrics.js';
import { numberCell, type Cell, type Column, type Table } from '../shared/page.js';

/** Returns the metrics that a log has recorded, by name. Undefined if it has no waits. */
export function recordedValues({ recorded, requests }: Replay): ReadonlyMap<string, number | null> | undefined {
  if (recorded === undefined) return undefined;
  const { waitMs, gaveUp } = recorded;
  const waits = Object.entries(waitMs).map(([statistic, ms]) => {
    const name = `wait.${statistic}`;
    return [name, requests < neededSamples(name) ? null : 1000 * ms] as const;
  });
  return new Map([...waits, ...(gaveUp === null ? [] : [['failed', gaveUp / requests] as const])]);
}

/** Returns the replay of these runs, if all of them replay the same waits. */
export function sharedReplay(runs: readonly RunResult[]): Replay | undefined {
  return new Set(runs.map(({ replay }) => JSON.stringify(replay?.recorded))).size > 1 ? undefined : runs.at(0)?.replay;
}

/** Adds the row "recorded" below the replay, to a table whose columns are named after metrics. */
export function withRecording(table: Table, runs: readonly RunResult[]): Table {
  const replay = sharedReplay(runs);
  const values = replay && recordedValues(replay);
  if (values === undefined || runs.every(endedBeforeMetrics)) return table;
  const cellOf = ({ group, title }: Column): Cell => {
    const name = group === undefined ? title : `${group}.${title}`;
    const [value, metric] = [values.get(name), metricNamed(name)];
    if (value === undefined || metric === undefined) return { text: '' };
    return numberCell(value, (one) => formatFigure(one, metric.unit));
  };
  const pace = runs.some((run) => run.replay?.speed !== 1) ? ', at the recorded rate' : '';
  return {
    ...table,
    rows: [...table.rows, { ...omit(table.rows[table.rows.length - 1], 'link'), label: 'recorded' }],
    columns: table.columns.map((column) => ({ ...column, cells: [...column.cells, cellOf(column)] })),
    remarks: [...table.remarks, `recorded: what the log says about the same requests${pace}. It changes no verdict.`],
  };
}
