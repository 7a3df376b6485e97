/** Derives the settings of one round from the plan of a run, and from those the part that a worker gets. */
import { omit } from '../base/omit.js';
import type { Measurement, Plan, StrategyPlan, TestedLock } from '../contract/index.js';
import { freeKeySettings } from './keys.js';
import { leaseFieldsOf, leaseMsOf, withTimeForLease } from './own-lease.js';

/** These fields describe a whole run, and mean nothing for one of its rounds. */
const ofRun = [
  'schemaVersion',
  'strategies',
  'repeat',
  'trials',
  'measurements',
  'generations',
  'steadyLimitMs',
  'extendsForLease',
  'servers',
  'image',
  'postgresPersistence',
] as const;

/** The settings of one round of one lock. `durationMs` and `warmupMs` are those of that round. */
export interface RoundPlan extends Omit<Plan, (typeof ofRun)[number]> {
  /** True for the one long round of a load that mostly waits. Default: false */
  readonly isLongRound?: boolean;
  /** The TTL that an adapter is given, if it sets another lease. `ttlMs` is then that lease. */
  readonly givenTtlMs?: number;
  /** The longest lease, if it varies between grants. `ttlMs` is then the shortest. */
  readonly longestLeaseMs?: number;
  /** Keeps a `Plan` from being passed in its place. */
  readonly measurements?: never;
}

/** Only the main process needs these fields of a round. */
const ofMainProcess = ['thresholds', 'abortOnFail', 'endsWhenDecided', 'isLongRound'] as const;

/** The settings of a round that a worker gets. */
export interface WorkerPlan extends Omit<RoundPlan, (typeof ofMainProcess)[number]> {
  /** Keeps a `RoundPlan` from being passed in its place. */
  readonly thresholds?: never;
}

type LockLimits = Pick<StrategyPlan, 'leastTtlMs' | 'fencing' | 'leases'>;

/** Each client asks again as soon as it has released its lock, whatever the load of the run is. */
const closedLoop = { load: 'closed', rateHz: null, operations: null } as const;

/** Returns the settings of a round that lasts for the whole run. */
export const wholeRoundOf = (plan: Plan): RoundPlan => omit(plan, ...ofRun);

/** Returns the settings for one round of the phase `name`. A plan without that phase gives the settings of its run. */
export function roundPlanOf(plan: Plan, name: Measurement['name'], lock: LockLimits): RoundPlan {
  const whole = wholeRoundOf(plan);
  const phase = plan.measurements.find((one) => one.name === name);
  if (phase === undefined) return whole;
  const base = phase.settings.holdMs === undefined ? whole : omit(whole, 'holdSpread');
  const length = { durationMs: phase.windowMs, ...(phase.queueWarmupMs !== undefined && { isLongRound: true }) };
  const own = { ...base, ...phase.settings, fencing: lock.fencing, ...length };
  const givenTtlMs = Math.max(own.ttlMs, lock.leastTtlMs);
  const lease = leaseFieldsOf(lock, givenTtlMs);
  if (name === 'free') return { ...omit(own, 'rampToHz', 'replay'), ...closedLoop, ...lease, faults: [] };
  const longestMs = lease.longestLeaseMs ?? lease.ttlMs;
  const durationMs = plan.extendsForLease ? withTimeForLease(own.durationMs, givenTtlMs, longestMs) : own.durationMs;
  return { ...own, ...lease, durationMs };
}

/**
 * Returns false for the late-release phase of a lock that has passed that case in the search, or that has a longer
 * lease, which no holder could outlast in that time.
 */
export function hasPhase(
  { name, settings: { ttlMs = 0 } }: Measurement,
  lock: Pick<TestedLock, 'leases' | 'hasPassedSearch'>,
): boolean {
  return name !== 'late' || (lock.hasPassedSearch !== true && leaseMsOf(lock, ttlMs) <= ttlMs);
}

/** Returns the settings of a warm-up round, in which each client acquires its own key at full speed, without faults. */
export function warmupPlanOf(plan: Plan, lock: LockLimits, durationMs: number): RoundPlan {
  const first = omit(roundPlanOf(plan, plan.measurements[0].name, lock), 'holdSpread', 'rampToHz', 'replay');
  return { ...first, ...freeKeySettings(plan), ...closedLoop, faults: [], warmupMs: 0, durationMs };
}

export const workerPlanOf = (plan: RoundPlan): WorkerPlan => omit(plan, ...ofMainProcess);
