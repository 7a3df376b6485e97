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
import { formatSettingMs, parseDurationMs } from '../base/units.js';
import { extendIntervalFor, minExtendIntervalMs } from '../base/keep-alive.js';
import { parseHold } from '../base/hold.js';
import type { Catalogue } from './catalogue.js';
import { chooseMeasurements } from './measurements.js';
import { hasMixedUnits, minMsWithoutUnit, missingUnits, mixedUnits } from './missing-units.js';
import { Problems } from './problems.js';
import { defaultValues, readOptions, type GivenOptions } from './read-options.js';
import { checkFaults, clusterConnects, resolveFaults, type ChosenFault } from './resolve-faults.js';
import { callsDefaults, checkCalls } from './resolve-calls.js';
import { resolveResource } from './resolve-resource.js';
import { resolveStrategies } from './resolve-strategies.js';
import { resolveThresholds } from './resolve-thresholds.js';
import type { RawOptions, RunValues } from './options.js';

/** Maximum length in ms of a run with --operations but without --duration. */
const operationsLimitMs = 600_000;
/** Additional time in ms at the end of a run with faults, so that their effects are visible. */
const settlingMs = 1000;
/** Default warm-up in ms if a run has several measurements. It is short, because each measurement repeats it. */
const shortWarmupMs = 300;
const longestWarmupMs = 10_000;
const usualRampMs = 60_000;
const usualBurstMs = 1000;
const maxLatencyMs = 10_000;
/**
 * Maximum length of the option `--key-prefix` for PostgreSQL. Names of PostgreSQL sessions contain the prefix, and
 * PostgreSQL truncates long names.
 */
const maxPostgresKeyPrefix = 40;
const maxContenders = 65_535;

