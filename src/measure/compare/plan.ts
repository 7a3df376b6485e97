/**
 * Divides the time for a comparison into many short measurements. New workers are started several times, because the
 * same code can run faster in one worker than in another.
 */
import type { Plan, StrategyPlan } from '../../contract/index.js';
import { minClusters } from '../../base/statistics.js';
import { longestSleepMs } from '../../rules/retry-name.js';

export const sides = ['baseline', 'candidate'] as const;
export type Side = (typeof sides)[number];

export interface SidePlan extends StrategyPlan {
  /** Git commit from which the lock was loaded. Null for the current code. */
  readonly commit: string | null;
}

type CommonSettings = 'seed' | 'contenders' | 'keyChoice' | 'ttlMs' | 'holdMs' | 'holdSpread' | 'thinkMs' | 'waitMs';
type ServerSettings = 'servers' | 'image' | 'persistence' | 'external' | 'keyPrefix';

/** Settings of a comparison. Contains no passwords, so it can be stored in the result file. */
export interface ComparePlan extends Pick<Plan, CommonSettings | ServerSettings> {
  readonly baseline: SidePlan;
  readonly candidate: SidePlan;
  /** Number of locks that the clients share. Null if each client has its own lock. */
  readonly keys: number | null;
  readonly budgetMs: number;
}

export interface MeasurementSchedule {
  readonly generations: number;
  /** Number of measurement intervals ("slices") that each set of workers runs for each lock. */
  readonly slices: number;
  readonly sliceMs: number;
  readonly warmupMs: number;
}

const usualGenerations = 10;
const usualWindows = 20;
/** Preferred minimum number of measurement intervals. Only a very short time budget results in fewer. */
const fewWindows = 10;
const mostGenerations = 400;
const usualTimes = { windowMs: 150, warmupMs: 300 } as const;
/** A measurement that can end early needs many intervals from its first set of workers, so they are shorter. */
const shortTimes = { windowMs: 75, warmupMs: 150 } as const;
/**
 * A measurement interval is at least this many times as long as one lock operation. In a shorter interval, a single
 * slow operation would change the result too much.
 */
export const cyclesInWindow = 20;
const startMs = 500;
const gapMs = 25;

export function contended({ keys, contenders }: Pick<ComparePlan, 'keys' | 'contenders'>): boolean {
  return keys !== null && contenders > 1;
}

/** Returns the longest time in ms that a client may sleep, either before a retry or during one job and its pause. */
export function longestEventMs(plan: ComparePlan): number {
  const retryMs = contended(plan) ? Math.max(...sides.map((side) => longestRetryMs(plan[side], plan.waitMs))) : 0;
  return Math.max(retryMs, plan.holdMs + plan.thinkMs);
}

function longestRetryMs(lock: StrategyPlan, waitMs: number): number {
  return lock.retry.limit === 0 ? 0 : Math.min(waitMs, longestSleepMs(lock));
}

function generationMs({ slices, sliceMs, warmupMs }: Omit<MeasurementSchedule, 'generations'>): number {
  return startMs + 2 * warmupMs + slices * 2 * (sliceMs + gapMs);
}

const [longestWarmupMs, warmupShare] = [3000, 1 / 25];

/**
 * Returns the limit for the warm-up of each worker if two designs are compared, because they warm up at different speeds.
 * Two versions of one lock are equally cold, and spend their time on measuring.
 */
export function steadyLimitOf(plan: ComparePlan): number | undefined {
  const [one, other] = sides.map((side) =>
    JSON.stringify([plan[side].name, plan[side].options, plan[side].client, plan[side].topology]),
  );
  const ms = Math.min(longestWarmupMs, Math.floor(warmupShare * plan.budgetMs));
  const fits = !('neededMs' in designFor(plan.budgetMs, longestEventMs(plan), false, ms));
  return one !== other && ms > 2 * usualTimes.warmupMs && fits ? ms : undefined;
}

export function designMs(design: MeasurementSchedule): number {
  return design.generations * generationMs(design);
}

type Times = Pick<MeasurementSchedule, 'sliceMs' | 'warmupMs'>;

function timesFor(longestMs: number, canEndEarly: boolean, steadyLimitMs?: number): Times {
  const { windowMs, warmupMs } = canEndEarly ? shortTimes : usualTimes;
  return { sliceMs: Math.max(windowMs, Math.ceil(cyclesInWindow * longestMs)), warmupMs: steadyLimitMs ?? warmupMs };
}

/** Returns the shortest budget that is enough for a comparison, rounded up to whole seconds. */
export function shortestBudgetMs(longestMs: number, canEndEarly: boolean, steadyLimitMs?: number): number {
  const neededMs = minClusters * generationMs({ slices: 1, ...timesFor(longestMs, canEndEarly, steadyLimitMs) });
  return Math.ceil(neededMs / 1000) * 1000;
}

/**
 * Returns the number and the length of the measurements that fit into the time budget. If the budget is too short,
 * returns the shortest budget that is enough.
 */
export function designFor(
  budgetMs: number,
  longestMs: number,
  canEndEarly = false,
  steadyLimitMs?: number,
): MeasurementSchedule | { readonly neededMs: number } {
  const { sliceMs, warmupMs } = timesFor(longestMs, canEndEarly, steadyLimitMs);
  const generationsOf = (slices: number): number => Math.floor(budgetMs / generationMs({ slices, sliceMs, warmupMs }));
  const windowsOf = (generations: number): number =>
    Math.floor((budgetMs / generations - generationMs({ slices: 0, sliceMs, warmupMs })) / (2 * (sliceMs + gapMs)));
  const design = (generations: number, slices: number): MeasurementSchedule => ({
    generations: Math.min(mostGenerations, generations),
    slices,
    sliceMs,
    warmupMs,
  });
  if (generationsOf(usualWindows) >= usualGenerations) return design(generationsOf(usualWindows), usualWindows);
  if (windowsOf(usualGenerations) >= fewWindows) return design(usualGenerations, windowsOf(usualGenerations));
  if (generationsOf(fewWindows) >= minClusters) return design(generationsOf(fewWindows), fewWindows);
  if (windowsOf(minClusters) >= 1) return design(minClusters, windowsOf(minClusters));
  return { neededMs: shortestBudgetMs(longestMs, canEndEarly, steadyLimitMs) };
}

/**
 * Returns the schedule for confirming a suspected regression. The confirmation uses half as many sets of workers, but
 * at least `minClusters`.
 */
export function confirmingDesign(design: MeasurementSchedule): MeasurementSchedule {
  return { ...design, generations: Math.max(minClusters, Math.ceil(design.generations / 2)) };
}
