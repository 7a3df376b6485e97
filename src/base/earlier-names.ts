/**
 * Converts between the field names of JSON schema version 1 and the current names. New JSON output contains both, so
 * that programs for version 1 can still read it. `results/README.md` lists the names.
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

/** The server type of a lock in schema version 1. The value `library` means a third-party lock library on Redis. */
export type Engine = BackendName | 'library';

export function backendOf(engine: Engine = 'redis'): BackendName {
  return engine === 'library' ? 'redis' : engine;
}

export function addressesOf<E extends Endpoint>(redis: readonly E[], others: Addresses<E> = {}): Addresses<E> {
  return redis.length === 0 ? others : { redis, ...others };
}

/**
 * Adds the field `engine` for readers of JSON schema version 1. Keeps an existing `engine`, because old results may
 * lack the data to calculate it again.
 */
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

/** Returns the server addresses as schema version 1 stores them: Redis in `external`, and the rest in `addresses`. */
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

/**
 * Adds the field names of JSON schema version 1 to a benchmark result. The check `mutual-exclusion-recheck` then
 * appears twice, under its current name and under its old name.
 */
export function withEarlierNames(result: Result): Result {
  return { ...result, runs: result.runs.map(runWithEarlierNames) };
}

/** Removes the duplicate check result that `withEarlierNames` adds, because reports would count it twice. */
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

/** If the list contains `honoursWaitTime`, also adds the old name of this field, `waitsAsAsked`. */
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

/**
 * Adds the field `upperBound` for JSON schema version 1. If the check passed, `upperBound` is the highest plausible
 * rate of violations: 3 / samples (the statistical "rule of three"). Otherwise, it is null.
 */
function verdictWithBound(verdict: Verdict): Verdict & { readonly upperBound: number | null } {
  const { samples } = verdict;
  return { ...verdict, upperBound: verdict.verdict === 'pass' && samples > 0 ? Math.min(1, 3 / samples) : null };
}

export function faultWithTarget(fault: FaultRecord): FaultRecord & { readonly target: string } {
  return { ...fault, target: fault.servers.join(', ') };
}