export function resolvePlan(raw: RawOptions, catalogue: Catalogue, seed: number, external: Addresses = {}): Plan {
  const problems = new Problems();
  const { first, last } = splitRamp(raw['rate']);
  const hold = raw['hold'] === undefined ? null : parseHold(String(raw['hold']));
  if (typeof hold === 'string') problems.add('--hold', String(raw['hold']), hold);
  const typed = readOptions({ ...raw, rate: first, ...(hold !== null && { hold: undefined }) }, problems);
  const chosen = {
    ...callsDefaults(typed, catalogue),
    ...(typed.load === 'bursts' && { think: usualBurstMs }),
    ...typed,
  };
  const rampToHz = readOptions({ rate: last }, problems).rate;
  if (rampToHz !== undefined && rampToHz <= chosen.rate!)
    problems.add('--rate', String(raw['rate']), 'a ramp from a low rate to a higher one, such as 100..5000');
  if (rampToHz !== undefined && chosen.load === 'bursts')
    problems.refuse('--load', 'bursts', 'a ramp cannot have bursts. Use several rates, such as --rate 100,200,400');
  if (rampToHz !== undefined && chosen.operations !== undefined)
    problems.refuse('--operations', String(chosen.operations), 'a ramp needs a fixed length. Use --duration');
  const faults = resolveFaults(chosen.fault ?? defaultValues.fault, catalogue.faults, problems);
  const given: GivenOptions = Object.assign({}, ...faults.map(({ fault }) => fault.defaults), chosen);
  const options: RunValues = { ...defaultValues, ...given };
  const { persistence, fencing } = options;
  const { machines } = given;
  const workers = machines === undefined ? options.workers : machines * (given.workers ?? 1);
  const trials = given.trials !== undefined;

  const { load, rateHz } = resolveLoad(given, catalogue, problems);
  const workload = problems.find('--workload', options.workload, 'workload', catalogue.workloads);
  const isolate = resolveIsolate(given, faults, catalogue, problems);
  const servers = resolveServers(given, external, problems);
  const strategies = resolveStrategies(given, catalogue, problems, external);
  checkCalls(strategies, { ...typed, ...(hold !== null && { hold: 1 }) }, raw, faults, external, problems);
  if (machines !== undefined) checkMachines(given, { strategies, external, faults }, problems);
  if (servers === 'external' && !options['allow-global-keys']) refuseGlobalKeys(strategies, problems);
  const latencyMs = resolveLatency(options.latency, strategies, problems);
  const resource = resolveResource(workload, strategies, given.resource ?? null, isolate, faults.length > 0, problems);
  if (trials && given.repeat !== undefined)
    problems.refuse('--trials', String(given.trials), '--repeat is also set. Use only one of these two options');
  const { duration } = raw;
  if (typeof duration === 'string' && /^\d+$/.test(duration) && Number(duration) < minMsWithoutUnit)
    problems.add('--duration', duration, 'a duration with a unit, such as 10s or 10ms');
  const durationMs =
    given.duration ?? Math.max(defaultDurationMs(given, faults), rampToHz === undefined ? 0 : usualRampMs);
  const named = namedServers(given, external);
  checkFaults(faults, { strategies, namedServers: named, persistence, workers, resource, durationMs }, problems);
  const extendEveryMs = resolveExtensions(given, problems);
  const thresholds = resolveThresholds(options.threshold, { strategies, trials, rateHz, extendEveryMs }, problems);
  checkLimits({ ...options, workers }, strategies, problems);
  problems.throwIfAny(missingUnits(raw));

  const settings: Omit<Plan, 'measurements' | 'generations'> = {
    schemaVersion: planSchemaVersion,
    seed: given.seed ?? seed,
    strategies,
    repeat: given.trials ?? options.repeat,
    trials,
    servers,
    image: options.image,
    persistence,
    external: withoutSecrets(external),
    keyPrefix: options['key-prefix'],
    isolate,
    ...(machines === undefined ? {} : { machines }),
    workers,
    contenders: options.contenders,
    keys: options['key-choice'] === 'own' ? workers * options.contenders : options.keys,
    keyChoice: options['key-choice'],
    workload: options.workload,
    resource,
    fencing,
    holder: options.holder,
    load,
    rateHz,
    ...(rampToHz === undefined ? {} : { rampToHz }),
    durationMs,
    warmupMs: options.warmup,
    operations: given.operations ?? null,
    ttlMs: options.ttl,
    ...(typeof hold === 'object' && hold !== null ? hold : { holdMs: options.hold }),
    thinkMs: options.think,
    waitMs: options.wait,
    extendEveryMs,
    lateEvery: null,
    maxExtensions: options['max-extensions'],
    latencyMs,
    faults: faults.map(({ plan }) => plan),
    thresholds,
    abortOnFail: options['abort-on-fail'],
  };
  const isSteady = faults.length === 0 && rateHz === null && given.operations === undefined;
  const hasDefaultMeasurements = isSteady && !trials && given.keys === undefined && given['key-choice'] === undefined;
  const isDurationFixed = given.duration !== undefined || given.operations !== undefined;
  const measured = chooseMeasurements(settings, { hasDefaultMeasurements, isSteady, isDurationFixed });
  const warmupMs =
    given.warmup ?? (hasDefaultMeasurements || measured.generations > 1 ? shortWarmupMs : defaultValues.warmup);
  // The automatic warm-up runs at full speed. It must not surprise the user's servers, or change the data of an app.
  const mayRunFree = hasDefaultMeasurements || Object.keys(external).length === 0;
  const isAutomatic =
    given.warmup === undefined &&
    mayRunFree &&
    faults.length === 0 &&
    machines === undefined &&
    catalogue.callsFiles.size === 0;
  const steadyLimitMs = Math.min(longestWarmupMs, 2 * measured.durationMs);
  return deepFreeze({ ...settings, ...measured, warmupMs, ...(isAutomatic && { steadyLimitMs }) });
}

/** Splits the value of `--rate` if it is a ramp, such as `100..5000`. */
function splitRamp(rate: RawOptions[string]): {
  readonly first: RawOptions[string];
  readonly last?: string | undefined;
} {
  const [, first = rate, last] = /^\s*([\d.]*\d)\s*(?:\.{2,3}|[-–…])\s*(\S+)\s*$/.exec(String(rate)) ?? [];
  return { first, last };
}

