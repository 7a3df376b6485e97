/**
 * Samples the workers' counters during a measurement. The samples feed the progress display, the per-second files and
 * the chart over time.
 */
import { nowNs, wallClockIn } from '../../../base/clock.js';
import type { MachineTick } from '../../../base/observer.js';
import { wantedHz } from '../../../rules/ramp.js';
import type { Course, SeriesPoint } from '../../../contract/index.js';
import {
  controlIndex,
  controlOf,
  liveIndex,
  windowIndex,
  workerColumns,
  type Control,
  type SharedBuffers,
  type WorkerColumns,
} from '../../record/shared.js';
import { slotMsOf } from '../../record/request-log.js';
import { workersByMachine, type RoundSpec } from '../round-spec.js';
import { limitBetween, sampleUsage, type UsageSample } from '../usage.js';
import { OutageWatch } from './outages.js';
import type { RampLimits } from './ramp-limits.js';
import { writeSecond } from './seconds-files.js';
import {
  failedTotal,
  liveTotal,
  quantileUs,
  rateHzOf,
  takeSnapshot,
  workerSecondOf,
  type Snapshot,
} from './snapshot.js';
import type { WorkerSecond } from '../../record/round.js';
import { longestSleepMs } from '../../../rules/retry-name.js';

const leastIntervalMs = 250;
/** The progress display calculates latencies and errors from about this many recent seconds. */
const recentSeconds = 5;
const curveSeconds = 16;
/** Longest time until the first counters of remote workers arrive. Before that, a rate of 0 would be wrong. */
const firstCountersMs = 2000;

/** State that is created when the warm-up ends and the measurement begins. */
interface Open {
  /** Baseline snapshot from the start of the measurement. Its lock count and its latency histogram are zero. */
  readonly first: Snapshot;
  readonly startedAt: Date;
  readonly series: SeriesPoint[];
  /** The snapshot at the end of the last point. */
  last: Snapshot;
  /** One snapshot of the counters for each of the last few seconds, the oldest first. */
  readonly seconds: Snapshot[];
  usage: UsageSample;
  shownMs: number;
}

export class Watcher {
  readonly #workers: readonly WorkerColumns[];
  readonly #control: Control;
  readonly #intervalMs: number;
  readonly #outages: OutageWatch;
  readonly #recentHz: number[] = [];
  readonly seconds: WorkerSecond[] = [];
  #open: Open | null = null;

  constructor(
    buffers: SharedBuffers,
    private readonly spec: RoundSpec,
    private readonly ramp: RampLimits | null,
  ) {
    const { plan, servers, observer, strategy } = spec;
    this.#workers = buffers.workers.map(workerColumns);
    this.#control = controlOf(buffers);
    this.#intervalMs = slotMsOf(plan);
    const onEvent = (text: string): void => observer.event?.(`${strategy.label}: ${text}`);
    this.#outages = new OutageWatch(plan, longestSleepMs(strategy), () => servers.silent(), onEvent);
  }

  get doubleGrants(): number {
    return this.#control.words[controlIndex.doubleGrants];
  }

  /** True if the rising request rate has reached a level at which a threshold fails. */
  get isPastLimit(): boolean {
    return this.ramp?.hasFailed === true;
  }

