/** Summarises a round from its counters alone. The uncontended phase and `compare` record nothing else. */
import type { ErrorTable, FreeKey, NodeFailure, Requests } from '../../contract/index.js';
import { sumCounters, sumOfSent, mergeNodeFailures } from '../record/counters.js';
import { mergedHistogram, quantileNs } from '../record/histogram.js';
import { mergeHistograms, type Histograms, type Round } from '../record/round.js';
import { controlIndex, controlOf, liveIndex, windowIndex, workerColumns } from '../record/shared.js';
import type { TripCounts, WorkerReport } from '../worker/protocol.js';
import type { MeasuredRound } from './measure.js';
import { requestsIn } from '../record/request-series.js';
import { sum } from '../../base/sum.js';
import { isTimed } from './lock-rounds.js';

/**
 * The counts of one round. The field `locks` and the latencies cover only the measured time. The other counters also
 * include the warm-up and the shutdown.
 */
export interface RoundCounts {
  readonly windowMs: number;
  readonly locks: number;
  /** Median time to get a lock, in microseconds, including retries. Null if unknown. */
  readonly acquireP50Us: number | null;
  /** Median time to get and release a lock, in microseconds. Null if unknown. */
  readonly cycleP50Us: number | null;
  readonly grants: number;
  /** Number of acquires that ended without a lock, because the lock was busy or the wait was cancelled. */
  readonly refused: number;
  readonly errors: Readonly<Record<string, number>>;
  readonly nodeFailures: readonly NodeFailure[];
  /** Number of commands that the lock sent to the servers. Null if they were not counted. */
  readonly commands: number | null;
  readonly roundTrips: number | null;
  /** Number of times that two clients held the same lock at the same time. */
  readonly violations: number;
  /** Number of release requests that did not finish in time. */
  readonly unsettled: number;
  /** Longest delay of the event loop of a worker. Null if unknown. */
  readonly loopDelayMs: number | null;
  /** Highest total time that one worker waited for a CPU core. Null if unknown. */
  readonly queuedMs: number | null;
}

/** A round counts as disturbed if lockbench was paused for over 250 ms and over 10 % of the round. */
const leastStandstillMs = 250;
const standstillShare = 0.1;

export type RoundCosts = TripCounts & Pick<FreeKey, 'clientCpuUs' | 'busiestServerCpuUs'>;

export interface RoundSummary {
  readonly costs: RoundCosts;
  /**
   * Time in ms for which lockbench was paused, for example because the machine was suspended. 0 if the pause was too
   * short to affect the result.
   */
  readonly standstillMs: number;
  readonly result: RoundCounts;
  readonly requests: Requests;
  readonly histograms: Histograms;
  /** Histogram of acquire time plus release time. */
  readonly cycles: Float64Array;
}

export function summariseRound({ spec, shared, measured }: MeasuredRound): RoundSummary {
  const { reports } = measured;
  const columns = shared.workers.map(workerColumns);
  const { window, words } = controlOf(shared);
  const { grants, busy, cancelled, unreachable, tooLate } = sumCounters(columns.map(({ all }) => all));
  const histograms = mergeHistograms(columns.map((worker) => worker.histograms));
  const cycles = mergedHistogram(columns.map((worker) => worker.cycles));
  const total = (of: (report: WorkerReport) => number): number => sum(reports, of);
  const sent = (what: 'commands' | 'roundTrips'): number | null =>
    sumOfSent(
      reports.map((report) => report[what]),
      grants,
    );
  const isCounted = spec.watching === undefined || spec.watching === 'counting';
  const result: RoundCounts = {
    windowMs: (window[windowIndex.closeNs] - window[windowIndex.openNs]) / 1e6,
    locks: columns.reduce((sum, { live }) => sum + live[liveIndex.grantsInWindow], 0),
    acquireP50Us: medianUs(histograms.wait),
    cycleP50Us: medianUs(cycles),
    grants,
    refused: busy + cancelled,
    errors: {
      ...mergeErrors(reports),
      ...(unreachable > 0 ? { unreachable } : {}),
      ...(tooLate > 0 ? { tooLate } : {}),
    },
    nodeFailures: mergeNodeFailures(reports.map(({ nodeFailures }) => nodeFailures)),
    commands: isCounted ? sent('commands') : null,
    roundTrips: isCounted ? sent('roundTrips') : null,
    violations: words[controlIndex.doubleGrants],
    unsettled: total(({ unsettled }) => unsettled),
    loopDelayMs: largest(reports.flatMap(({ eventLoopDelayMsMax }) => eventLoopDelayMsMax ?? [])),
    queuedMs: largest(reports.flatMap(({ queuedNs }) => (queuedNs === null ? [] : queuedNs / 1e6))),
  };
  const isDisturbed = measured.standstillMs > Math.max(leastStandstillMs, result.windowMs * standstillShare);
  const each = (us: number, count: number): number | null => (us > 0 && count > 0 ? us / count : null);
  const costs = {
    ...reports[0]?.trips,
    // If the lock's commands were not seen, it runs in another process or thread, whose CPU time is unknown.
    clientCpuUs: reports.some(({ commands }) => commands === null)
      ? null
      : each(
          total(({ cpuNs }) => (cpuNs ?? NaN) / 1000),
          result.locks,
        ),
    busiestServerCpuUs: each(1000 * (measured.busiestServerMs ?? NaN), grants),
  };
  const requests = requestsIn(reports.flatMap((report) => report.requests.flatMap(({ slots }) => slots)));
  return { result, requests, costs, histograms, cycles, standstillMs: isDisturbed ? measured.standstillMs : 0 };
}

