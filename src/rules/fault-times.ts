/** The time limits of a fault. They grow with the job's length, because most faults must wait for the next acquire. */
import type { Hold, Plan } from '../contract/index.js';
import { longestJobMs } from './hold.js';

/** From this length in ms, waiting for a few jobs takes a notable part of a run. */
const longJobMs = 250;
const leastPatienceMs = 3000;
/** A fault can miss an acquire, so it waits for this many. */
const chances = 3;
/** A longer job extends the default duration only up to this many ms. */
export const longestExtendedMs = 120_000;

export interface Pace extends Hold, Pick<Plan, 'thinkMs' | 'rateHz' | 'workers'> {
  readonly retryMaxMs: number;
}

/**
 * Returns how long a fault may have to wait for its event, such as an acquire.
 * @param nth The number of the event in one worker.
 */
export function patienceMs(pace: Pace, nth = 1): number {
  const { thinkMs, rateHz, retryMaxMs, workers } = pace;
  const jobMs = longestJobMs(pace);
  const idleMs = Math.max(retryMaxMs, rateHz === null ? 1.5 * thinkMs : 1000 / rateHz);
  return Math.max(leastPatienceMs, chances * (jobMs + idleMs)) + (nth - 1) * workers * jobMs;
}

/**
 * Extends the default duration of a run with faults by the time for which a fault may wait, if the jobs are long.
 * @param neededMs The duration that is enough if each fault hits at its planned time.
 */
export function withTimeForLongJobs(neededMs: number, pace: Pace, nth: number): number {
  if (longestJobMs(pace) < longJobMs) return neededMs;
  const extendedMs = 1000 * Math.ceil((neededMs + patienceMs(pace, nth)) / 1000);
  return Math.max(neededMs, Math.min(longestExtendedMs, extendedMs));
}

/** Returns advice such as "Use --duration 45s". */
export const durationAdvice = (ms: number): string => `Use --duration ${Math.ceil(ms / 1000)}s`;
