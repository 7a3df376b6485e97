/** How long lockbench waits for measured requests that are still open when the measurement ends. The load continues. */
import type { Measurement, Plan } from '../contract/index.js';

/** The usual limit in ms. A request that needs longer counts against the capacity, even if the drain lets it finish. */
export const shortDrainMs = 2000;
/** Time in ms for a request to report its timeout after `--wait`. */
const timeoutMarginMs = 1000;
const longestDrainMs = 30_000;

type DrainSettings = Pick<Plan, 'waitMs' | 'ttlMs' | 'faults' | 'thresholds'> & { readonly isLongRound?: boolean };

export interface Drain {
  readonly limitMs: number;
  /** True if the drain also waits for requests that began in the warm-up. */
  readonly includesWarmup: boolean;
}

/**
 * Chooses the drain. For a custom load, long jobs or a threshold it outlasts `--wait`, because a short run could otherwise never
 * see a timeout. A fault ends with the measurement, so a longer drain would measure healthy servers.
 */
export function drainOf(
  { waitMs, ttlMs, faults, thresholds, isLongRound = false }: DrainSettings,
  measurement: Measurement['name'],
  isComparison = false,
): Drain {
  const usualMs = Math.min(shortDrainMs, waitMs + ttlMs);
  const needsAllRequests =
    measurement === 'chosen' || (measurement === 'hot' && (thresholds.length > 0 || isLongRound));
  if (!needsAllRequests || faults.length > 0 || isComparison) return { limitMs: usualMs, includesWarmup: false };
  return { limitMs: Math.max(usualMs, Math.min(longestDrainMs, waitMs + timeoutMarginMs)), includesWarmup: true };
}
