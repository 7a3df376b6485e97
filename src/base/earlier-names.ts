/**
 * Names that JSON documents had in schema version 1. New documents contain them beside the current names, so that
 * programs for version 1 can still read them. `results/README.md` lists them.
 */
import type {
  Addresses,
  BackendName,
  Claims,
  Endpoint,
  FaultRecord,
  Plan,
  Result,
  RunResult,
  StrategyPlan,
  Verdict,
} from '../contract/index.js';
import { omit } from './omit.js';

/** The backend of a lock. `library`: the lock comes from a published library, and all of these libraries use Redis. */
export type Engine = BackendName | 'library';

export function backendOf(engine: Engine = 'redis'): BackendName {
  return engine === 'library' ? 'redis' : engine;
}

export function addressesOf<E extends Endpoint>(redis: readonly E[], others: Addresses<E> = {}): Addresses<E> {
  return redis.length === 0 ? others : { redis, ...others };
}

/** A stored comparison of version 1 keeps its engine, because it does not name the library. */
export function withEngine<T extends { readonly backend: BackendName; readonly library?: string | null }>(
  strategy: T,
): T & { readonly engine: Engine } {
  const { backend, library = null } = strategy;
  const { engine = backend === 'redis' && library !== null ? 'library' : backend } = strategy as { engine?: Engine };
  return { ...strategy, engine };
}

export function strategyWithEarlierNames<T extends Pick<StrategyPlan, 'backend' | 'library' | 'claims'>>(
  strategy: T,
): T {
  return { ...withEngine(strategy), claims: claimsWithEarlierNames(strategy.claims) };
}

export function strategyInFirstVersion(strategy: StrategyPlan): unknown {
  return {
    ...omit(withEngine(strategy), 'backend'),
    claims: omit(claimsWithEarlierNames(strategy.claims), 'honoursWaitTime'),
  };
}

/** In version 1, `external` lists the Redis servers, and `addresses` has all other servers. */
export function addressesInFirstVersion({ external: { redis = [], ...addresses } }: Pick<Plan, 'external'>): {
  readonly external: readonly Endpoint[];
  readonly addresses: Addresses;
} {
  return { external: redis, addresses };
}

export function withOtherAddresses<T extends Pick<Plan, 'external'>>(plan: T): T {
  return { ...plan, addresses: addressesInFirstVersion(plan).addresses };
}

export function planWithEarlierNames(plan: Plan): Plan {
  return { ...withOtherAddresses(plan), strategies: plan.strategies.map(strategyWithEarlierNames) };
}

export function planInFirstVersion(plan: Plan): unknown {
  const strategies = plan.strategies.map(strategyInFirstVersion);
  return { ...plan, schemaVersion: 1, ...addressesInFirstVersion(plan), strategies };
}

const recheck = 'mutual-exclusion-recheck';
const earlierRecheck = 'mutual-exclusion-cell';

export function currentCheck(check: string): string {
  return check === earlierRecheck ? recheck : check;
}

export function earlierCheck(check: string): string {
  return check === recheck ? earlierRecheck : check;
}

/** Adds the earlier names to a result. This includes one more verdict: the second check of mutual exclusion. */
export function withEarlierNames(result: Result): Result {
  return { ...result, runs: result.runs.map(runWithEarlierNames) };
}

/** Removes the verdict that `withEarlierNames` adds, because reports would count it twice. */
export function withoutEarlierVerdicts(result: Result): Result {
  const isCurrent = ({ check }: Verdict): boolean => check !== earlierRecheck;
  return { ...result, runs: result.runs.map((run) => ({ ...run, verdicts: run.verdicts.filter(isCurrent) })) };
}

function runWithEarlierNames(run: RunResult): RunResult & { readonly engine: Engine } {
  return {
    ...run,
    engine: 'package' in run.clientOptions ? 'library' : run.backend,
    claims: claimsWithEarlierNames(run.claims),
    verdicts: verdictsWithEarlierNames(run.verdicts),
    faults: run.faults.map(faultWithTarget),
  };
}

export function verdictsWithEarlierNames(current: readonly Verdict[]): readonly Verdict[] {
  const verdicts = current.map(verdictWithBound);
  return [...verdicts, ...verdicts.flatMap((one) => (one.check === recheck ? { ...one, check: earlierRecheck } : []))];
}

/** Adds the earlier name to a list of names of claims. */
export function claimNamesWithEarlierNames(names: readonly (keyof Claims)[]): readonly string[] {
  return names.includes('honoursWaitTime') ? [...names, 'waitsAsAsked'] : names;
}

export function claimsWithEarlierNames(claims: Claims): Claims & { readonly waitsAsAsked?: boolean } {
  const { honoursWaitTime } = claims;
  return honoursWaitTime === undefined ? claims : { ...claims, waitsAsAsked: honoursWaitTime };
}

export function currentClaims({ waitsAsAsked, ...claims }: Claims & { readonly waitsAsAsked?: boolean }): Claims {
  return waitsAsAsked === undefined ? claims : { honoursWaitTime: waitsAsAsked, ...claims };
}

/** `upperBound`: the highest plausible rate of violations if none was found ("rule of three"). Otherwise null. */
function verdictWithBound(verdict: Verdict): Verdict & { readonly upperBound: number | null } {
  const { samples } = verdict;
  return { ...verdict, upperBound: verdict.verdict === 'pass' && samples > 0 ? Math.min(1, 3 / samples) : null };
}

export function faultWithTarget(fault: FaultRecord): FaultRecord & { readonly target: string } {
  return { ...fault, target: fault.servers.join(', ') };
}