  /**
   * Samples the counters, and updates the progress display, files and chart when they are due. Call it at short
   * intervals.
   */
  look(): void {
    const { window } = this.#control;
    const now = nowNs();
    // Sample only during the measurement. `end()` takes the final sample, after all workers have sent their counters.
    if (now < window[windowIndex.openNs] || now >= window[windowIndex.closeNs]) return;
    const atMs = (now - window[windowIndex.openNs]) / 1e6;
    const open = (this.#open ??= this.#begin(atMs));
    const total = (index: number): number => liveTotal(this.#workers, index);
    this.#outages.look(atMs, {
      grants: total(liveIndex.grantsInWindow),
      failed: failedTotal(this.#workers),
      waiting: total(liveIndex.pending) + total(liveIndex.releasing),
      holding: total(liveIndex.holding),
    });
    const secondOf = (ms: number): number => Math.floor((open.startedAt.getTime() + ms) / 1000);
    const isSecondDue = secondOf(atMs) > secondOf(open.seconds.at(-1)!.atMs);
    const isPointDue = atMs >= (Math.floor(open.last.atMs / this.#intervalMs) + 1) * this.#intervalMs;
    const isTickDue = atMs >= open.shownMs + leastIntervalMs;
    if (!isSecondDue && !isPointDue && !isTickDue) return;
    const snapshot = takeSnapshot(this.#workers, atMs);
    if (isSecondDue) {
      this.#addSecond(open, snapshot);
      // Check thresholds only after a full second. A shorter interval has too few requests, and could hide a failure.
      this.ramp?.look(open.first, snapshot);
    }
    // Add no chart point just before the end. The remaining interval would be too short for a reliable rate.
    if (isPointDue && atMs < this.spec.plan.durationMs - this.#intervalMs / 2) this.#addPoint(open, snapshot);
    if (isTickDue) this.#show(open, snapshot);
  }

  end(): { readonly series: readonly SeriesPoint[]; readonly course?: Course } {
    const open = this.#open;
    if (open === null) return { series: [] };
    const { window } = this.#control;
    const atMs = (Math.min(nowNs(), window[windowIndex.closeNs]) - window[windowIndex.openNs]) / 1e6;
    const snapshot = takeSnapshot(this.#workers, atMs);
    if (atMs > open.seconds.at(-1)!.atMs) this.#addSecond(open, snapshot);
    if (atMs > open.last.atMs) this.#addPoint(open, snapshot);
    const { startedAt, series } = open;
    const course = {
      startedAt: startedAt.toISOString(),
      outages: this.#outages.end(atMs),
      limits: this.ramp?.limits ?? [],
    };
    return { series, course };
  }

  #begin(atMs: number): Open {
    const { servers } = this.spec;
    const { response, ...counters } = takeSnapshot(this.#workers, 0);
    const first = { ...counters, grants: 0, responses: 0, response: response.fill(0) };
    return {
      first,
      startedAt: wallClockIn(-atMs),
      series: [],
      last: first,
      seconds: [first],
      usage: sampleUsage(servers.families),
      shownMs: 0,
    };
  }

  #addSecond({ seconds }: Open, now: Snapshot): void {
    const { spec } = this;
    const last = seconds.at(-1)!;
    const atMs = (nowNs() - this.#control.window[windowIndex.openNs]) / 1e6;
    if (spec.secondsFolder !== null) writeSecond(spec.secondsFolder, spec, last, now, wallClockIn(now.atMs - atMs));
    this.seconds.push(workerSecondOf(last, now));
    if (this.#recentHz.push(rateHzOf(last, now)) > curveSeconds) this.#recentHz.shift();
    if (seconds.push(now) > recentSeconds) seconds.shift();
  }

  #addPoint(open: Open, now: Snapshot): void {
    const { last } = open;
    const usage = sampleUsage(this.spec.servers.families);
    const ms = now.atMs - last.atMs;
    const busy = Math.max(...now.busyMs.map((busyMs, worker) => (busyMs - last.busyMs[worker]) / ms));
    const wanted = wantedHz(this.spec.plan, last.atMs, now.atMs);
    open.series.push({
      tMs: Math.round(now.atMs),
      grants: now.grants - last.grants,
      ...(wanted !== null && { wantedHz: wanted }),
      errors: now.errors - last.errors,
      limitedBy: limitBetween(open.usage, usage, ms, busy),
      // The requests, their percentiles and the violations are filled in after the measurement.
      planned: null,
      ended: null,
      failed: null,
      p50Us: null,
      p90Us: null,
      p99Us: null,
      violations: 0,
      violationMs: null,
    });
    [open.usage, open.last] = [usage, now];
  }

  #show(open: Open, now: Snapshot): void {
    const { plan, strategy, observer, machines } = this.spec;
    const { durationMs, operations } = plan;
    const { words } = this.#control;
    const recent = open.seconds[0]!;
    const violations = this.doubleGrants + words[controlIndex.overstays];
    const wanted = wantedHz(plan, now.atMs, now.atMs);
    open.shownMs = now.atMs;
    if (machines !== null && now.grants === 0 && now.atMs < firstCountersMs) return;
    const outageMs = this.#outages.currentMs();
    observer.tick({
      ...(outageMs !== null && { outageMs }),
      label: strategy.label,
      elapsedMs: now.atMs,
      totalMs: operations === null ? durationMs : null,
      ...(operations === null ? {} : { done: Math.min(now.grants, operations), total: operations }),
      grants: now.grants,
      // Average over more seconds if the workers are remote, because they send their counters only once per second.
      rateHz: rateHzOf(machines === null ? (open.seconds.at(-2) ?? recent) : recent, now),
      ...(wanted === null ? {} : { wantedHz: wanted }),
      p50Us: quantileUs(recent, now, 0.5),
      p90Us: quantileUs(recent, now, 0.9),
      p99Us: quantileUs(recent, now, 0.99),
      errors: now.errors - recent.errors,
      recentHz: [...this.#recentHz],
      violations: violations === 0 && plan.isolate === 'process' ? null : violations,
      ...(strategy.calls !== undefined && { hasCalls: true }),
      ...(machines === null || now.grants === 0 ? {} : { machines: this.#machineTicks(open.first, now.atMs) }),
    });
  }

  #machineTicks(first: Snapshot, atMs: number): readonly MachineTick[] {
    const { members } = this.spec.machines!;
    return workersByMachine(members.length, this.#workers).map((workers, at) => {
      const now = takeSnapshot(workers, atMs);
      return { name: members[at].name, rateHz: rateHzOf(first, now), p50Us: quantileUs(first, now, 0.5) };
    });
  }
}
