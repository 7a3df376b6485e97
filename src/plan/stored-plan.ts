/** Validates the plan.json of an earlier run like command-line options. Missing fields get their defaults. */
import { LockbenchError, type Plan, type StrategyPlan, type Measurement } from '../contract/index.js';
import { longestSamplingMs } from '../rules/limits.js';
import { loadOfPlan } from '../rules/load-options.js';
import { failureTimerOf } from '../backends/registry.js';
import { omit } from '../base/omit.js';
import { Problems } from './problems.js';
import { deepFreeze, resolvePlan } from './resolve.js';
import { topologiesByOption } from './resolve-strategies.js';
import { resolveThresholds } from './resolve-thresholds.js';
import type { Catalogue } from './catalogue.js';
import type { RawOptions } from './options.js';
import { sum } from '../base/sum.js';
import { assignmentsOf, dotenvOf } from '../rules/env-values.js';
import { refuseChangedFile } from '../user-code/traffic/traffic-file.js';

export const planFileHint = 'Use an unmodified plan.json written by lockbench.';

/** Validates the benchmark settings from a plan.json. Throws if they are invalid or were edited by hand. */
export function restorePlan(stored: Plan, catalogue: Catalogue): Plan {
  if (stored.replay && catalogue.trafficFile) refuseChangedFile(stored.replay, catalogue.trafficFile);
  let resolved: Plan;
  let thresholds: Plan['thresholds'];
  try {
    resolved = resolvePlan(storedOptions(stored), catalogue, stored.seed, stored.external);
    thresholds = thresholdsOf(stored);
  } catch (error) {
    if (error instanceof LockbenchError && error.code !== 'BAD_ARGUMENT') throw error;
    throw new LockbenchError(
      'BAD_PLAN',
      `the plan contains invalid options:\n${(error as Error).message}`,
      planFileHint,
    );
  }
  const unlabelled = stored.strategies.find(({ label }) => typeof label !== 'string' || label.trim() === '');
  if (unlabelled !== undefined)
    throw new LockbenchError('BAD_PLAN', `the plan has no label for the strategy ${unlabelled.name}`, planFileHint);
  // The stored options no longer show which of them the user has typed.
  const pick = ({ label, raisedMs, calls, accepted }: StrategyPlan) => ({
    label,
    ...(raisedMs && { raisedMs }),
    ...(calls && accepted && { accepted }),
  });
  const strategies = resolved.strategies.map((one, i) => {
    const hasExplicitTtl = stored.strategies[i].explicitTtlMs !== undefined;
    const retry = { ...one.retry, ...stored.strategies[i].retry };
    return { ...(hasExplicitTtl ? one : omit(one, 'explicitTtlMs')), retry, ...pick(stored.strategies[i]) };
  });
  const plan: Plan = {
    ...resolved,
    ...measurementsOf(stored, resolved),
    strategies,
    thresholds,
    abortOnFail: stored.abortOnFail ?? false,
    ...(stored.comparesApps === true && { comparesApps: true }),
    ...(stored.postgresPersistence === 'always' && { postgresPersistence: 'always' }),
    ...(stored.endsWhenDecided === true && { endsWhenDecided: true }),
    ...(stored.extendsForLease === true && { extendsForLease: true }),
    ...(Number(stored.steadyLimitMs) > 0 && { steadyLimitMs: Number(stored.steadyLimitMs) }),
  };
  const problems = differences(withoutClaims(stored), plan);
  if (problems.length > 0)
    throw new LockbenchError('BAD_PLAN', `the plan in this file was edited: ${problems.join('; ')}`, planFileHint);
  return deepFreeze(plan);
}

/** Allowed range for the total measurement time in a plan.json, as a multiple of the run's duration. */
const leastShare = 0.25;
const mostShare = 2;

/**
 * Returns the phases and their rounds from a plan.json, so that a repeated run has the same timing in every lockbench
 * version. Falls back to `resolved` if the stored schedule is missing, too short or too long.
 */
function measurementsOf(
  { measurements, generations, durationMs }: Plan,
  resolved: Plan,
): Pick<Plan, 'measurements' | 'generations'> {
  // Only the long round of a load that mostly waits can outlast the duration, from which the other phases get their time.
  const lengthOf = ({ windowMs, queueWarmupMs }: Measurement): number =>
    queueWarmupMs !== undefined && windowMs <= longestSamplingMs ? Math.min(windowMs, durationMs) : windowMs;
  const share = sum(measurements, (one) => lengthOf(one) * one.windows * one.generations) / durationMs;
  return share >= leastShare && share <= mostShare
    ? { measurements, generations }
    : { measurements: resolved.measurements, generations: resolved.generations };
}

