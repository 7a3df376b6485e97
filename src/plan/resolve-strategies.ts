import { resolve } from 'node:path';
import { bugRules, noteNames } from '../contract/finding-names.js';
import {
  costKinds,
  defaultQuorumSize,
  type CostKind,
  sentinelCount,
  type Addresses,
  type Options,
  type OptionValue,
  type RetryPlan,
  type StrategyPlan,
  type Topology,
  type TopologyKind,
} from '../contract/index.js';
import { missingLibrary } from '../base/packages.js';
import { formatSettingMs } from '../base/units.js';
import { probeKinds } from '../contract/probes.js';
import type { Catalogue } from './catalogue.js';
import { backendOfModule, moduleOn } from './module-backend.js';
import { parseField, defaultValues, readOptions, type GivenOptions } from './read-options.js';
import type { Problems } from './problems.js';
import { clientFor, clientsOf } from './resolve-client.js';
import { withFittingTimer } from './resolve-zones.js';
import { backends, failureTimerOf } from '../backends/registry.js';
import { parseRetry } from './retry-text.js';
import type { StrategyDescription } from './strategy-file.js';
import { fileKey, isPath, parseStrategies, strategyText, type StrategyText } from './strategy-text.js';
import { timerField } from './timer-option.js';
import { checkSentinelVariables, whyNoTimer, whyNoTopology } from './wrong-topology.js';
import { serverVariables } from '../user-code/server-variables.js';
import { growthKinds } from '../contract/growth.js';
import { parseLimit, splitSize } from '../rules/limits.js';
import { withLibraryDefaults } from './library-defaults.js';

export const lockOptions = ['client', 'topology', 'nodes', 'replicas', 'retry', 'retries', 'fencing'] as const;

/** The server layouts on which the options `--nodes` and `--replicas` have an effect. */
export const topologiesByOption: Readonly<Record<'nodes' | 'replicas', readonly TopologyKind[]>> = {
  nodes: ['quorum', 'redis-cluster', 'cluster'],
  replicas: ['replicated', 'sentinel', 'redis-cluster'],
};

/** Locks that support `--nodes` and `--replicas`. Error messages name them as examples. */
const examplesByOption = { nodes: 'redlock or etcd', replicas: 'failover' } as const;

/**
 * Allowed numbers of nodes in a cluster. Even numbers have no advantage: a cluster of four can lose only one node, like
 * a cluster of three.
 */
const clusterSizes = [1, 3, 5];
const defaultClusterSize = 3;
/** A Redis Cluster needs three primaries, so that a majority is left to promote a replica when one fails. */
const minRedisClusterSize = 3;
const defaultReplicasInRedisCluster = 1;

export function resolveStrategies(
  given: GivenOptions,
  catalogue: Catalogue,
  problems: Problems,
  external: Addresses,
  farthestMs = 0,
): readonly StrategyPlan[] {
  const texts = locksOf(given, catalogue);
  if (texts.length === 0) problems.add('--strategy', '', 'at least one strategy');
  const plans = texts.flatMap((text) => {
    const options = keepsQuorum(text, texts, given, catalogue) ? { ...given, topology: 'quorum' as const } : given;
    return (
      resolveStrategy(text, withQuorumSize(text, options, catalogue, external), catalogue, problems, farthestMs) ?? []
    );
  });
  // Checks for unused options only if all locks are valid. Otherwise, an option of an invalid lock would look unused.
  if (plans.length === texts.length) checkUse(given, plans, problems);
  checkAddresses(plans, external, problems);
  checkSentinelVariables(given, plans, problems);
  if (external.redis?.some((one) => 'database' in one)) checkDatabase(plans, problems);
  for (const name of given.env ?? [])
    if (!/^[A-Za-z_]\w*$/.test(name))
      problems.add('--env', name, 'only the name of an environment variable, such as REDIS_URL');
  if (catalogue.callsFiles.size < 2) for (const text of given.accept ?? []) checkAccepted(text, problems);
  const labels = plans.map((plan) => plan.label);
  const duplicate = labels.find((label, index) => labels.indexOf(label) !== index);
  if (duplicate !== undefined)
    problems.refuse(
      '--strategy',
      duplicate,
      'the same strategy is listed twice. To measure every strategy several times, use --repeat',
    );
  return plans.map((plan) => withFittingTimer(plan, farthestMs));
}

