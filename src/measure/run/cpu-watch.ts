/** Watches the CPU while several locks share a round, because on busy cores they slow each other. */
import { availableParallelism, cpus } from 'node:os';
import { nowMs } from '../../base/clock.js';
import { sum } from '../../base/sum.js';
import { processTreeCpuNs } from '../../base/thread-times.js';
import type { TimeRange } from '../../base/time-range.js';

/** One busy second in a minute is enough to change a p99. */
const sampleMs = 1000;
const mostBusyShare = 0.5;
/** If the run causes less than this share of the load, the cores would be about as busy with one lock at a time. */
const leastOwnShare = 0.25;

/** CPU times in ms. `ownMs` is that of lockbench, its workers and its servers, or null if it is unknown. */
export type CpuReading = Readonly<{ busyMs: number; totalMs: number; ownMs: number | null }>;

function readCpu(): CpuReading {
  const cores = cpus().map(({ times }) => times);
  const busyMs = sum(cores, ({ user, nice, sys, irq }) => user + nice + sys + irq);
  const ownNs = processTreeCpuNs();
  return { busyMs, totalMs: busyMs + sum(cores, ({ idle }) => idle), ownMs: ownNs === null ? null : ownNs / 1e6 };
}

export class CpuWatch {
  /** How long each lock of the shared round would take alone. */
  readonly timesAlone: TimeRange[] = [];
  readonly #busy = new AbortController();
  /** Aborts when the round must be abandoned. Its reason is the share of the cores that was busy. */
  readonly signal = this.#busy.signal;
  #last: (CpuReading & { readonly atMs: number }) | null = null;

  constructor(private readonly read = readCpu) {}

  look(atMs = nowMs()): void {
    const before = this.#last;
    if (before !== null && atMs < before.atMs + sampleMs) return;
    const now = (this.#last = { ...this.read(), atMs });
    if (before === null) return;
    const busyMs = now.busyMs - before.busyMs;
    const ownMs = now.ownMs === null || before.ownMs === null ? busyMs : now.ownMs - before.ownMs;
    // A container may use fewer cores than the machine has.
    const allowedMs = availableParallelism() * (atMs - before.atMs);
    const busyShare = Math.max(busyMs / (now.totalMs - before.totalMs), ownMs / allowedMs);
    const isOwnLoad = ownMs >= leastOwnShare * Math.min(busyMs, allowedMs);
    if (busyShare > mostBusyShare && isOwnLoad) this.#busy.abort(Math.min(1, busyShare));
  }
}
