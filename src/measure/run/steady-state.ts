/**
 * Decides when new workers are warm. V8 optimises a function after some thousand calls, and until then a lock is two to
 * three times slower. As in BenchmarkDotNet, the warm-up ends when the speed has stopped rising.
 */
import type { Plan } from '../../contract/index.js';
import type { Phase } from './round-spec.js';

export interface WarmupSample {
  readonly atMs: number;
  /** Number of locks that one worker has got so far, on average. */
  readonly locks: number;
}

export const sampleEveryMs = 125;
/** The speed rises in steps, so a pause between two steps must not end the warm-up. */
const leastLocks = 4000;
/** A slow lock does not reach `leastLocks`. It needs this time in ms instead. */
const leastSlowMs = 2500;
const toleratedRise = 1.03;
/** The speed is compared over this share of the time so far, but over at least two samples. */
const comparedShare = 0.2;

export function isSteady(samples: readonly WarmupSample[]): boolean {
  const last = samples.at(-1)!;
  const span = Math.max(2, Math.floor(comparedShare * samples.length));
  if (samples.length <= 2 * span || (last.locks < leastLocks && last.atMs < leastSlowMs)) return false;
  const rates = samples
    .slice(span)
    .map(({ locks, atMs }, at) => (locks - samples[at].locks) / (atMs - samples[at].atMs));
  return rates.at(-1)! <= toleratedRise * Math.max(...rates.slice(0, -span));
}

/** Maximum warm-up time in ms for workers that have already measured a round. */
const shortWarmupMs = 100;

/** Returns how long the clients run before the measured time of a round begins. `turn` counts a phase's rounds from 0. */
export function warmupMs(plan: Plan, phases: readonly Phase[], phase: Phase, turn: number): number {
  if (phase.queueWarmupMs !== undefined) return Math.max(plan.warmupMs, phase.queueWarmupMs);
  // Across zones, the clients need many round trips to fill a queue.
  if (plan.zonesMs !== undefined) return plan.warmupMs;
  if (turn > 0) return phase.name === 'free' ? 0 : Math.min(plan.warmupMs, shortWarmupMs);
  if (plan.steadyLimitMs === undefined)
    return phase === phases[0] ? plan.warmupMs : Math.min(plan.warmupMs, shortWarmupMs);
  // The code is warm already, but the queue at a contended lock must still form.
  return { free: 0, late: shortWarmupMs, hot: plan.warmupMs, chosen: plan.warmupMs }[phase.name];
}
