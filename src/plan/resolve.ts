/**
 * Validates the user's options and turns them into a `Plan`: the complete settings of a benchmark run. Reports all
 * wrong options in one error. Does not access servers or files.
 */
import {
  planSchemaVersion,
  type Addresses,
  type Endpoint,
  type Isolate,
  type Plan,
  type ServersKind,
  type StrategyPlan,
} from '../contract/index.js';
import { formatSettingMs } from '../base/units.js';
import { extendIntervalFor, minExtendIntervalMs } from '../base/keep-alive.js';
import type { Catalogue } from './catalogue.js';
import { withMeasurements, type Settings } from './measurements.js';
import { minMsWithoutUnit, missingUnits } from './missing-units.js';
import { Problems } from './problems.js';
import { defaultValues, type GivenOptions } from './read-options.js';
import { checkFaults, type ChosenFault } from './resolve-faults.js';
import { resolveResource } from './resolve-resource.js';
import { resolveStrategies } from './resolve-strategies.js';
import { refuseMissingLoad, resolveThresholds } from './resolve-thresholds.js';
import type { RawOptions, RunValues } from './options.js';
import { readLoadOptions, resolveLoad, withEnoughClients } from './resolve-load.js';
import { checkZones, farthestZoneMs, resolveLatency } from './resolve-zones.js';
import { checkFailover, failoverDurationMs, failoverEnding } from './resolve-failover.js';
import { isFailover } from '../rules/failover-runs.js';
import { withTimeForLongJobs, type Pace } from '../rules/fault-times.js';
import { applyDefaults } from './precedence.js';
import { resolveReplay } from './resolve-replay.js';
import { longestSleepMs } from '../rules/retry-name.js';

/** Maximum length in ms of a run with --operations but without --duration. */
const operationsLimitMs = 600_000;
/** Additional time in ms at the end of a run with faults, so that their effects are visible. */
const settlingMs = 1000;
const usualRampMs = 60_000;
/** With `--zones`, a run goes on for this many ms after a fault, so that Redis Sentinel has time for two elections. */
const afterZoneFaultMs = 10_000;
/**
 * Maximum length of the option `--key-prefix` for PostgreSQL. Names of PostgreSQL sessions contain the prefix, and
 * PostgreSQL truncates long names.
 */
const maxPostgresKeyPrefix = 40;
const maxContenders = 65_535;

