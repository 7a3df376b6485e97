/**
 * Computes the start times of jobs for an open load, in which a job starts even if earlier jobs have not finished. Both
 * real workers and the simulation in virtual time use these functions.
 */
import type { Arrivals, LoadSpec } from '../contract/index.js';

function arrivalsFrom(firstMs: number, after: (ms: number) => number): Arrivals {
  let next = firstMs;
  const take = (): number => {
    const intended = next;
    next = after(intended);
    return intended;
  };
  return {
    nextMs: take,
    missed: (untilMs) => {
      const missed: number[] = [];
      while (next < untilMs) missed.push(take());
      return missed;
    },
  };
}

/** Returns the average time in ms between two jobs of one worker. */
const intervalMs = ({ rateHz, rampHz, workers }: LoadSpec, atMs: number): number =>
  (1000 * workers) / (rampHz?.(atMs) ?? rateHz ?? 1);

export function evenArrivals(spec: LoadSpec): Arrivals {
  const { startMs, workerIndex, workers } = spec;
  return arrivalsFrom(startMs + (intervalMs(spec, startMs) * workerIndex) / workers, (ms) => ms + intervalMs(spec, ms));
}

/** Returns random start times, as many independent users cause them (a Poisson process). */
export function randomArrivals(spec: LoadSpec): Arrivals {
  const after = (ms: number): number => ms - intervalMs(spec, ms) * Math.log(1 - spec.random());
  return arrivalsFrom(after(spec.startMs), after);
}

/**
 * Groups the jobs of `evenArrivals` into one burst every `thinkMs`. Each job moves back to the start of its interval.
 * In all workers, one burst is at the start of the measurement.
 */
export function burstArrivals(spec: LoadSpec): Arrivals {
  const { thinkMs, startMs, openMs = startMs } = spec;
  if (thinkMs === 0) return evenArrivals(spec);
  const firstMs = openMs - thinkMs * Math.floor((openMs - startMs) / thinkMs);
  const even = evenArrivals({ ...spec, startMs: 0 });
  // Adds 1e-9, because a rounding error could move a job at the exact start of an interval into the previous burst.
  const next = (): number => firstMs + thinkMs * Math.floor(even.nextMs(0) / thinkMs + 1e-9) + 1e-3;
  return arrivalsFrom(next(), next);
}

/** After its last request, a replay has an empty slot at this interval in ms, which shows that its worker is not behind. */
const emptySlotMs = 100;

/** Returns the recorded start times of one worker, followed by empty slots after the end of the replay. */
export function replayedArrivals({ recorded, workers, workerIndex, startMs, openMs = startMs }: LoadSpec): Arrivals {
  const { atMs, endMs } = recorded ?? { atMs: [], endMs: 0 };
  let index = workerIndex - workers;
  let slotMs = Math.max(endMs, atMs.at(-1) ?? 0) + 1 - emptySlotMs;
  const next = (): number => {
    index += workers;
    return openMs + (index < atMs.length ? atMs[index] : (slotMs += emptySlotMs));
  };
  return arrivalsFrom(next(), next);
}
