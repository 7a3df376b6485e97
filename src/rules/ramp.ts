/**
 * Calculates the request rate for a rising load, such as `--rate 50..2000`. The rate grows exponentially, so the step
 * from 50 to 100 takes as long as the step from 1000 to 2000.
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
