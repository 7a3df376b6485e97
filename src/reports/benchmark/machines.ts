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
        `All machines started together, with a difference of at most ${formatMs(clockErrorMs)}. Their clocks are never compared: one process on the machine that ran lockbench noted when each client began and stopped to use the lock. It cannot see an overlap that ended before a client had reported, or one with a client that was still inside when its lease ended.`,
      ],
    },
  ];
}

function extreme(choose: (...values: number[]) => number, values: readonly (number | null)[]): number | null {
  const known = values.flatMap((value) => value ?? []);
  return known.length === 0 ? null : choose(...known);
}