export function resolvePlan(raw: RawOptions, catalogue: Catalogue, seed: number, external: Addresses = {}): Plan {
  const problems = new Problems();
  const { typed, hold, ramp } = readLoadOptions(raw, problems);
  const replayed = resolveReplay({ typed, hold, ramp }, catalogue, problems);
  const ofFile = replayed && { rate: replayed.rateHz, duration: replayed.durationMs };
  const { given, options, faults, zones } = applyDefaults({ ...typed, ...ofFile }, catalogue, problems);
  const plain = { ...plainSettings(given, options), ...replayed };
  const { workers, trials, persistence } = plain;

  const { load, rateHz } = resolveLoad(given, catalogue, problems);
  const workload = problems.find('--workload', options.workload, 'workload', catalogue.workloads);
  const isolate = resolveIsolate(given, faults, catalogue, problems);
  const servers = resolveServers(given, external, problems);
  const strategies = resolveStrategies(given, catalogue, problems, external, farthestZoneMs(zones)).map((one) =>
    one.env === undefined || typed.ttl === undefined ? one : { ...one, explicitTtlMs: typed.ttl },
  );
  checkZones(given, strategies, external, problems);
  catalogue.apps?.check(strategies, { ...typed, ...(hold !== null && { hold: 1 }) }, raw, faults, external, problems);
  if (given.machines !== undefined) checkMachines(given, { strategies, external, faults }, problems);
  if (servers === 'external' && !options['allow-global-keys']) refuseGlobalKeys(strategies, problems);
  const latencyMs = resolveLatency(options.latency, strategies, problems);
  const resource = resolveResource(workload, strategies, given.resource ?? null, isolate, faults.length > 0, problems);
  checkLength(raw, given, problems);
  const pace = { ...plain, ...hold, rateHz, retryMaxMs: Math.max(0, ...strategies.map(longestSleepMs)) };
  const durationMs =
    given.duration ??
    Math.max(defaultDurationMs(given, faults, strategies, pace), 'rampToHz' in ramp ? usualRampMs : 0);
  const named = namedServers(given, external);
  checkFaults(
    faults,
    { strategies, namedServers: named, persistence, workers, resource, durationMs, ...zones },
    problems,
  );
  checkFailover(faults, strategies, given, problems);
  if (replayed !== null && faults.some(({ plan }) => isFailover(plan)))
    problems.refuse('--load', String(given.load), '--fault failover needs a constant load to time the recovery');
  const extendEveryMs = resolveExtensions(given, problems);
  const thresholds = resolveThresholds(options.threshold, { strategies, trials, rateHz, extendEveryMs }, problems);
  checkLimits({ ...options, workers }, strategies, problems);
  problems.throwIfAny(missingUnits(raw));

  const settings: Settings = {
    schemaVersion: planSchemaVersion,
    seed: given.seed ?? seed,
    strategies: strategies.map((one) => withFailedLimit(one, thresholds)),
    ...plain,
    ...catalogue.apps?.comparisonSettings(strategies, given),
    ...hold,
    ...ramp,
    servers,
    external: withoutSecrets(external),
    isolate,
    resource,
    load,
    rateHz,
    durationMs,
    ...(mayExtend(given, faults, strategies) && { extendsForLease: true }),
    extendEveryMs,
    latencyMs,
    ...zones,
    faults: faults.map(({ plan }) => plan),
    thresholds,
  };
  const plan = withMeasurements(withEnoughClients({ ...settings, ...failoverEnding(settings, given) }, given), given);
  refuseMissingLoad(plan);
  return deepFreeze(plan);
}

function withFailedLimit(lock: StrategyPlan, thresholds: Plan['thresholds']): StrategyPlan {
  const isLimited = thresholds.some(
    ({ metric, strategy }) => metric === 'failed' && (strategy ?? lock.label) === lock.label,
  );
  return isLimited && lock.retry.onlyIfSingleAttempt ? { ...lock, limitsFailed: true } : lock;
}

/** Returns whether the default duration of a run with faults depends on a lease that is not known yet. */
function mayExtend(given: GivenOptions, faults: readonly ChosenFault[], locks: readonly StrategyPlan[]): boolean {
  const isDefault = given.duration === undefined && given.operations === undefined;
  return isDefault && faults.length > 0 && locks.some(({ env }) => env !== undefined);
}

/** Returns the settings that are copied from their options, and need no validation. */
function plainSettings(given: GivenOptions, options: RunValues) {
  const { image, persistence, contenders, workload, fencing, holder } = options;
  const { machines } = given;
  const workers = machines === undefined ? options.workers : machines * (given.workers ?? 1);
  return {
    repeat: given.trials ?? options.repeat,
    trials: given.trials !== undefined,
    image,
    persistence,
    keyPrefix: options['key-prefix'],
    ...(machines !== undefined && { machines }),
    workers,
    contenders,
    keys: options['key-choice'] === 'own' ? workers * contenders : options.keys,
    keyChoice: options['key-choice'],
    workload,
    fencing,
    holder,
    warmupMs: options.warmup,
    operations: given.operations ?? null,
    ttlMs: options.ttl,
    holdMs: options.hold,
    thinkMs: options.think,
    waitMs: options.wait,
    lateEvery: null,
    maxExtensions: options['max-extensions'],
    abortOnFail: options['abort-on-fail'],
  } satisfies Partial<Plan>;
}

