import type { MachineResult, RunResult } from '../../contract/index.js';
import { formatMs, formatRate, formatUs } from '../../base/units.js';
import { numberCell, type Column, type Table } from '../shared/page.js';

/**
 * Returns a table with one row per machine of a distributed run. The table includes round-trip times, because a slow
 * network can explain why a machine rarely gets the lock.
 */
export function machinesOf(runs: readonly RunResult[]): readonly Table[] {
  const rows = runs.flatMap(({ strategy, machines = [] }) =>
    machines.map((machine) => ({ label: runs.length > 1 ? `${strategy}: ${machine.name}` : machine.name, machine })),
  );
  if (rows.length === 0) return [];
  const column = (title: string, format: (value: number | null) => string, of: (one: MachineResult) => number | null) =>
    ({ title, cells: rows.map(({ machine }) => numberCell(of(machine), format)) }) satisfies Column;
  const clockErrorMs = Math.max(...rows.map(({ machine }) => machine.clockErrorMs));
  return [
    {
      kind: 'table',
      label: 'machine',
      rows: rows.map(({ label }) => ({ label })),
      columns: [
        { ...column('throughput', formatRate, ({ throughputHz }) => throughputHz), hasBars: true },
        column('wait p50', formatUs, ({ waitUs }) => waitUs.p50),
        column('acquire p50', formatUs, ({ acquireUs }) => acquireUs.p50),
        column('nearest server', formatUs, ({ roundTripsUs }) => extreme(Math.min, roundTripsUs)),
        column('farthest server', formatUs, ({ roundTripsUs }) => extreme(Math.max, roundTripsUs)),
      ],
      remarks: [
        `All machines started within ${formatMs(clockErrorMs)} of each other. Their clocks are never compared: each client reports the start and end of its job to one process on the coordinating machine. That process misses an overlap that ends before the report arrives, and an overlap with a holder whose lease has expired.`,
      ],
    },
  ];
}

function extreme(choose: (...values: number[]) => number, values: readonly (number | null)[]): number | null {
  const known = values.flatMap((value) => value ?? []);
  return known.length === 0 ? null : choose(...known);
}
