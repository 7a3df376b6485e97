/**
 * Plans the measurement of a load that mostly waits for its jobs. Such a load needs one long round, because in short
 * ones no queue forms and no request can time out. It leaves the CPU idle, so all locks can have that round together.
 */
import { sum } from '../base/sum.js';
import type { Measurement, Plan, StrategyPlan } from '../contract/index.js';
import { hottestShareOf } from './keys.js';
import { longestSamplingMs } from './limits.js';
import { subjectOf } from './subject.js';

type Load = Omit<Plan, 'measurements' | 'generations'>;

/** From this mean length in ms on, jobs take far longer than the commands of a lock. */
export const leastWaitingJobMs = 20;
/** Above this many requests per second, a load keeps the CPU busy, however long its jobs are. */
const mostWaitingHz = 2000;
/** Attempts to acquire per second, for all locks together, that leave the CPU mostly idle. */
const idleAttemptsHz = 4000;

const leastRoundMs = 30_000;
/** A round is extended to this many requests, but for that purpose to at most `longestForRequestsMs`. */
const wantedRequests = 165;
const longestForRequestsMs = 60_000;
const leastJobs = 30;
/** A round sees timeouts at their true rate if it lasts this many times the longest wait. */
export const waitsPerRound = 3;
/** Hardly any request waits longer than this many times the mean wait. */
const longestInMeanWaits = 10;
const longestWarmupMs = 60_000;

const clientsOf = ({ workers, contenders }: Load): number => workers * contenders;

/** Returns the share of all requests that one key gets at most. */
const hottestOf = (load: Load): number => (load.keyChoice === 'own' ? 1 / clientsOf(load) : hottestShareOf(load));

/** Returns the share of the time for which an open loop asks for its hottest key. Above 1, it is overloaded. */
const useOf = (load: Load, rateHz: number): number => (rateHz * hottestOf(load) * load.holdMs) / 1000;

/** Estimates the mean wait in ms at the hottest key, as if no request gave up. */
function queueWaitMs(load: Load): number {
  const { rateHz, holdMs } = load;
  if (rateHz === null) return Math.max(0, clientsOf(load) * hottestOf(load) - 1) * holdMs;
  const use = useOf(load, rateHz);
  return use >= 1 ? Infinity : (holdMs * use) / (1 - use);
}

const longestWaitMs = (load: Load): number => Math.min(load.waitMs, longestInMeanWaits * queueWaitMs(load));

function requestsHz(load: Load): number {
  const { rateHz, holdMs, thinkMs, waitMs } = load;
  return rateHz ?? (1000 * clientsOf(load)) / (holdMs + thinkMs + Math.min(waitMs, queueWaitMs(load)));
}

/** Counts the retries of the waiting clients too. A backoff soon reaches its longest delay. */
function attemptsHz(load: Load, { retry }: StrategyPlan): number {
  const waitMs = Math.min(load.waitMs, queueWaitMs(load));
  const waiters = Math.min(clientsOf(load), (requestsHz(load) * hottestOf(load) * waitMs) / 1000);
  const meanDelayMs = ((retry.kind === 'full-jitter' ? 0 : retry.minMs) + retry.maxMs) / 2;
  return requestsHz(load) + (1000 * waiters) / Math.max(1, meanDelayMs);
}

/**
 * Returns true if the load is constant, runs on servers of lockbench, and spends its time waiting for jobs. Retries do
 * not count, because the queue needs its long round with any retry policy.
 */
export function mostlyWaits(load: Load): boolean {
  const { holdMs, faults, external, machines, operations, rampToHz, trials, strategies } = load;
  const isConstant = faults.length === 0 && operations === null && rampToHz === undefined && !trials;
  const isLocal = Object.keys(external).length === 0 && machines === undefined;
  if (!isConstant || !isLocal || holdMs < leastWaitingJobMs) return false;
  return strategies.every((one) => subjectOf(one).recordsHolders) && requestsHz(load) <= mostWaitingHz;
}

/** Returns how long to measure without `--duration`, in ms. */
export function longRoundMs(load: Load): number {
  const forRequestsMs = Math.min(longestForRequestsMs, (1000 * wantedRequests) / requestsHz(load));
  const concurrentJobs = Math.min(clientsOf(load), 1 / hottestOf(load));
  const forJobsMs = load.holdMs * Math.max(waitsPerRound, leastJobs / concurrentJobs);
  const neededMs = Math.max(leastRoundMs, forRequestsMs, forJobsMs, waitsPerRound * longestWaitMs(load));
  return Math.min(longestSamplingMs, 1000 * Math.round(neededMs / 1000));
}

/** Returns the time in ms after which the queue has its lasting length. */
export function queueFormsMs(load: Load, roundMs: number): number {
  const { rateHz, holdMs, waitMs, replay } = load;
  // Only the recorded requests may form the queues of a replay.
  if (replay !== undefined) return 0;
  // All clients of a closed loop ask at the start. After two turns through the queue, they no longer move in step.
  if (rateHz === null) return Math.min(waitMs, 2 * queueWaitMs(load), longestWarmupMs);
  const use = useOf(load, rateHz);
  // An overload adds `use - 1` seconds of waiting per second, until requests time out.
  const formsMs = use >= 1 ? (waitMs * use) / (use - 1) : (2 * holdMs) / (1 - use) ** 2;
  // Near full use, the queue grows like a random walk, whose time rises with the square of its length.
  const walksMs = waitMs ** 2 / holdMs + waitMs;
  return Math.min(formsMs, walksMs, longestWarmupMs, Math.max(waitMs, 2 * roundMs));
}

/** Returns true if all locks of these loads can run together, and the CPU still stays mostly idle. */
export const leavesCpuIdle = (loads: readonly Load[]): boolean =>
  sum(loads, (load) => sum(load.strategies, (one) => attemptsHz(load, one))) <= idleAttemptsHz;

/** Returns the schedule of the one long round. */
export function longRoundOf(load: Load, windowMs: number): Omit<Measurement, 'name' | 'settings'> {
  return {
    windows: 1,
    generations: 1,
    windowMs,
    queueWarmupMs: Math.round(queueFormsMs(load, windowMs)),
    ...(load.strategies.length > 1 && leavesCpuIdle([load]) && { isConcurrent: true }),
  };
}

/** Returns true if the locks of a run are measured at the same time, and therefore each need their own servers. */
export const isConcurrent = ({ measurements }: Pick<Plan, 'measurements'>): boolean =>
  measurements.some((one) => one.isConcurrent === true);

/** Plans the long round again after the rate or the locks of a plan have changed. The round keeps its length. */
export function withRoundReplanned(plan: Plan): Plan {
  // Only a plan with an explicit `--warmup` has no limit for the automatic one.
  const hasOwnWarmup = plan.steadyLimitMs === undefined;
  const measurements = plan.measurements.map((one): Measurement => {
    const { name, settings, windowMs, queueWarmupMs } = one;
    if (queueWarmupMs === undefined) return one;
    return { name, ...longRoundOf(plan, windowMs), ...(hasOwnWarmup && { queueWarmupMs }), settings };
  });
  return { ...plan, measurements };
}