function checkLength({ duration }: RawOptions, { trials, repeat }: GivenOptions, problems: Problems): void {
  if (trials !== undefined && repeat !== undefined)
    problems.refuse('--trials', String(trials), '--repeat is also set. Use only one of these two options');
  if (typeof duration === 'string' && /^\d+$/.test(duration) && Number(duration) < minMsWithoutUnit)
    problems.add('--duration', duration, 'a duration with a unit, such as 10s or 10ms');
}

/** Reports options that cannot be combined with `--machines`, because they work only on the local machine. */
function checkMachines(
  { machines, isolate, latency }: GivenOptions,
  { strategies, external, faults }: Pick<Plan, 'strategies' | 'external'> & { readonly faults: readonly ChosenFault[] },
  problems: Problems,
): void {
  const refuse = (reason: string): void => problems.refuse('--machines', String(machines), reason);
  if (isolate === 'thread') refuse('--isolate thread is also set, but workers on other machines are processes');
  if (faults.length > 0 || latency !== undefined)
    refuse("--fault and --latency affect only this machine's connections");
  if (strategies.some(({ topology, backend }) => topology.kind !== 'none' && external[backend] === undefined))
    refuse(
      'other machines cannot reach servers that lockbench starts here. Pass your own servers, such as --redis host:6379',
    );
}

function resolveIsolate(
  { isolate, machines, resource }: GivenOptions,
  faults: readonly ChosenFault[],
  { files, callsFiles }: Catalogue,
  problems: Problems,
): Isolate {
  // Application tests always run in processes. They may start an HTTP server, and terminating a thread inside an HTTP
  // handler makes Node.js abort the whole process.
  if (callsFiles.size > 0) return 'process';
  const processFault = faults.find(({ fault }) => fault.needs.isolate === 'process');
  if (isolate === 'thread' && processFault !== undefined)
    problems.refuse(
      '--isolate',
      isolate,
      `${processFault.plan.name} kills a worker, which is possible only with --isolate process`,
    );
  // A lock from a git revision needs processes instead of threads, because its working directory must be the checkout
  // of that revision.
  const needsFolder = resource !== 'memory' && [...files.values()].some(({ revision }) => revision !== undefined);
  return isolate ?? (processFault === undefined && machines === undefined && !needsFolder ? 'thread' : 'process');
}

function resolveServers({ servers, persistence }: GivenOptions, external: Addresses, problems: Problems): ServersKind {
  const isRedisExternal = (external.redis?.length ?? 0) > 0;
  const kind = servers ?? (isRedisExternal ? 'external' : defaultValues.servers);
  if (kind === 'external' && Object.keys(external).length === 0)
    problems.refuse(
      '--servers',
      kind,
      'the addresses of your servers are missing. Add them, such as --redis localhost:6379',
    );
  if (kind === 'external' && persistence !== undefined)
    problems.refuse('--persistence', persistence, 'lockbench does not change the settings of external servers');
  if (kind !== 'external' && isRedisExternal)
    problems.refuse('--servers', kind, '--redis specifies external servers. Remove one of these two options');
  return kind;
}

/** Returns the user's options that select external servers or containers, such as `--redis`. */
function namedServers({ servers }: GivenOptions, external: Addresses): readonly string[] {
  const kind = servers === 'external' || servers === 'container' ? [`--servers ${servers}`] : [];
  return [...kind, ...Object.keys(external).map((backend) => `--${backend}`)];
}

function refuseGlobalKeys(strategies: readonly StrategyPlan[], problems: Problems): void {
  for (const { label, redisKeys } of strategies)
    if (redisKeys.sharedKeys !== undefined)
      problems.refuse(
        '--strategy',
        label,
        `this library also writes keys without --key-prefix to your server: ${redisKeys.sharedKeys.join(', ')}. To allow this, add --allow-global-keys`,
      );
}

/** Without `--duration`, a fault must start before this time. Otherwise, a typo such as `kill@2h` would cost hours. */
const latestDefaultStartMs = 600_000;