/** Returns the locks of `--strategy`. A library that gets its defaults anyway is measured once, even if it is also listed so. */
function locksOf(
  { strategy = defaultValues.strategy, fault = [] }: GivenOptions,
  catalogue: Catalogue,
): StrategyText[] {
  const typed = parseStrategies(strategy);
  const faults = fault.map((text) => text.split(/[:@,+]/)[0]);
  return typed.flatMap((text) => {
    const lock = withLibraryDefaults(text, faults, catalogue);
    return lock !== text && typed.map(strategyText).includes(strategyText(lock)) ? [] : lock;
  });
}

/** Gives several servers to an adapter that uses them all, because one server would hide its quorum or sharding bugs. */
function withQuorumSize(
  text: StrategyText,
  given: GivenOptions,
  { files }: Catalogue,
  external: Addresses,
): GivenOptions {
  if (files.get(fileKey(text))?.strategy.spread === undefined) return given;
  const isChosen = (option: 'nodes' | 'topology'): boolean =>
    given[option] !== undefined || text.settings.some(([key]) => key === option);
  if (isChosen('nodes') || isChosen('topology')) return given;
  return { ...given, nodes: external.redis?.length ?? given.redis?.split(',').length ?? defaultQuorumSize };
}

/** Returns true for a Redlock library if `--nodes` is meant for it, and `--topology` for another lock of the run. */
function keepsQuorum(
  text: StrategyText,
  all: readonly StrategyText[],
  { topology, nodes }: GivenOptions,
  { strategies }: Catalogue,
): boolean {
  if (nodes === undefined || topology === undefined || topologiesByOption.nodes.includes(topology)) return false;
  const designOf = ({ name }: StrategyText) => strategies.find((one) => one.name === name);
  const takesOnlyTopology = (other: StrategyText): boolean => designOf(other)?.topology !== 'quorum';
  const takesOnlyNodes = (other: StrategyText): boolean => {
    const design = designOf(other);
    return design !== undefined && topologiesByOption.nodes.includes(kindOf(design, { topology }));
  };
  return designOf(text)?.topology === 'quorum' && all.some(takesOnlyTopology) && !all.some(takesOnlyNodes);
}

function checkAccepted(text: string, problems: Problems): void {
  const kinds: Readonly<Record<string, CostKind>> = { ...costKinds, ...growthKinds, ...probeKinds };
  const findings = [...Object.keys(bugRules), ...noteNames, ...Object.keys(kinds), 'real-time'];
  const { name, size } = splitSize(text);
  if (!findings.includes(name)) problems.unknown('--accept', name, 'there is no finding', findings);
  else if (size !== null) {
    const limit = parseLimit(size, kinds[name].unit);
    if ('expected' in limit) problems.add('--accept', text, `${limit.expected} after ${name}=`);
  }
}

function checkUse(given: GivenOptions, plans: readonly StrategyPlan[], problems: Problems): void {
  for (const option of ['nodes', 'replicas'] as const) {
    const kinds = topologiesByOption[option];
    if (given[option] === undefined || plans.some(({ topology }) => kinds.includes(topology.kind))) continue;
    // `--nodes 1` states what these locks do anyway.
    if (option === 'nodes' && plans.some(({ topology }) => topology.nodes === given.nodes)) continue;
    const chosen = plans.map(({ name }) => name).join(', ');
    problems.refuse(
      `--${option}`,
      String(given[option]),
      `--${option} has no effect on ${chosen}. It works only with strategies such as ${examplesByOption[option]}`,
    );
  }
  if (given.topology !== undefined && plans.every(({ topology }) => topology.kind !== given.topology))
    problems.refuse('--topology', given.topology, whyNoTopology(given.topology));
  const usesNoClient = plans.every(
    ({ backend, client, topology }) =>
      client === null && (topology.kind === 'none' || clientsOf({ backend }).length === 0),
  );
  if (plans.some(({ calls }) => calls !== undefined)) return;
  const modules = plans.filter(({ env }) => env !== undefined);
  if (given.backend !== undefined && modules.length === 0)
    problems.refuse(
      '--backend',
      given.backend,
      'this option is only for your own lock, such as --strategy ./our-lock.mjs',
    );
  if (given.sql !== undefined && !modules.some(({ backend }) => backend === 'postgres'))
    problems.refuse(
      '--sql',
      given.sql,
      `this option is only for your own lock on PostgreSQL${modules.length === 0 ? '' : '. Pass the variable that your lock reads the address from, such as --env DATABASE_URL, or set --backend postgres'}`,
    );
  if (given.client !== undefined && usesNoClient)
    problems.refuse('--client', given.client, 'none of the strategies uses a Redis client');
}

