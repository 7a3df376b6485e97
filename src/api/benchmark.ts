/** The functions of the npm package that run benchmarks. They also accept the arguments of earlier versions. */
import { resolve } from 'node:path';
import {
  LockbenchError,
  planSchemaVersion,
  type Addresses,
  type Endpoint,
  type AdapterStrategy,
  type LockStrategy,
  type Plan,
  type PortName,
  type Result,
  type StrategyPlan,
} from '../contract/index.js';
import { addressesInFirstVersion, addressesOf, withEarlierNames, withEngine } from '../base/earlier-names.js';
import { withBackups } from '../user-code/backups/backup-run.js';
import { omit } from '../base/omit.js';
import { missingLibrary } from '../base/packages.js';
import { loadPluginFile } from '../user-code/plugins.js';
import type { NodeEndpoint } from '../servers/endpoint.js';
import { openCatalogue as openCurrentCatalogue, type Catalogue as CurrentCatalogue } from '../plan/catalogue.js';
import { checkStrategy } from '../plan/check-strategy.js';
import type { RawOptions } from '../plan/options.js';
import { resolvePlan as resolveCurrentPlan } from '../plan/resolve.js';
import { parseStoredPlan, restorePlan, storedOptions } from '../plan/stored-plan.js';
import {
  runBenchmark as runCurrentBenchmark,
  type BenchmarkOptions as CurrentOptions,
} from '../measure/run/benchmark.js';
import type { StrategyDescription } from '../plan/strategy-file.js';
import { withGuarantees, withJudge, type WithJudge } from './earlier/strategy.js';
import { withPermission } from '../user-code/permission.js';
import { forgetBlocked } from '../user-code/warnings.js';

type OwnFile = NonNullable<ReturnType<CurrentCatalogue['files']['get']>>;

function mapFiles<T>(files: CurrentCatalogue['files'], convert: (strategy: StrategyDescription) => T) {
  return new Map([...files].map(([path, own]) => [path, { ...own, strategy: convert(own.strategy) }]));
}

/** Adds the field `engine`, which is the name that earlier versions used for `backend`. */
interface WithEngine {
  readonly engine: PortName;
}

export interface Catalogue extends CurrentCatalogue {
  readonly strategies: readonly (WithJudge<AdapterStrategy> & WithEngine)[];
  readonly files: ReadonlyMap<string, OwnFile & { readonly strategy: WithJudge<StrategyDescription> }>;
  /** Errors for locks whose package is not installed. The key is the name of the lock. */
  readonly missing: ReadonlyMap<string, LockbenchError>;
}

export interface EarlierPlan extends Omit<Plan, 'external' | 'strategies'> {
  /** Addresses of Redis servers. */
  readonly external: readonly Endpoint[];
  /** Addresses of PostgreSQL, etcd and ZooKeeper servers. */
  readonly addresses: Addresses;
  readonly strategies: readonly (StrategyPlan & WithEngine)[];
}

export interface BenchmarkOptions extends CurrentOptions {
  /** If true, the lock may connect to servers that lockbench did not provide, and puts load on them. Default: false */
  readonly allowOtherServers?: boolean;
  /** Addresses of Redis servers, in the format of earlier versions. New code uses `external.redis`. */
  readonly endpoints?: readonly NodeEndpoint[];
  /** Addresses of servers other than Redis, in the format of earlier versions. New code uses `external`. */
  readonly addresses?: Addresses<NodeEndpoint>;
}

/**
 * Loads the available locks and other plug-ins.
 * @param given The benchmark options. For backward compatibility, a list of file paths is also accepted.
 */
