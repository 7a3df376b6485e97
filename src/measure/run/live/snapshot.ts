/** The counters of all workers at one moment. The difference between two snapshots describes the time between them. */
import { sumCounters } from '../../record/counters.js';
import { addHistogram, bucketCount, emptyHistogram, lowestInBucket, samplesFor } from '../../record/histogram.js';
import { liveIndex, type WorkerColumns } from '../../record/shared.js';
import { sum } from '../../../base/sum.js';
import type { WorkerSecond } from '../../record/round.js';

export interface Snapshot {
  /** Time since the start of the measurement. */
  readonly atMs: number;
  readonly grants: number;
  /** Requests that have ended without the lock. */
  readonly failed: number;
  /** Commands that have failed, and errors that the lock has thrown. */
  readonly errors: number;
  /** Number of samples in the histogram `response`. */
  readonly responses: number;
  readonly response: Float64Array;
  /** For each worker: the total time for which its event loop was busy. */
  readonly busyMs: readonly number[];
  /** For each worker: the live counters of the same names. */
  readonly cpuNs: readonly number[];
  readonly queuedNs: readonly number[];
  readonly heapBytes: readonly number[];
  readonly keptBytes: readonly number[];
  /** Number of requests that are waiting for the lock. */
  readonly waiting: number;
}

export function liveTotal(workers: readonly WorkerColumns[], index: number): number {
  return sum(workers, ({ live }) => live[index]);
}

export function failedTotal(workers: readonly WorkerColumns[]): number {
  const { busy, tooLate, unreachable, unknown, errors } = sumCounters(workers.map(({ all }) => all));
  return busy + tooLate + unreachable + unknown + errors;
}

export function takeSnapshot(workers: readonly WorkerColumns[], atMs: number): Snapshot {
  const response = emptyHistogram();
  for (const { histograms } of workers) addHistogram(response, histograms.response);
  let responses = 0;
  for (let bucket = 0; bucket < bucketCount; bucket += 1) responses += response[bucket];
  const { errors, releaseErrors } = sumCounters(workers.map(({ all }) => all));
  const ofEach = (index: number): readonly number[] => workers.map(({ live }) => live[index]);
  return {
    atMs,
    grants: liveTotal(workers, liveIndex.grantsInWindow),
    failed: failedTotal(workers),
    errors: liveTotal(workers, liveIndex.failedCommands) + errors + releaseErrors,
    responses,
    response,
    busyMs: ofEach(liveIndex.busyMs),
    cpuNs: ofEach(liveIndex.cpuNs),
    queuedNs: ofEach(liveIndex.queuedNs),
    heapBytes: ofEach(liveIndex.heapBytes),
    keptBytes: ofEach(liveIndex.keptBytes),
    waiting: liveTotal(workers, liveIndex.pending) + liveTotal(workers, liveIndex.pendingFromWarmup),
  };
}

export function workerSecondOf(from: Snapshot, to: Snapshot): WorkerSecond {
  // A counter of 0 has not arrived from its worker yet.
  const added = (name: 'cpuNs' | 'queuedNs' | 'busyMs'): readonly number[] =>
    to[name].map((value, worker) => (from[name][worker] === 0 ? 0 : value - from[name][worker]));
  return {
    tMs: Math.round(to.atMs),
    ms: Math.round(to.atMs - from.atMs),
    grants: to.grants - from.grants,
    waiting: to.waiting,
    busyMs: Math.round(Math.max(...added('busyMs'))),
    queuedUs: Math.round(sum(added('queuedNs')) / 1000),
    cpuUs: added('cpuNs').map((ns) => Math.round(ns / 1000)),
    heapBytes: to.heapBytes,
    keptBytes: to.keptBytes,
  };
}

/** Returns a quantile of the response times between two snapshots, in us. Null if there are too few samples. */
export function quantileUs(from: Snapshot, to: Snapshot, ratio: number): number | null {
  const count = to.responses - from.responses;
  if (count < samplesFor(ratio)) return null;
  let seen = 0;
  for (let bucket = 0; bucket < bucketCount; bucket += 1) {
    seen += to.response[bucket] - from.response[bucket];
    if (seen >= ratio * count) return lowestInBucket(bucket) / 1000;
  }
  return null;
}

export function rateHzOf(from: Snapshot, to: Snapshot): number {
  return (1000 * (to.grants - from.grants)) / Math.max(1e-3, to.atMs - from.atMs);
}
