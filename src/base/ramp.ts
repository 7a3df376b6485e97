/** A ramp raises the rate by the same factor in each second, so that it finds a low limit as exactly as a high one. */
import type { Plan } from '../contract/index.js';

type Load = Pick<Plan, 'rateHz' | 'rampToHz' | 'durationMs'>;

/** Returns the mean number of requests per second between two times of a measurement. Null if the run has no rate. */
export function wantedHz({ rateHz, rampToHz, durationMs }: Load, fromMs: number, untilMs: number): number | null {
  if (rateHz === null || rampToHz === undefined) return rateHz;
  const at = (ms: number): number => rateHz * (rampToHz / rateHz) ** Math.min(1, Math.max(0, ms / durationMs));
  const [first, last] = [at(fromMs), at(untilMs)];
  return first === last ? first : (last - first) / Math.log(last / first);
}