/** Refuses the number of a Redis database if it cannot reach a lock, which would then write to database 0. */
function checkDatabase(plans: readonly StrategyPlan[], problems: Problems): void {
  for (const { label, topology, env = [] } of plans.filter(({ backend }) => backend === 'redis')) {
    const [one, other] = ['/1', '/2'].map((path) =>
      JSON.stringify(serverVariables(env, topology, { urls: [`redis://host:1${path}`] })),
    );
    if (topology.kind === 'redis-cluster' || topology.kind === 'sentinel')
      problems.refuse(
        '--strategy',
        label,
        `with the topology ${topology.kind}, lockbench uses only database 0. Remove the number from --redis`,
      );
    else if (env.length > 0 && one === other)
      problems.refuse(
        '--env',
        env.join(),
        'none of these variables can carry the database number in --redis. Add one such as REDIS_DB, or remove the number',
      );
  }
}

function checkAddresses(plans: readonly StrategyPlan[], external: Addresses, problems: Problems): void {
  for (const { label, backend, topology } of plans) {
    const needed = topology.nodes + topology.replicas + (topology.kind === 'sentinel' ? sentinelCount : 0);
    const count = external[backend]?.length ?? 0;
    if (count > 0 && count < needed)
      problems.add(
        `--${backend}`,
        `${count} ${count === 1 ? 'address' : 'addresses'}`,
        `${needed} addresses for ${label}${topology.nodes > 1 ? '. To use fewer nodes, set --nodes' : ''}`,
      );
  }
}

function resolveStrategy(
  text: StrategyText,
  given: GivenOptions,
  catalogue: Catalogue,
  problems: Problems,
  farthestMs: number,
): StrategyPlan | null {
  if (catalogue.apps && catalogue.callsFiles.has(text.name))
    return catalogue.apps.strategy(text.name, given, catalogue);
  const found = isPath(text.name) ? catalogue.files.get(fileKey(text)) : undefined;
  const design = found?.strategy ?? problems.find('--strategy', text.name, 'strategy', catalogue.strategies);
  if (design === undefined) return null;
  const chosen = Object.fromEntries(text.settings.filter(([key]) => key === 'backend' && design.isModule === true));
  const own = readOptions(chosen, problems, (key) => `--strategy ${text.name}@${key}`);
  const strategy =
    design.isModule === true ? moduleOn(backendOfModule({ ...given, ...own }, found?.speaks), design) : design;
  const missing = found === undefined ? missingLibrary(strategy) : null;
  if (missing !== null) throw missing;
  const { options: usual, topology, client, retry, fencing } = settingsOf(text, given, strategy, problems);
  if (usual === null) return null;
  const raisedMs = raisedTimeouts(text, strategy, farthestMs);
  const options = { ...usual, ...raisedMs };
  const guarantees = strategy.guarantees(options, topology);
  const label = strategyText({ ...text, name: strategy.name });
  if ('refused' in guarantees) {
    problems.refuse('--strategy', label, guarantees.refused);
    return null;
  }
  const { minMs, maxMs } = guarantees.ttl;
  const ttlMs = given.ttl ?? defaultValues.ttl;
  if (ttlMs < minMs || ttlMs > maxMs)
    problems.add(
      '--ttl',
      formatSettingMs(ttlMs),
      `a duration from ${formatSettingMs(minMs)} to ${formatSettingMs(maxMs)} for ${label}`,
    );
  return {
    label,
    name: strategy.name,
    file: found?.file ?? null,
    ...(found?.revision === undefined ? {} : { revision: found.revision }),
    ...variablesFor(strategy, given, found !== undefined),
    ...(strategy.isModule === true && strategy.backend === 'postgres' && given.sql ? { sql: resolve(given.sql) } : {}),
    ...(given.accept === undefined ? {} : { accepted: given.accept }),
    options,
    ...(Object.keys(raisedMs).length > 0 && { raisedMs }),
    backend: strategy.backend,
    library: strategy.library ?? null,
    client,
    topology,
    ...(found?.strategy.spread !== undefined && topology.kind === 'single' && { isLimitedToOneServer: true }),
    retry,
    fencing,
    claims: guarantees.claims,
    leastTtlMs: minMs,
    redisKeys: strategy.redisKeys ?? {},
  };
}