/**
 * Returns the default for `--duration`. A run with faults continues for at least two TTLs after the last fault, so that
 * the fault's effects are visible.
 */
function defaultDurationMs(
  { operations, trials, ttl = defaultValues.ttl, zones }: GivenOptions,
  faults: readonly ChosenFault[],
  strategies: readonly StrategyPlan[],
  pace: Pace,
): number {
  if (operations !== undefined) return operationsLimitMs;
  const defaultMs = defaultValues.duration;
  if (faults.length === 0) return defaultMs;
  if (faults.some(({ plan }) => plan.startMs >= latestDefaultStartMs)) return latestDefaultStartMs;
  const lastMs = Math.max(...faults.map(({ plan }) => plan.startMs + (plan.durationMs ?? 0)));
  const timerMs = Math.max(0, ...strategies.map(({ topology }) => topology.timerMs ?? 0));
  const neededMs = lastMs + 2 * timerMs + Math.max(2 * ttl + settlingMs, zones === undefined ? 0 : afterZoneFaultMs);
  const failover = faults.find(({ plan }) => isFailover(plan));
  if (failover !== undefined) return Math.max(neededMs, failoverDurationMs(failover.plan, strategies, ttl));
  const extendedMs = withTimeForLongJobs(neededMs, pace, Math.max(...faults.map(({ plan }) => plan.nth)));
  return trials === undefined ? Math.max(defaultMs, extendedMs) : extendedMs;
}

/** Returns the interval in ms at which leases are extended, or null if they are not extended. */
function resolveExtensions(given: GivenOptions, problems: Problems): number | null {
  const { 'auto-extend': isAuto = false, 'extend-every': everyMs, 'max-extensions': most } = given;
  if (everyMs !== undefined) {
    if (isAuto)
      problems.refuse('--auto-extend', 'true', '--extend-every is also set. Use only one of these two options');
    return everyMs;
  }
  if (most !== undefined && !isAuto)
    problems.refuse(
      '--max-extensions',
      String(most),
      'leases are not renewed in this run. Add --auto-extend or --extend-every',
    );
  if (!isAuto) return null;
  const ttlMs = given.ttl ?? defaultValues.ttl;
  if (ttlMs <= minExtendIntervalMs)
    problems.add(
      '--ttl',
      formatSettingMs(ttlMs),
      `more than ${minExtendIntervalMs}ms, because --auto-extend waits at least ${minExtendIntervalMs}ms before it renews a lease`,
    );
  return extendIntervalFor(ttlMs);
}

function checkLimits(options: RunValues, strategies: readonly StrategyPlan[], problems: Problems): void {
  const { 'key-prefix': prefix, workers, contenders } = options;
  if (options['abort-on-fail'] && options.threshold.length === 0)
    problems.refuse('--abort-on-fail', 'true', 'this run has no threshold. Add one with --threshold');
  if (prefix === '') problems.add('--key-prefix', prefix, 'at least one character');
  if (prefix.length > maxPostgresKeyPrefix && strategies.some(({ backend }) => backend === 'postgres'))
    problems.add('--key-prefix', prefix, `at most ${maxPostgresKeyPrefix} characters for PostgreSQL`);
  if (workers * contenders > maxContenders)
    problems.refuse(
      '--contenders',
      String(contenders),
      `a run can have at most ${maxContenders.toLocaleString('en')} clients in total`,
    );
}

function withoutSecrets(external: Addresses): Addresses {
  const withoutLogin = ({ host, port, tls }: Endpoint): Endpoint => ({ host, port, tls });
  return Object.fromEntries(Object.entries(external).map(([backend, list]) => [backend, list.map(withoutLogin)]));
}

export function deepFreeze<T>(value: T): T {
  if (typeof value === 'object' && value !== null) {
    for (const inner of Object.values(value)) deepFreeze(inner);
    Object.freeze(value);
  }
  return value;
}
