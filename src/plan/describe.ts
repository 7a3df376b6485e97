import type { Plan } from '../contract/index.js';
import { holdText } from '../rules/lease-text.js';
import { formatSettingMs } from '../base/units.js';
import { formatRetry } from '../rules/retry-name.js';
import { runsOfPlan } from '../rules/failover-runs.js';

function durationText(plan: Plan): string {
  const length = `${plan.endsWhenDecided ? 'at most ' : ''}${formatSettingMs(plan.durationMs)}`;
  const runs = runsOfPlan(plan).length;
  if (runs > plan.strategies.length) return `${length} for each of ${runs} failovers`;
  return runs > 1 ? `${length} for each lock` : length;
}

export function describePlan(plan: Plan): string[] {
  const duration = durationText(plan);
  const length = plan.operations === null ? duration : `${plan.operations} acquired locks`;
  const retries = [...new Set(plan.strategies.map((strategy) => formatRetry(strategy.retry)))].join(', ');
  const hasCalls = plan.strategies[0]!.calls !== undefined;
  const rate = `${plan.rateHz}${plan.rampToHz === undefined ? '' : `, rising to ${plan.rampToHz}`}`;
  const pace = plan.load === 'rate' ? '' : ` (--load ${plan.load})`;
  const ofCalls = `${clientsText(plan)
    .replace(/locks\b/, 'ids')
    .replace(/(one|the same) lock/, 'one id')}. ${
    plan.rateHz === null
      ? `Each client pauses for ${formatSettingMs(plan.thinkMs)} between two calls`
      : `Together, they start ${rate} calls per second${pace}`
  }`;
  const hasFree = plan.measurements.some(({ name }) => name === 'free');
  const ofLocks = [
    ...(hasFree ? ['first uncontended: each client has its own key, and releases it at once'] : []),
    `${hasFree ? 'then ' : ''}${clientsText(plan)}. ` +
      (plan.rateHz === null
        ? `Each client holds a lock for ${holdText(plan)} and then pauses for ${formatSettingMs(plan.thinkMs)}`
        : `Together, they ask for ${rate} locks per second${pace} and hold each lock for ${holdText(plan)}`),
    `options: --ttl ${formatSettingMs(plan.ttlMs)}, --wait ${formatSettingMs(plan.waitMs)}, --retry ${retries}, --workload ${plan.workload}${plan.holder === 'naive' ? ', --holder naive (clients do not check their lease)' : ''}`,
  ];
  return [
    `seed ${plan.seed}: ${plan.strategies.map((strategy) => strategy.label).join(', ')}`,
    ...(hasCalls ? [ofCalls] : ofLocks),
    `${plan.steadyLimitMs === undefined ? `${formatSettingMs(plan.warmupMs)} warm-up` : 'a warm-up until the speed is steady'}, then a measurement of ${length}${plan.repeat > 1 ? `, in each of ${plan.repeat} ${plan.trials ? 'trials' : 'rounds'}` : ''}`,
    ...lateLines(plan),
    ...(plan.extendEveryMs === null
      ? []
      : [`holders extend their lease every ${formatSettingMs(plan.extendEveryMs)}, at most ${extensionLimits(plan)}`]),
    ...(plan.faults.length > 0 ? [`faults: ${plan.faults.map(({ text }) => text).join(', ')}`] : []),
    ...(plan.thresholds.length > 0
      ? [
          `thresholds: ${plan.thresholds.map(({ text }) => text).join(', ')}${hotText(plan)}${plan.abortOnFail ? '. The run ends early if it is certain that a threshold will not be met' : ''}`,
        ]
      : []),
    ...(plan.zonesMs ? [`round trip to each zone: ${plan.zonesMs.map((ms) => formatSettingMs(ms)).join(', ')}`] : []),
    ...(plan.latencyMs.length > 0
      ? [`additional latency of each server: ${plan.latencyMs.map((ms) => formatSettingMs(ms)).join(', ')}`]
      : []),
  ];
}

/** Describes the test in which clients release the lock too late, including its TTL. Empty if the test does not run. */
function lateLines({ measurements, strategies }: Plan): string[] {
  const ttlMs = measurements.find(({ name }) => name === 'late')?.settings.ttlMs;
  if (ttlMs === undefined) return [];
  const longer = strategies.flatMap(({ label, leastTtlMs }) =>
    leastTtlMs > ttlMs ? [`${label}: ${formatSettingMs(leastTtlMs)}`] : [],
  );
  return [
    `in the last part, some clients release the lock too late. Its TTL is ${formatSettingMs(ttlMs)}${longer.length === 0 ? '' : ` (${longer.join(', ')})`}`,
  ];
}

/** Returns a sentence that says how long the thresholds are measured. Empty if they apply to the whole run. */
function hotText({ measurements, thresholds }: Plan): string {
  const hot = measurements.find(({ name }) => name === 'hot');
  return hot === undefined || thresholds.some(({ metric }) => metric.startsWith('uncontended.'))
    ? ''
    : `. For them, all clients want the same lock for ${formatSettingMs(Math.round(hot.windowMs * hot.windows * hot.generations))}`;
}

/**
 * Returns text such as `8 clients in 4 threads use 20 locks (--key-choice uniform)`. Omits the number of locks if the
 * run has several measurements, because that number varies between them.
 */
function clientsText({ workers, machines = 1, contenders, isolate, measurements, keys, keyChoice }: Plan): string {
  const clients = workers * contenders;
  const [one, many] = isolate === 'process' ? ['process', 'processes'] : ['thread', 'threads'];
  const text = `${clients} ${clients === 1 ? 'client' : 'clients'} in ${workers} ${workers === 1 ? one : many}${machines === 1 ? '' : ` on ${machines} machines`}${workers === 1 ? '' : ` (--contenders ${contenders} in each)`}`;
  if (measurements.some(({ name }) => name === 'hot')) return text;
  const sameLock = clients === 1 ? 'one lock' : 'the same lock';
  const locks = keys === 1 ? sameLock : `${keys} locks (--key-choice ${keyChoice})`;
  return `${text} ${clients === 1 ? 'uses' : 'use'} ${locks}`;
}

/**
 * Returns how often a holder can extend its lease, such as "10 times", or "5 or 10 times" if this depends on the lock.
 */
function extensionLimits({ strategies, maxExtensions }: Plan): string {
  const each = strategies.map(({ options }) => options['maxExtensions'] ?? maxExtensions);
  return `${[...new Set(each)].join(' or ')} times`;
}