/** Returns the variables of `--env`. Only an adapter gets addresses in them, and only a user's file gets values. */
function variablesFor(
  { isModule }: StrategyDescription,
  { env = defaultValues.env, envValues, dotenv }: GivenOptions,
  isUsersFile: boolean,
): Pick<StrategyPlan, 'env' | 'envValues' | 'dotenv'> {
  const values = { ...(envValues && { envValues }), ...(dotenv && { dotenv: resolve(dotenv) }) };
  return { ...(isModule === true && { env }), ...(isUsersFile && values) };
}

/** Returns the timeouts whose defaults are too short for the farthest zone, without those that the user has set. */
function raisedTimeouts(
  text: StrategyText,
  { options }: StrategyDescription,
  farthestMs: number,
): Record<string, number> {
  return Object.fromEntries(
    Object.entries(options).flatMap(([name, field]) => {
      if (field.kind !== 'duration' || text.settings.some(([key]) => key === name)) return [];
      const leastMs = Math.min(field.maxMs, Math.ceil((field.roundTrips ?? 0) * farthestMs));
      return leastMs > field.default ? [[name, leastMs]] : [];
    }),
  );
}

/** Adds the timer of a failover, if the user has set it with an option of the lock. */
function withTimer(
  text: StrategyText,
  strategy: StrategyDescription,
  given: GivenOptions,
  problems: Problems,
): Topology {
  const topology = topologyOf(strategy, given);
  const { backend } = strategy;
  const [name, value] = text.settings.find(([key]) => key === backends[backend].failureTimers?.[0].option) ?? [];
  if (value === undefined || Object.hasOwn(strategy.options, name!)) return topology;
  const [option, parsed] = [`--strategy ${text.name}@${name}`, parseField(timerField, value)];
  if (failureTimerOf({ backend, topology }) === null) problems.refuse(option, value, whyNoTimer(text, strategy, given));
  else if ('value' in parsed) return { ...topology, timerMs: Number(parsed.value) };
  else problems.add(option, value, parsed.expected);
  return topology;
}

export interface Settings extends Pick<StrategyPlan, 'client' | 'topology' | 'retry' | 'fencing'> {
  /** The options of this lock only, such as `quorum=all`. Null if one of them has a wrong value. */
  readonly options: Options | null;
}

export function settingsOf(
  text: StrategyText,
  given: GivenOptions,
  strategy: StrategyDescription,
  problems: Problems,
): Settings {
  const nameOf = (key: string): string => `--strategy ${text.name}@${key}`;
  const own: Record<string, string> = {};
  const chosen: Record<string, string> = {};
  const timerOption = backends[strategy.backend].failureTimers?.[0].option;
  for (const [key, value] of text.settings) {
    if ((key === 'git' && isPath(text.name)) || (key === 'backend' && strategy.isModule === true)) continue;
    if (Object.hasOwn(chosen, key) || Object.hasOwn(own, key))
      problems.refuse(nameOf(key), value, 'this option is set twice');
    if (Object.hasOwn(strategy.options, key)) chosen[key] = value;
    else if ((lockOptions as readonly string[]).includes(key)) own[key] = value;
    else if (key !== timerOption)
      problems.unknown(nameOf(key), key, `${strategy.name} has no option`, [
        ...Object.keys(strategy.options),
        ...lockOptions,
        ...(failureTimerOf({ backend: strategy.backend, topology: topologyOf(strategy, given) }) ? [timerOption!] : []),
      ]);
  }
  const options = { ...given, ...readOptions(own, problems, nameOf) };
  const where = (key: string): string => (Object.hasOwn(own, key) ? nameOf(key) : `--${key}`);
  const kinds = [strategy.topology, ...(strategy.topologies ?? [])];
  if (own['topology'] !== undefined && !kinds.includes(options.topology!))
    problems.refuse(
      nameOf('topology'),
      own['topology'],
      `${strategy.name} works only with the topology ${kinds.join(' or ')}`,
    );
  const topology = withTimer(text, strategy, options, problems);
  if (topology.kind === 'cluster' && !clusterSizes.includes(topology.nodes))
    problems.add(where('nodes'), String(topology.nodes), `1, 3 or 5 nodes for ${strategy.name}`);
  if (topology.kind === 'redis-cluster' && topology.nodes < minRedisClusterSize && given.redis === undefined)
    problems.add(
      where('nodes'),
      String(topology.nodes),
      'at least 3 primaries. With fewer, a Redis Cluster cannot replace a failed primary',
    );
  const client = clientFor(strategy, options.client ?? null, Object.hasOwn(own, 'client'));
  if ('refused' in client) problems.refuse(where('client'), options.client ?? '', client.refused);
  const retry = retryOf(options.retry ?? defaultValues.retry, options.retries ?? null, where('retry'), problems);
  const leavesRetriesToLock =
    strategy.isModule === true && options.retry === undefined && options.retries === undefined;
  return {
    options: strategyOptions(strategy, chosen, given['max-extensions'], nameOf, problems),
    topology,
    retry: leavesRetriesToLock ? { ...retry, onlyIfSingleAttempt: true } : retry,
    fencing: options.fencing ?? defaultValues.fencing,
    client: 'client' in client ? client.client : null,
  };
}

