/**
 * Finds the rare long jobs that decide a percentile of the wait. One long job delays every request that arrives for its
 * key in the meantime, so a run in which none has occurred can have enough samples and still show far too short a wait.
 */
import { percentileNames, percentiles } from '../contract/latency.js';
import type { Hold, KeyChoice, ThresholdPlan } from '../contract/index.js';
import { sum } from '../base/sum.js';
import { jobMsAt } from './hold.js';
import { sameKeyShare } from './keys.js';

export interface JobLoad extends Hold {
  /** Null in a closed loop. */
  readonly rateHz: number | null;
  readonly clients: number;
  readonly thinkMs: number;
  readonly keys: number;
  readonly keyChoice: KeyChoice;
}

export interface RareJobs {
  /** The jobs of at least this length in ms could break the limit without any other job. */
  readonly leastMs: number;
  /** A run needs this many jobs, so that one of them is almost certainly that long. */
  readonly neededJobs: number;
}

/** A run that expects this many rare jobs has none with a probability of 0.1 %. */
const expectedJobs = 7;
/** A job with this share of a rare job's length counts as one, so that the very longest job is not required. */
const similarLength = 0.9;
/** The job lengths are read in steps from the longest one down. Each step covers this factor more jobs. */
const stepFactor = 1.02;
const firstStepShare = 1e-7;

/** Splits all jobs into groups of almost equal length, the longest first. */
function stepsOf(hold: Hold): readonly { readonly share: number; readonly ms: number }[] {
  const steps = [];
  for (let above = 0; above < 1;) {
    const next = Math.min(1, Math.max(firstStepShare, above * stepFactor));
    steps.push({ share: next - above, ms: jobMsAt(hold, 1 - (above + next) / 2) });
    above = next;
  }
  return steps;
}

/** Returns the longest jobs that alone could break a threshold. Null if no jobs could, or if all have the same length. */
export function rareJobsFor(
  { metric, operator, limit }: Pick<ThresholdPlan, 'metric' | 'operator' | 'limit'>,
  load: JobLoad,
): RareJobs | null {
  const [latency, statistic] = metric.split('.');
  const percentile = percentileNames.find((name) => name === statistic);
  const isWait = ['wait', 'response', 'service'].includes(latency);
  if (load.holdSpread === undefined || percentile === undefined || !isWait || !operator.startsWith('<')) return null;
  const { rateHz, clients, holdMs, thinkMs } = load;
  const totalHz = rateHz ?? (1000 * (clients - 1)) / (holdMs + thinkMs);
  const keyHz = totalHz * sameKeyShare(load.keyChoice, load.keys);
  // In a closed loop, each other client has only one request. `service` does not count the wait for an idle client.
  const mostDelayed = rateHz === null || latency === 'service' ? clients - 1 : Infinity;
  const steps = stepsOf(load);
  let delayedShare = 0;
  for (const { share, ms } of steps) {
    delayedShare += share * Math.min(mostDelayed, (keyHz * Math.max(0, ms - limit / 1000)) / 1000);
    if (delayedShare <= 1 - percentiles[percentile] / 100) continue;
    const leastMs = similarLength * ms;
    const longShare = sum(steps, (step) => (step.ms >= leastMs ? step.share : 0));
    return { leastMs, neededJobs: Math.ceil(expectedJobs / longShare) };
  }
  return null;
}
