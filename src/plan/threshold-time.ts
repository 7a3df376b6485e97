/** Estimates how long a benchmark must run to collect enough samples for its thresholds, such as 1,000 for a p99. */
import type { Plan, ThresholdPlan } from '../contract/index.js';
import { neededSamples } from '../measure/metrics/metrics.js';

/** Estimated time in ms to pass a lock from one holder to the next. The value is high, to allow for slow machines. */
const handoffMs = 18;
/**
 * Upper limit for the estimated duration, so that nobody starts a run of hours by mistake. `--duration` can exceed it.
 */
const longestMs = 300_000;

type Load = Pick<
  Plan,
  | 'thresholds'
  | 'repeat'
  | 'rateHz'
  | 'holdMs'
  | 'latencyMs'
  | 'zonesMs'
  | 'keys'
  | 'workers'
  | 'contenders'
  | 'extendEveryMs'
>;

export function thresholdTimeMs(plan: Load): number {
  const neededMs = plan.thresholds.map((threshold) => neededSamples(threshold.metric) * sampleMs(threshold, plan));
  return Math.min(longestMs, Math.ceil(Math.max(0, ...neededMs) / plan.repeat / 1000) * 1000);
}

/** Returns the estimated time in ms between two samples of a threshold's metric. */
function sampleMs({ metric }: ThresholdPlan, plan: Load): number {
  if (metric.startsWith('uncontended.')) return 0;
  const { rateHz, holdMs, latencyMs, keys, workers, contenders, extendEveryMs } = plan;
  const lockMs =
    (holdMs + handoffMs + 2 * Math.max(0, ...latencyMs, ...(plan.zonesMs ?? []))) /
    Math.min(keys, workers * contenders);
  const cycleMs = rateHz === null ? lockMs : 1000 / rateHz;
  if (!metric.startsWith('extend.') || extendEveryMs === null) return cycleMs;
  // A short hold time means that leases are never extended. Return 0, because a longer run would add no samples.
  return holdMs < extendEveryMs ? 0 : cycleMs / Math.floor(holdMs / extendEveryMs);
}
