/**
 * Calculates the request rate of a run whose load rises (`--rate 50..2000`). The rate grows exponentially, so that low
 * and high capacity limits are found with the same relative precision.
 */
import type { Plan } from '../contract/index.js';

type Load = Pick<Plan, 'rateHz' | 'rampToHz' | 'durationMs'>;

/** Returns the mean target request rate per second from `fromMs` to `untilMs`. Null if the run has no target rate. */
export function wantedHz({ rateHz, rampToHz, durationMs }: Load, fromMs: number, untilMs: number): number | null {
  if (rateHz === null || rampToHz === undefined) return rateHz;
  const at = (ms: number): number => rateHz * (rampToHz / rateHz) ** Math.min(1, Math.max(0, ms / durationMs));
  const [first, last] = [at(fromMs), at(untilMs)];
  return first === last ? first : (last - first) / Math.log(last / first);
}
