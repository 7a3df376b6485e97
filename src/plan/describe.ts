import { relative } from 'node:path';
import type { Plan } from '../contract/index.js';
import { holdText } from '../rules/lease-text.js';
import { formatSettingMs } from '../base/units.js';
import { formatRetry } from '../rules/retry-name.js';
import { runsOfPlan } from '../rules/failover-runs.js';
import { assignmentsOf, dotenvOf } from '../rules/env-values.js';
import { replayLines } from '../rules/replay-text.js';
import { countOf } from '../base/words.js';

function durationText(plan: Plan): string {
  const long = plan.measurements.find(({ queueWarmupMs }) => queueWarmupMs !== undefined);
  const longText = long && `${formatSettingMs(long.windowMs)}${long.name === 'hot' ? ' under contention' : ''}`;
  if (long?.isConcurrent) return `${longText}, for all locks at the same time, each on its own servers`;
  const length = `${plan.endsWhenDecided ? 'at most ' : ''}${longText ?? formatSettingMs(plan.durationMs)}`;
  const runs = runsOfPlan(plan).length;
  if (runs > plan.strategies.length) return `${length} for each of ${runs} failovers`;
  return runs > 1 ? `${length} for each ${plan.comparesApps ? 'file' : 'lock'}` : length;
}

/** Describes a run before it starts. Scripts wait for the later word "measuring", so these lines must not contain it. */
export function describePlan(plan: Plan): string[] {
  const duration = durationText(plan);
  const length = plan.operations === null ? duration : `${plan.operations} acquires`;
  const hasCalls = plan.strategies[0]!.calls !== undefined;
  const variables = [...new Set(plan.strategies.flatMap(({ envValues }) => assignmentsOf(envValues)))];
  const file = dotenvOf(plan);
  if (file !== undefined) variables.push(`those of ${relative('', file)}`);
  return [
    `seed ${plan.seed}: ${plan.strategies.map((strategy) => strategy.label).join(', ')}`,
    ...replayLines(plan.replay),
    ...(hasCalls ? [`${clientsText(plan, 'id')}, ${paceText(plan, 'calls')}`] : lockLines(plan)),
    `${plan.steadyLimitMs === undefined ? `${formatSettingMs(Math.max(plan.warmupMs, plan.measurements[0]?.queueWarmupMs ?? 0))} ${plan.replay ? 'without requests' : 'warm-up'}` : 'warm-up until performance is steady'}, then a measurement of ${length}${plan.repeat > 1 ? `, in each of ${plan.repeat} ${plan.trials ? 'trials' : 'rounds'}` : ''}`,
    ...lateLines(plan),
    ...(variables.length > 0 ? [`variables: ${variables.join(', ')}`] : []),
    ...(plan.postgresPersistence ? ['PostgreSQL runs with fsync, and Redis without persistence'] : []),
    ...(plan.extendEveryMs === null
      ? []
      : [`holders renew their lease every ${formatSettingMs(plan.extendEveryMs)}, at most ${extensionLimits(plan)}`]),
    ...(plan.faults.length > 0 ? [`faults: ${plan.faults.map(({ text }) => text).join(', ')}`] : []),
    ...(plan.thresholds.length > 0
      ? [
          `thresholds: ${plan.thresholds.map(({ text }) => text).join(', ')}${hotText(plan)}${plan.abortOnFail ? '. The run stops early once a threshold is certain to fail' : ''}`,
        ]
      : []),
    ...(plan.zonesMs ? [`round trip to each zone: ${plan.zonesMs.map((ms) => formatSettingMs(ms)).join(', ')}`] : []),
    ...(plan.latencyMs.length > 0
      ? [`added latency per server: ${plan.latencyMs.map((ms) => formatSettingMs(ms)).join(', ')}`]
      : []),
  ];
}