function resolveLoad(given: GivenOptions, catalogue: Catalogue, problems: Problems): Pick<Plan, 'load' | 'rateHz'> {
  const rateHz = given.rate ?? null;
  const load = given.load ?? (rateHz === null ? defaultValues.load : 'rate');
  const shape = problems.find('--load', load, 'load shape', catalogue.shapes);
  if (shape?.open === true && rateHz === null)
    problems.refuse('--load', load, 'the number of lock requests per second is missing. Add it, such as --rate 500');
  if (shape?.open === false && rateHz !== null)
    problems.refuse(
      '--rate',
      String(rateHz),
      `--rate works only with --load rate, random or bursts, but --load ${load} is set`,
    );
  return { load, rateHz };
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
    refuse('--fault and --latency change connections of this machine only');
  if (strategies.some(({ topology, backend }) => topology.kind !== 'none' && external[backend] === undefined))
    refuse(
      'other machines cannot reach servers that lockbench starts here. Name your own servers, such as --redis host:6379',
    );
}

function resolveIsolate(
  { isolate, machines, resource }: GivenOptions,
  faults: readonly ChosenFault[],
  { files, callsFiles }: Catalogue,
  problems: Problems,
): Isolate {
  // Node.js aborts the whole process if a thread is terminated inside an HTTP handler.
  if (callsFiles.size > 0) return 'process';
  const processFault = faults.find(({ fault }) => fault.needs.isolate === 'process');
  if (isolate === 'thread' && processFault !== undefined)
    problems.refuse(
      '--isolate',
      isolate,
      `${processFault.plan.name} kills a worker, which is possible only with --isolate process`,
    );
  // A lock from a git revision runs in the copy of that revision, and only a process has its own working directory.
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
    problems.refuse('--servers', kind, '--redis names external servers. Remove one of these two options');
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

function resolveLatency(text: string, strategies: readonly StrategyPlan[], problems: Problems): readonly number[] {
  if (text === '') return [];
  if (strategies.some(({ topology }) => topology.kind === 'redis-cluster'))
    problems.refuse('--latency', text, `--latency delays connections, but ${clusterConnects}`);
  const servers = Math.max(0, ...strategies.map(({ topology }) => topology.nodes + topology.replicas));
  const texts = text.split(',');
  if (hasMixedUnits(texts)) {
    problems.add('--latency', text, mixedUnits);
    return [];
  }
  const values = texts.map((one) => parseDurationMs(one));
  if (values.length > servers && servers > 0)
    problems.add(
      '--latency',
      text,
      `at most ${servers} ${servers === 1 ? 'duration' : 'durations'}, one for each server`,
    );
  else if (values.every((ms) => ms !== null && ms <= maxLatencyMs)) return values as number[];
  else {
    problems.add(
      '--latency',
      text,
      `durations up to ${formatSettingMs(maxLatencyMs)}, one for each server, such as 1ms,1ms,20ms,80ms`,
    );
  }
  return [];
}

/** Without `--duration`, a fault must start before this time. Otherwise, a typo such as `kill@2h` would cost hours. */
const latestDefaultStartMs = 600_000;

/**
 * Returns the default for `--duration`. A run with faults continues for at least two TTLs after the last fault, so that
 * the fault's effects are visible.
 */
function defaultDurationMs({ operations, trials, ttl }: GivenOptions, faults: readonly ChosenFault[]): number {
  if (operations !== undefined) return operationsLimitMs;
  const defaultMs = defaultValues.duration;
  if (faults.length === 0) return defaultMs;
  if (faults.some(({ plan }) => plan.startMs >= latestDefaultStartMs)) return latestDefaultStartMs;
  const lastMs = Math.max(...faults.map(({ plan }) => plan.startMs + (plan.durationMs ?? 0)));
  const neededMs = lastMs + 2 * (ttl ?? defaultValues.ttl) + settlingMs;
  return trials === undefined ? Math.max(defaultMs, neededMs) : neededMs;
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
      'leases are not extended in this run. Add --auto-extend or --extend-every',
    );
  if (!isAuto) return null;
  const ttlMs = given.ttl ?? defaultValues.ttl;
  if (ttlMs <= minExtendIntervalMs)
    problems.add(
      '--ttl',
      formatSettingMs(ttlMs),
      `more than ${minExtendIntervalMs}ms, because --auto-extend waits at least ${minExtendIntervalMs}ms before it extends a lease`,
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
      `a run can have at most ${maxContenders.toLocaleString('en')} clients in all workers together`,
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
