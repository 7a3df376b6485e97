/**
 * The points of a sweep take turns, so that a slow minute of the machine affects all of them. Each turn has new
 * workers, because V8 discards the optimised code of a worker that idles for some seconds.
 */
import type { Plan } from '../contract/index.js';
import { subjectOf } from './subject.js';

/** An interval needs three rounds. */
export const sweepTurns = 3;

/** Each lock has its own workers and servers, which need memory. */
export const mostLocksAtOnce = 12;

/** Returns whether a load is constant and keeps the CPU busy, on servers that lockbench starts on this machine. */
export function mayTakeTurns(plan: Plan): boolean {
  const { faults, rateHz, operations, external, machines, abortOnFail, measurements, strategies } = plan;
  const isSteady = faults.length === 0 && rateHz === null && operations === null && !abortOnFail;
  const isLocal = Object.keys(external).length === 0 && machines === undefined;
  const hasLongRound = measurements.some(({ queueWarmupMs }) => queueWarmupMs !== undefined);
  return isSteady && isLocal && !hasLongRound && !subjectOf(strategies[0]).keepsData;
}

export const takesTurns = (plan: Plan): boolean => mayTakeTurns(plan) && plan.generations * plan.repeat >= sweepTurns;