function lockLines(plan: Plan): string[] {
  const areAdapters = plan.strategies.every(({ env, retry }) => env !== undefined && retry.onlyIfSingleAttempt);
  const policies = new Set(plan.strategies.map(({ retry }) => formatRetry(retry)));
  const mayWaitItself = !areAdapters && plan.strategies.some(({ retry }) => retry.onlyIfSingleAttempt);
  const retries = [...policies].join(', ') + (mayWaitItself ? ' (unless your lock waits by itself)' : '');
  const holder = plan.holder === 'naive' ? ', --holder naive (clients do not check their lease)' : '';
  const scope = areAdapters ? ', unless the lock has its own' : '';
  const options = `options${scope}: --ttl ${formatSettingMs(plan.ttlMs)}, --wait ${formatSettingMs(plan.waitMs)}, --retry ${retries}, --workload ${plan.workload}${holder}`;
  const load = `${clientsText(plan, 'key')}, hold ${holdText(plan)}, ${paceText(plan, 'requests')}`;
  if (!plan.measurements.some(({ name }) => name === 'free')) return [load, options];
  return ['uncontended phase: one key per client, no hold or think time', `contended phase: ${load}`, options];
}

/** Describes the think time of a closed loop, or the arrival rate of an open loop. */
function paceText({ rateHz, rampToHz, thinkMs, load }: Plan, unit: 'requests' | 'calls'): string {
  if (rateHz === null) return `think ${formatSettingMs(thinkMs)}`;
  if (load === 'replay') return `${rateHz} ${unit} per second on average`;
  const rate = rampToHz === undefined ? rateHz : `ramping from ${rateHz} to ${rampToHz}`;
  return `${rate} ${unit} per second in total${load === 'rate' ? '' : ` (--load ${load})`}`;
}

/** Describes the test in which clients release the lock too late, including its TTL. Empty if the test does not run. */
function lateLines({ measurements, strategies }: Plan): string[] {
  const ttlMs = measurements.find(({ name }) => name === 'late')?.settings.ttlMs;
  if (ttlMs === undefined) return [];
  const longer = strategies.flatMap(({ label, leastTtlMs }) =>
    leastTtlMs > ttlMs ? [`${label}: ${formatSettingMs(leastTtlMs)}`] : [],
  );
  return [
    `late-release phase: tests releasing after the lease has expired, with TTL ${formatSettingMs(ttlMs)}${longer.length === 0 ? '' : ` (${longer.join(', ')})`}${strategies.some(({ env }) => env !== undefined) ? ', unless the search for bugs has done so' : ''}`,
  ];
}

/** Returns a sentence that says how long the thresholds are measured. Empty if they apply to the whole run. */
function hotText({ measurements, thresholds }: Plan): string {
  const hot = measurements.find(({ name }) => name === 'hot');
  return hot === undefined || thresholds.some(({ metric }) => metric.startsWith('uncontended.'))
    ? ''
    : `. Evaluated on the contended phase, which lasts ${formatSettingMs(Math.round(hot.windowMs * hot.windows * hot.generations))}`;
}

/**
 * Returns text such as `8 clients in 4 threads, 20 keys (--key-choice uniform)`. Omits the number of keys if the
 * run has several measurements, because that number varies between them.
 */
function clientsText(plan: Plan, unit: 'key' | 'id'): string {
  const { workers, machines = 1, contenders, isolate, measurements, keys, keyChoice } = plan;
  const clients = workers * contenders;
  const [one, many] = isolate === 'process' ? ['process', 'processes'] : ['thread', 'threads'];
  const text = `${clients} ${clients === 1 ? 'client' : 'clients'} in ${workers} ${workers === 1 ? one : many}${machines === 1 ? '' : ` on ${machines} machines`}${workers === 1 ? '' : ` (--contenders ${contenders} in each)`}`;
  if (measurements.some(({ name }) => name === 'hot')) return text;
  if (keyChoice === 'recorded') return `${text}, ${countOf(keys, unit)}`;
  return keys === 1 ? `${text}, 1 ${unit}` : `${text}, ${keys} ${unit}s (--key-choice ${keyChoice})`;
}

/**
 * Returns how often a holder can extend its lease, such as "10 times", or "5 or 10 times" if this depends on the lock.
 */
function extensionLimits({ strategies, maxExtensions }: Plan): string {
  const each = strategies.map(({ options }) => options['maxExtensions'] ?? maxExtensions);
  return `${[...new Set(each)].join(' or ')} times`;
}