function largest(values: readonly number[]): number | null {
  return values.length === 0 ? null : Math.max(...values);
}

export function medianUs(histogram: Float64Array): number | null {
  const ns = quantileNs(histogram, 0.5);
  return ns === null ? null : ns / 1000;
}

/** Adds up the error counts of several workers or rounds, by error code. */
export function mergeErrors(parts: readonly Pick<WorkerReport, 'errors'>[]): Record<string, number> {
  const merged: Record<string, number> = {};
  for (const { errors } of parts)
    for (const [code, count] of Object.entries(errors)) merged[code] = (merged[code] ?? 0) + count;
  return merged;
}

/**
 * Collects the results without contention, where each client uses its own lock. Discards a round if the lockbench
 * process was paused during it. If all rounds had a pause, they are kept.
 */
export class UncontendedResults {
  windows: { readonly generation: number; readonly result: RoundCounts }[] = [];
  histograms: Histograms = mergeHistograms([]);
  readonly incidents: string[] = [];
  readonly errorTables: ErrorTable[] = [];
  costs: RoundCosts[] = [];
  /** The rounds that count commands, and unwatched ones that watched ones have replaced. */
  readonly untimed: RoundCounts[] = [];
  isUnwatched = false;
  #succeeded = 0;
  #failed = 0;
  /** Longest pause of lockbench in ms, if every round had a pause. Otherwise 0. */
  standstillMs = 0;
  /** Histograms of the times to get a lock under a light load, one for each set of workers. */
  lightLoads: Float64Array[] = [];

  get failedShare(): number | null {
    const finished = this.#succeeded + this.#failed;
    return finished === 0 ? null : this.#failed / finished;
  }

  get freeLockUs(): number | null {
    return medianUs(mergedHistogram(this.lightLoads));
  }

  add(
    workerSet: number,
    { result, requests, costs, histograms, standstillMs }: RoundSummary,
    incidents: readonly string[],
    watching?: Round['watching'],
  ): void {
    this.#succeeded += requests.succeeded;
    this.#failed += requests.gaveUp + requests.failed;
    if (!isTimed({ watching })) {
      this.untimed.push(result);
      this.incidents.push(...incidents);
      this.costs.push({ ...costs, clientCpuUs: null, busiestServerCpuUs: null });
      return;
    }
    this.costs.push(costs);
    this.isUnwatched = watching === 'off';
    const isFirst = this.windows.length === 0;
    if (standstillMs > 0 && !isFirst && this.standstillMs === 0) return;
    if (standstillMs === 0 && this.standstillMs > 0) {
      this.windows = [];
      this.histograms = mergeHistograms([]);
    }
    this.standstillMs = standstillMs === 0 ? 0 : Math.max(standstillMs, this.standstillMs);
    this.windows.push({ generation: workerSet, result });
    this.incidents.push(...incidents);
    this.histograms = mergeHistograms([this.histograms, histograms]);
  }

  /** Forgets the times of unwatched rounds, so that no figure mixes them with watched ones. */
  dropUnwatched(): void {
    if (!this.isUnwatched) return;
    this.untimed.push(...this.windows.map(({ result }) => result));
    [this.windows, this.costs, this.lightLoads] = [[], [], []];
    [this.histograms, this.standstillMs, this.isUnwatched] = [mergeHistograms([]), 0, false];
  }

  /** The counts of all rounds, whether they were timed or not. */
  get rounds(): readonly RoundCounts[] {
    return [...this.windows.map(({ result }) => result), ...this.untimed];
  }
}
