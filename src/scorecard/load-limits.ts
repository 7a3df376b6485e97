/** Calculates whether a workload is feasible, and which TTL and retry delays suit it, without running a lock. */
import { longestJobMs } from '../rules/hold.js';
import { hottestShare } from '../rules/keys.js';
import type { Hold, Load } from '../contract/index.js';
import { keyLimitHz } from '../measure/metrics/capacity.js';

export interface Shortage {
  readonly of: 'keys' | 'clients';
  /** Upper limit in jobs per second, which even a perfect lock cannot exceed. */
  readonly mostHz: number;
  /** The smallest number of keys or clients that can sustain the requested rate. */
  readonly needed: number;
}

/** Checks whether there are enough lock keys and clients for the requested rate. Each running job needs one of each. */
export function shortagesOf(load: Load): readonly Shortage[] {
  const jobsAtOnce = (load.rateHz * load.holdMs) / 1000;
  const { keyChoice = 'uniform', keys, clients } = load;
  // With a popular key, the load is like an even one on fewer keys.
  const places = { keys: keyChoice === 'uniform' ? keys : 1 / hottestShare(keyChoice, keys), clients };
  return (['keys', 'clients'] as const).flatMap((of) =>
    jobsAtOnce < places[of]
      ? []
      : { of, mostHz: (1000 * places[of]) / load.holdMs, needed: Math.floor(jobsAtOnce) + 1 },
  );
}

/** Returns the rate that no lock can exceed with these keys and clients. */
export const ceilingHz = (load: Load): number => Math.min(keyLimitHz(load), (1000 * load.clients) / load.holdMs);

/** Round values for settings, in ms: 1, 2, 5, 10, 20 and so on. */
const roundValues = Array.from({ length: 24 }, (_, at) => [1, 2, 5][at % 3]! * 10 ** Math.floor(at / 3));

export function roundUp(ms: number): number {
  return roundValues.find((value) => value >= ms) ?? ms;
}

/** Returns how long in ms one job holds its lock on the server, including network latency. */
function occupiedMs({ holdMs, latencyMs }: Load): number {
  return holdMs + Math.max(0, ...latencyMs);
}

/** Assumed longest process pause in ms, such as for garbage collection. A recommended TTL must outlast it. */
export const assumedPauseMs = 1_000;

/** Returns the length of the job that a TTL must outlast: the longest one, or one of twice the average length. */
export const coveredJobMs = (load: Hold): number => Math.max(2 * load.holdMs, longestJobMs(load));

export function ttlFor(load: Hold & Pick<Load, 'latencyMs'>): number {
  return roundUp(coveredJobMs(load) + 2 * Math.max(0, ...load.latencyMs) + assumedPauseMs);
}

/** Returns five retry delays in ms that are worth testing for this workload, the shortest first. */
export function retryDelaysFor(load: Load): readonly number[] {
  const first = roundValues.indexOf(roundUp(occupiedMs(load) / 12));
  return roundValues.slice(first, first + 5);
}