export async function openCatalogue(given: RawOptions | readonly string[] = {}): Promise<Catalogue> {
  const paths = isList(given) ? (given as readonly string[]) : [];
  const catalogue = await withBackups(() => openCurrentCatalogue(isList(given) ? {} : given));
  const files = new Map(catalogue.files);
  for (const path of paths) {
    const file = resolve(path);
    const strategy = await withBackups(() => loadPluginFile<LockStrategy>('strategy', file));
    files.set(path, { file, strategy: checkStrategy(path, strategy) });
  }
  const missing = new Map<string, LockbenchError>();
  for (const strategy of catalogue.strategies) {
    const error = missingLibrary(strategy);
    if (error !== null) missing.set(strategy.name, error);
  }
  return {
    ...catalogue,
    files: mapFiles(files, withJudge),
    missing,
    strategies: catalogue.strategies.map(withJudge).map(withEngine),
  };
}

type CurrentArguments = readonly [seed: number, external?: Addresses];
type EarlierArguments = readonly [redis: readonly Endpoint[], seed: number, addresses?: Addresses];

/** Validates the options and fills in the defaults. Pass the returned plan to `runBenchmark`. */
export function resolvePlan(raw: RawOptions, catalogue: CurrentCatalogue, ...rest: CurrentArguments): Plan;
export function resolvePlan(raw: RawOptions, catalogue: CurrentCatalogue, ...rest: EarlierArguments): EarlierPlan;
export function resolvePlan(
  raw: RawOptions,
  given: CurrentCatalogue,
  ...rest: CurrentArguments | EarlierArguments
): Plan | EarlierPlan {
  const catalogue = {
    ...given,
    strategies: given.strategies.map(withGuarantees),
    files: mapFiles(given.files, withGuarantees),
  };
  if (!isList(rest[0])) return resolveCurrentPlan(raw, catalogue, checkSeed(rest[0]), rest[1] as Addresses);
  const [redis, seed, addresses] = rest as EarlierArguments;
  const plan = resolveCurrentPlan(raw, catalogue, checkSeed(seed), addressesOf(redis, addresses));
  return Object.freeze({ ...plan, ...addressesInFirstVersion(plan), strategies: plan.strategies.map(withEngine) });
}

/** Runs a benchmark. If `plan` is in the legacy format, the result is also returned in the legacy format. */
export async function runBenchmark(
  plan: Plan | EarlierPlan,
  { endpoints, addresses, allowOtherServers, ...options }: BenchmarkOptions,
): Promise<Result> {
  const hasAddresses = endpoints !== undefined || addresses !== undefined;
  const external = hasAddresses ? { external: addressesOf(endpoints ?? [], addresses) } : {};
  const result = await withPermission(allowOtherServers === true, () =>
    withBackups(async () => runCurrentBenchmark(await toCurrentPlan(plan), { ...options, ...external })),
  ).finally(forgetBlocked);
  if (!isEarlierPlan(plan)) return withEarlierNames(result);
  const { firstVersionOf } = await import('../reports/benchmark/first-version.js');
  return firstVersionOf(result) as Result;
}

function isEarlierPlan(plan: Plan | EarlierPlan): plan is EarlierPlan {
  return isList(plan.external);
}

async function toCurrentPlan(plan: Plan | EarlierPlan): Promise<Plan> {
  if (!isEarlierPlan(plan)) return plan;
  if (plan.schemaVersion !== planSchemaVersion) {
    // An old schema version means that the caller has loaded these settings from a saved file.
    const stored = parseStoredPlan(JSON.stringify(plan));
    return restorePlan(stored, await openCurrentCatalogue(storedOptions(stored)));
  }
  const { external, addresses, strategies, ...same } = plan;
  return {
    ...same,
    external: addressesOf(external, addresses),
    strategies: strategies.map((strategy) => omit(strategy, 'engine')),
  };
}

function checkSeed(seed: unknown): number {
  if (typeof seed === 'number') return seed;
  throw new LockbenchError(
    'BAD_ARGUMENT',
    `resolvePlan() needs a number as its seed, but got ${JSON.stringify(seed)}`,
    'Example: resolvePlan(options, catalogue, 42)',
  );
}

function isList(value: unknown): value is readonly unknown[] {
  return Array.isArray(value);
}
