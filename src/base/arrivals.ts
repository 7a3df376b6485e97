/** The moments at which jobs begin in an open load. Workers and virtual time share them. */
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

/** A Poisson process, as from many users who know nothing of each other. */
export function randomArrivals(spec: LoadSpec): Arrivals {
  const after = (ms: number): number => ms - intervalMs(spec, ms) * Math.log(1 - spec.random());
  return arrivalsFrom(after(spec.startMs), after);
}

/** Moves each job of an even load back to the last tick. All workers have a tick at the start of the measurement. */
export function burstArrivals(spec: LoadSpec): Arrivals {
  const { thinkMs, startMs, openMs = startMs } = spec;
  if (thinkMs === 0) return evenArrivals(spec);
  const firstMs = openMs - thinkMs * Math.floor((openMs - startMs) / thinkMs);
  const even = evenArrivals({ ...spec, startMs: 0 });
  // The margin keeps a job that is due exactly at a tick out of the burst before it.
  const next = (): number => firstMs + thinkMs * Math.floor(even.nextMs(0) / thinkMs + 1e-9) + 1e-3;
  return arrivalsFrom(next(), next);
}
