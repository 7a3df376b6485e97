import type { Plan, SeriesPoint } from '../contract/index.js';
import { nowNs } from '../base/clock.js';
import { addHistogram, emptyHistogram, quantileNs, subtractHistogram } from '../record/histogram.js';
import {
  controlIndex,
  controlOf,
  liveIndex,
  windowIndex,
  workerColumns,
  type SharedBuffers,
  type WorkerColumns,
} from '../record/shared.js';
import type { MachineTick, Observer } from '../base/observer.js';
import { workersByMachine } from './round-spec.js';

/** Minimum number of samples for a p99 and for a median. With fewer samples, these values are not reliable. */
const p99Least = 1000;
const p50Least = 20;
const maxPoints = 120;
const leastIntervalMs = 250;
/** Other machines send their figures once per second. */
const remoteIntervalMs = 1000;

interface Snapshot {
  readonly atNs: number;
  readonly grants: number;
  readonly violations: number;
  readonly response: Float64Array;
  readonly machines: readonly { readonly grants: number; readonly response: Float64Array }[];
}

export class Watcher {
  readonly series: SeriesPoint[] = [];
  readonly #workers: readonly WorkerColumns[];
  readonly #control;
  readonly #intervalMs: number;
  #last: Snapshot | null = null;
  #shown: Snapshot | null = null;

  constructor(
    buffers: SharedBuffers,
    private readonly label: string,
    private readonly limits: Pick<Plan, 'durationMs' | 'operations' | 'faults' | 'isolate'>,
    private readonly observer: Observer,
    /** Names of the machines that run the workers. Empty if all workers run on this machine. */
    private readonly machines: readonly string[] = [],
  ) {
    this.#workers = buffers.workers.map(workerColumns);
    this.#control = controlOf(buffers);
    this.#intervalMs = Math.max(
      leastIntervalMs,
      limits.durationMs / maxPoints,
      limits.durationMs >= 5000 && limits.faults.length === 0 ? 1000 : 0,
    );
  }

  get violations(): number {
    return this.#control.words[controlIndex.doubleGrants] + this.#control.words[controlIndex.overstays];
  }

  get doubleGrants(): number {
    return this.#control.words[controlIndex.doubleGrants];
  }

  /** Reports the progress of the measurement, and adds points to `series`. Must be called at short intervals. */
  look(): void {
    const openNs = this.#control.window[windowIndex.openNs];
    const now = nowNs();
    // Do nothing after the end of the measurement. `end` adds the last point later, when all workers have sent their
    // numbers.
    if (now >= this.#control.window[windowIndex.closeNs]) return;
    if (now < openNs) return;
    this.#last ??= { atNs: openNs, grants: 0, violations: this.violations, response: emptyHistogram(), machines: [] };
    this.#shown ??= this.#last;
    const tickMs = this.machines.length === 0 ? leastIntervalMs : remoteIntervalMs;
    const tickDue = (now - this.#shown.atNs) / 1e6 >= tickMs;
    const pointDue = (now - this.#last.atNs) / 1e6 >= this.#intervalMs;
    if (!tickDue && !pointDue) return;
    const snapshot = this.#takeSnapshot(now);
    if (tickDue) {
      this.#reportProgress(snapshot, openNs);
      this.#shown = snapshot;
    }
    if (pointDue) this.#addPoint(snapshot, openNs);
  }

  end(): void {
    const snapshot = this.#takeSnapshot(Math.min(nowNs(), this.#control.window[windowIndex.closeNs]));
    if (this.#last !== null && snapshot.atNs > this.#last.atNs)
      this.#addPoint(snapshot, this.#control.window[windowIndex.openNs]);
  }

  #takeSnapshot(atNs: number): Snapshot {
    const machines = workersByMachine(this.machines.length, this.#workers).map(totalOf);
    return { atNs, ...totalOf(this.#workers), violations: this.violations, machines };
  }

  #reportProgress(snapshot: Snapshot, openNs: number): void {
    // Other machines send their figures only once per second. So show the average since the start of the measurement.
    const shown = this.machines.length === 0 ? this.#shown! : { atNs: openNs, grants: 0 };
    const { p99Us } = quantiles(snapshot.response, null);
    const { durationMs, operations } = this.limits;
    this.observer.tick({
      label: this.label,
      elapsedMs: (snapshot.atNs - openNs) / 1e6,
      totalMs: operations === null ? durationMs : null,
      ...(operations === null ? {} : { done: Math.min(snapshot.grants, operations), total: operations }),
      grants: snapshot.grants,
      rateHz: ((snapshot.grants - shown.grants) * 1e9) / (snapshot.atNs - shown.atNs),
      p99Us,
      violations: snapshot.violations === 0 && this.limits.isolate === 'process' ? null : snapshot.violations,
      // Other machines send their first figures a second after the start.
      ...(this.machines.length === 0 || snapshot.grants === 0
        ? {}
        : { machines: this.#machineTicks(snapshot, openNs) }),
    });
  }

  #machineTicks({ atNs, machines }: Snapshot, openNs: number): readonly MachineTick[] {
    return machines.map(({ grants, response }, at) => ({
      name: this.machines[at],
      rateHz: (grants * 1e9) / (atNs - openNs),
      p50Us: quantiles(response, null).p50Us,
    }));
  }

  #addPoint(snapshot: Snapshot, openNs: number): void {
    const last = this.#last!;
    this.series.push({
      tMs: Math.round((snapshot.atNs - openNs) / 1e6),
      grants: snapshot.grants - last.grants,
      ...quantiles(snapshot.response, last.response),
      violations: snapshot.violations - last.violations,
      violationMs: null,
    });
    this.#last = snapshot;
  }
}

function totalOf(workers: readonly WorkerColumns[]): Pick<Snapshot, 'grants' | 'response'> {
  const response = emptyHistogram();
  let grants = 0;
  for (const { histograms, live } of workers) {
    addHistogram(response, histograms.response);
    grants += live[liveIndex.grantsInWindow];
  }
  return { grants, response };
}

/**
 * Returns the median and the p99 of the latencies that were recorded since `before`. If `before` is null, uses all
 * latencies.
 */
function quantiles(now: Float64Array, before: Float64Array | null): { p50Us: number | null; p99Us: number | null } {
  const interval = before === null ? now : subtractHistogram(now, before);
  const count = sampleCount(interval);
  const us = (ratio: number, least: number): number | null => {
    const ns = count >= least ? quantileNs(interval, ratio) : null;
    return ns === null ? null : ns / 1000;
  };
  return { p50Us: us(0.5, p50Least), p99Us: us(0.99, p99Least) };
}

function sampleCount(counts: Float64Array): number {
  let total = 0;
  for (let i = 0; i < counts.length - 2; i += 1) total += counts[i];
  return total;
}
