/**
 * Estimates how long a run must measure, so that its thresholds have a value. A percentile needs many measured latencies,
 * for example 1,000 for p99.
 */
import type { Plan, ThresholdPlan } from '../contract/index.js';
import { neededSamples } from '../measure/metrics/metrics.js';

/**
 * Time in ms in which a contended lock goes from one client to the next, besides the time for which it is held. Most
 * locks are faster, so the estimate is long enough on slow machines, too.
 */
const handoffMs = 18;
/** A longer measurement must be requested with `--duration`, so that nobody starts a run of hours by mistake. */
const longestMs = 300_000;

type Load = Pick<
  Plan,
  'thresholds' | 'repeat' | 'rateHz' | 'holdMs' | 'latencyMs' | 'keys' | 'workers' | 'contenders' | 'extendEveryMs'
>;

export function thresholdTimeMs(plan: Load): number {
  const neededMs = plan.thresholds.map((threshold) => neededSamples(threshold.metric) * sampleMs(threshold, plan));
  return Math.min(longestMs, Math.ceil(Math.max(0, ...neededMs) / plan.repeat / 1000) * 1000);
}

/** Returns the average time in ms between two measured values. */
function sampleMs({ metric }: ThresholdPlan, plan: Load): number {
  const { rateHz, holdMs, latencyMs, keys, workers, contenders, extendEveryMs } = plan;
  const lockMs = (holdMs + handoffMs + 2 * Math.max(0, ...latencyMs)) / Math.min(keys, workers * contenders);
  const cycleMs = rateHz === null ? lockMs : 1000 / rateHz;
  if (!metric.startsWith('extend.') || extendEveryMs === null) return cycleMs;
  // A lock that is released earlier is never extended. No duration is long enough then.
  return holdMs < extendEveryMs ? 0 : cycleMs / Math.floor(holdMs / extendEveryMs);
}
