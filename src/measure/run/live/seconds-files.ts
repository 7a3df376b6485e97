/**
 * Appends one row of statistics per second to `seconds.csv` and `seconds.jsonl`. Rows are written immediately, so other
 * tools can follow the run and a crash does not lose them.
 */
import { appendFileSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import { csvLine } from '../../../base/csv.js';
import { wantedHz } from '../../../rules/ramp.js';
import type { RoundSpec } from '../round-spec.js';
import { quantileUs, workerSecondOf, type Snapshot } from './snapshot.js';
import { sum } from '../../../base/sum.js';

/**
 * Appends the statistics for the time between two snapshots of the counters.
 * @param endsAt Wall-clock time of the snapshot `to`.
 */
export function writeSecond(folder: string, spec: RoundSpec, from: Snapshot, to: Snapshot, endsAt: Date): void {
  const wanted = wantedHz(spec.plan, from.atMs, to.atMs);
  const row = {
    time: endsAt.toISOString(),
    strategy: spec.strategy.label,
    measurement: spec.phase,
    round: spec.round,
    durationMs: Math.round(to.atMs - from.atMs),
    wantedHz: wanted === null ? null : Number(wanted.toPrecision(6)),
    grants: to.grants - from.grants,
    failed: to.failed - from.failed,
    errors: to.errors - from.errors,
    p50Us: quantileUs(from, to, 0.5),
    p90Us: quantileUs(from, to, 0.9),
    p99Us: quantileUs(from, to, 0.99),
    maxUs: quantileUs(from, to, 1),
    workerCpuUs: sum(workerSecondOf(from, to).cpuUs) || null,
    workerHeapBytes: Math.max(...to.heapBytes) || null,
  };
  const csv = join(folder, 'seconds.csv');
  try {
    appendFileSync(csv, `${existsSync(csv) ? '' : csvLine(Object.keys(row))}${csvLine(Object.values(row))}`);
    appendFileSync(join(folder, 'seconds.jsonl'), `${JSON.stringify(row)}\n`);
  } catch {
    // Ignore write errors, so that the measurement continues. The report warns if the results cannot be stored.
  }
}