/**
 * Returns the options of a lock, with defaults for the missing ones. Null if a value is wrong.
 * @param maxExtensions The value of `--max-extensions`. A value in `chosen` overrides it
 */
function strategyOptions(
  strategy: StrategyDescription,
  chosen: Readonly<Record<string, string>>,
  maxExtensions: number | undefined,
  nameOf: (key: string) => string,
  problems: Problems,
): Options | null {
  const wanted: Readonly<Record<string, OptionValue | undefined>> = { maxExtensions, ...chosen };
  const options: Record<string, OptionValue> = {};
  let isValid = true;
  for (const [key, field] of Object.entries(strategy.options)) {
    const value = wanted[key];
    const parsed = value === undefined ? { value: field.default } : parseField(field, String(value));
    if ('value' in parsed) options[key] = parsed.value;
    else {
      problems.add(nameOf(key), String(value), parsed.expected);
      isValid = false;
    }
  }
  return isValid ? options : null;
}

/**
 * Returns the requested server topology if the lock supports it, and otherwise the lock's default. Several `--nodes`
 * without `--topology` count as a request for `quorum` (independent servers).
 */
function kindOf(
  { topology, topologies = [] }: StrategyDescription,
  { topology: wanted, nodes = 1 }: GivenOptions,
): TopologyKind {
  if (wanted !== undefined && topologies.includes(wanted)) return wanted;
  return wanted === undefined && nodes > 1 && topologies.includes('quorum') ? 'quorum' : topology;
}

function topologyOf(strategy: StrategyDescription, options: GivenOptions): Topology {
  const kind = kindOf(strategy, options);
  const { nodes, replicas } = options;
  if (kind === 'redis-cluster') {
    // Infers the cluster's size from the addresses in --redis. For example, one address means one primary, no replicas.
    const listed = options.redis?.split(',').length ?? Infinity;
    const primaries = nodes ?? (listed < defaultClusterSize ? 1 : defaultClusterSize);
    const each = replicas ?? (listed === primaries ? 0 : defaultReplicasInRedisCluster);
    return { kind, nodes: primaries, replicas: primaries * each };
  }
  const defaultNodes = kind === 'cluster' ? defaultClusterSize : defaultValues.nodes;
  return {
    kind,
    nodes: kind === 'none' ? 0 : topologiesByOption.nodes.includes(kind) ? (nodes ?? defaultNodes) : 1,
    replicas: topologiesByOption.replicas.includes(kind) ? (replicas ?? defaultValues.replicas) : 0,
  };
}

function retryOf(text: string, limit: number | null, option: string, problems: Problems): RetryPlan {
  const parsed = parseRetry(text);
  if ('value' in parsed) return { ...parsed.value, limit };
  problems.add(option, text, parsed.expected);
  return { kind: 'fixed', minMs: 0, maxMs: 0, limit };
}
