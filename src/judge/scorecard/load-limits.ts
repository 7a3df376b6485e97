/** Calculates the limits of a load, and settings that fit it, without running a lock. */
import type { Load } from '../../contract/index.js';

export interface Shortage {
  readonly of: 'keys' | 'clients';
  /** The highest rate that even a perfect lock would stay below. */
  readonly mostHz: number;
  /** The smallest number of keys or clients with which the load is possible at all. */
  readonly needed: number;
}

/** A job occupies one key and one client. Returns those of which there are too few. */
export function shortagesOf(load: Load): readonly Shortage[] {
  const jobsAtOnce = (load.rateHz * load.holdMs) / 1000;
  return (['keys', 'clients'] as const).flatMap((of) =>
    jobsAtOnce < load[of] ? [] : { of, mostHz: (1000 * load[of]) / load.holdMs, needed: Math.floor(jobsAtOnce) + 1 },
  );
}

/** Settings that people would type: 1, 2, 5, 10, 20 and so on, in ms. */
const roundValues = Array.from({ length: 24 }, (_, at) => [1, 2, 5][at % 3]! * 10 ** Math.floor(at / 3));

export function roundUp(ms: number): number {
  return roundValues.find((value) => value >= ms) ?? ms;
}

/** Time for which a job keeps its key on the server. */
function occupiedMs({ holdMs, latencyMs }: Load): number {
  return holdMs + Math.max(0, ...latencyMs);
}

/** The pause of a process that a lease must outlast, for example for garbage collection. No test can know the real one. */
export const assumedPauseMs = 1_000;

/** Returns a TTL that outlasts a job of twice the usual length, and a pause. */
export function ttlFor(load: Load): number {
  return roundUp(2 * occupiedMs(load) + assumedPauseMs);
}

/** Returns the retry delays that are worth a try, from the shortest one. */
export function retryDelaysFor(load: Load): readonly number[] {
  const first = roundValues.indexOf(roundUp(occupiedMs(load) / 12));
  return roundValues.slice(first, first + 5);
}