export function storedOptions(plan: Plan): RawOptions {
  const { calls, backend } = plan.strategies[0]!;
  const names =
    calls === undefined
      ? plan.strategies.find(({ env }) => env !== undefined)?.env
      : [...calls.redis, ...calls.postgres];
  const values = assignmentsOf(plan.strategies.find(({ envValues }) => envValues !== undefined)?.envValues);
  return {
    strategy: plan.strategies.map(strategyText),
    env: values.length === 0 ? names : [...(names ?? []), ...values],
    dotenv: dotenvOf(plan),
    backend: calls && backend,
    sql: plan.strategies.find(({ sql }) => sql !== undefined)?.sql,
    accept: calls === undefined ? plan.strategies[0]?.accepted : undefined,
    seed: plan.seed,
    servers: plan.servers,
    image: plan.image,
    persistence: plan.servers === 'external' ? undefined : plan.persistence,
    'key-prefix': plan.keyPrefix,
    // The user already allowed global keys for the original run, if that run needed them.
    'allow-global-keys': true,
    machines: plan.machines,
    ...loadOfPlan(plan),
  };
}

function thresholdsOf(stored: Plan): Plan['thresholds'] {
  const problems = new Problems();
  const thresholds = resolveThresholds(
    (stored.thresholds ?? []).map(({ text }) => text),
    stored,
    problems,
  );
  problems.throwIfAny();
  return thresholds;
}

export function retryOption({ kind, minMs, maxMs }: StrategyPlan['retry']): string {
  return kind === 'fixed' ? `${kind}:${minMs}ms` : `${kind}:${minMs}ms-${maxMs}ms`;
}

const portable: readonly string[] = ['single', 'quorum', 'replicated', 'sentinel', 'redis-cluster'];

/** Returns text for the option `--strategy`, such as `redlock@quorum=all,client=ioredis`. */
function strategyText(strategy: StrategyPlan): string {
  const { name, revision, options, client, topology, retry, fencing } = strategy;
  const file = revision?.file ?? strategy.file;
  const settings = [
    ...(revision === undefined ? [] : [`git=${revision.commit}`]),
    ...(strategy.env === undefined ? [] : [`backend=${strategy.backend}`]),
    ...Object.entries(options ?? {}).map(([key, value]) => `${key}=${value}`),
    ...(client == null ? [] : [`client=${client}`]),
    ...(topologiesByOption.nodes.includes(topology?.kind) ? [`nodes=${topology.nodes}`] : []),
    ...(portable.includes(topology?.kind) ? [`topology=${topology?.kind}`] : []),
    ...(topology?.replicas > 0 ? [`replicas=${topology.replicas / topology.nodes}`] : []),
    ...(topology?.timerMs === undefined ? [] : [`${failureTimerOf(strategy)?.option}=${topology.timerMs}ms`]),
    ...(retry === undefined ? [] : [`retry=${retryOption(retry)}`]),
    ...(retry?.limit == null ? [] : [`retries=${retry.limit}`]),
    ...(fencing === undefined ? [] : [`fencing=${fencing}`]),
  ];
  return settings.length === 0 ? (file ?? name) : `${file ?? name}@${settings.join(',')}`;
}

/** Removes the fields that come from a lock's code, such as its guarantees. They may have changed since the run. */
function withoutClaims({ strategies, measurements, replay, ...plan }: Plan): Record<string, unknown> {
  return {
    ...plan,
    // Which parts of a key are masked depends on the environment.
    ...(replay && { replay: omit(replay, 'keyNames') }),
    ...(measurements.length > 0 ? { measurements } : {}),
    strategies: strategies.map((one) =>
      omit(
        one,
        'claims',
        'redisKeys',
        'library',
        'leastTtlMs',
        'leases',
        'limitsFailed',
        'isLimitedToOneServer',
        ...(one.revision ? (['file', 'revision'] as const) : []),
      ),
    ),
  };
}

function differences(given: Readonly<Record<string, unknown>>, plan: Plan): string[] {
  return Object.entries(given)
    .filter(([key, value]) => !isPartOf(value, plan[key as keyof Plan]))
    .map(
      ([key, value]) =>
        `the field "${key}" has the value ${JSON.stringify(value)}, which does not match the other fields`,
    );
}

/** Returns whether all fields of `given` are the same in `whole`, which can have more fields. */
function isPartOf(given: unknown, whole: unknown): boolean {
  if (typeof given !== 'object' || given === null || typeof whole !== 'object' || whole === null)
    return given === whole;
  if (Array.isArray(given) && given.length !== (whole as readonly unknown[]).length) return false;
  return Object.entries(given).every(([key, value]) => isPartOf(value, (whole as Record<string, unknown>)[key]));
}
