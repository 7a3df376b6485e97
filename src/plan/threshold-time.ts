/** Estimates how long a benchmark must run to collect enough samples for its thresholds, such as 1,000 for a p99. */
import type { Plan, ThresholdPlan } from '../contract/index.js';
import { neededSamples } from '../measure/metrics/metrics.js';
import { rareJobsFor } from '../rules/rare-jobs.js';
import { longestSamplingMs } from '../rules/limits.js';

/** Estimated time in ms to pass a lock from one holder to the next. The value is high, to allow for slow machines. */
const handoffMs = 18;
type Load = Pick<
  Plan,
  | 'thresholds'
  | 'repeat'
  | 'rateHz'
  | 'holdMs'
  | 'holdSpread'
  | 'thinkMs'
  | 'keyChoice'
  | 'latencyMs'
  | 'zonesMs'
  | 'keys'
  | 'workers'
  | 'contenders'
  | 'extendEveryMs'
>;

export function thresholdTimeMs(plan: Load): number {
  const neededMs = plan.thresholds.map((threshold) =>
    Math.max(neededSamples(threshold.metric) * sampleMs(threshold, plan), rareJobsTimeMs(threshold, plan)),
  );
  return Math.min(longestSamplingMs, Math.ceil(Math.max(0, ...neededMs) / plan.repeat / 1000) * 1000);
}

/** Returns the time in ms after which the rare long jobs that could break a threshold have run. */
function rareJobsTimeMs(threshold: ThresholdPlan, plan: Load): number {
  const clients = plan.workers * plan.contenders;
  const rare = rareJobsFor(threshold, { ...plan, clients });
  if (rare === null) return 0;
  const thinkingMs = plan.rateHz === null ? (plan.holdMs + plan.thinkMs) / clients : 0;
  return rare.neededJobs * Math.max(sampleMs(threshold, plan), thinkingMs) + rare.leastMs;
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

/** Lets the uncontended phase continue until its thresholds have enough samples, because its speed cannot be estimated. */
export function withUncontendedSamples(plan: Plan): Plan {
  const uncontended = plan.thresholds.filter(({ metric }) => metric.startsWith('uncontended.'));
  const leastSamples = Math.max(0, ...uncontended.map(({ metric }) => neededSamples(metric)));
  if (leastSamples === 0) return plan;
  const measurements = plan.measurements.map((one) => (one.name === 'free' ? { ...one, leastSamples } : one));
  return { ...plan, measurements };
}
