/** Reads `--latency` and `--zones`, and fits the timers of the servers to the distances. */
import type { Addresses, Claims, Plan, StrategyPlan } from '../contract/index.js';
import { failureTimerOf } from '../backends/registry.js';
import { formatSettingMs, parseDurationMs } from '../base/units.js';
import { hasMixedUnits, mixedUnits } from './missing-units.js';
import type { Problems } from './problems.js';
import { defaultValues, type GivenOptions } from './read-options.js';

const maxLatencyMs = 10_000;
/** More than the round trip between any two data centres. */
const maxZoneMs = 400;
const mostZones = 9;
/** Time for an election and for the clients to find its winner, in round trips. */
const tripsToElect = 20;
/** A lock on a cluster needs up to six round trips, and must leave time for the job. */
const tripsPerTtl = 20;

/** Part of an error message: why lockbench cannot inject network faults or latency into a Redis Cluster. */
export const clusterConnects =
  'Redis Cluster clients connect to the nodes directly, bypassing the proxy that injects network faults';

/** Returns null after it has reported a wrong value. */
function readRoundTrips(
  [option, text]: readonly [string, string],
  mostMs: number,
  example: string,
  problems: Problems,
): readonly number[] | null {
  const texts = text.split(',').map((one) => one.trim());
  const values = texts.map((one) => parseDurationMs(one));
  if (hasMixedUnits(texts)) problems.add(option, text, mixedUnits);
  else if (values.every((ms) => ms !== null && ms <= mostMs)) return values as number[];
  else problems.add(option, text, `durations up to ${formatSettingMs(mostMs)}, ${example}`);
  return null;
}

export function resolveLatency(
  text: string,
  strategies: readonly StrategyPlan[],
  problems: Problems,
): readonly number[] {
  if (text === '') return [];
  if (strategies.some(({ topology }) => topology.kind === 'redis-cluster'))
    problems.refuse('--latency', text, `--latency delays connections, but ${clusterConnects}`);
  const servers = Math.max(0, ...strategies.map(({ topology }) => topology.nodes + topology.replicas));
  if (text.split(',').length <= servers || servers === 0)
    return (
      readRoundTrips(['--latency', text], maxLatencyMs, 'one for each server, such as 1ms,1ms,20ms,80ms', problems) ??
      []
    );
  problems.add(
    '--latency',
    text,
    `at most ${servers} ${servers === 1 ? 'duration' : 'durations'}, one for each server`,
  );
  return [];
}

export function readZones({ zones: text }: GivenOptions, problems: Problems): Pick<Plan, 'zonesMs'> {
  if (text === undefined) return {};
  const example = 'one for each zone, such as 1ms,1ms,1ms or 2ms,35ms,80ms';
  const zonesMs = readRoundTrips(['--zones', text], maxZoneMs, example, problems);
  if (zonesMs !== null && (zonesMs.length < 2 || zonesMs.length > mostZones))
    problems.add('--zones', text, `2 to ${mostZones} round-trip times, ${example}`);
  // Wrong zones still count as zones, so that a fault in a zone is not reported too.
  return { zonesMs: zonesMs ?? Array<number>(mostZones).fill(0) };
}

export const farthestZoneMs = ({ zonesMs = [] }: Pick<Plan, 'zonesMs'>): number => Math.max(0, ...zonesMs);

/** Returns longer defaults for `--ttl` and `--wait`, if the usual ones are too short for the distances. */
export function zoneDefaults(zones: Pick<Plan, 'zonesMs'>, { ttl = defaultValues.ttl }: GivenOptions): GivenOptions {
  const leastMs = Math.ceil(tripsPerTtl * farthestZoneMs(zones));
  return leastMs <= ttl ? {} : { ttl: leastMs, wait: Math.ceil((leastMs * defaultValues.wait) / defaultValues.ttl) };
}

/** Refuses what lockbench cannot delay. */
export function checkZones(
  { zones, latency, machines, servers }: GivenOptions,
  strategies: readonly StrategyPlan[],
  external: Addresses,
  problems: Problems,
): void {
  for (const { label, backend, topology } of strategies)
    if (topology.timerMs !== undefined && external[backend] !== undefined && zones === undefined)
      problems.refuse('--strategy', label, `lockbench does not change the timeouts of the servers in --${backend}`);
  if (zones === undefined) return;
  const reasons = [
    latency && '--latency is also set, which delays only the clients. Use only one of these two options',
    machines && '--machines is also set, but --zones delays the connections of this machine only',
    Object.keys(external).length > 0 &&
      'lockbench cannot delay the connections between your own servers. To delay only the clients, use --latency',
    servers === 'container' && 'lockbench cannot delay the connections between containers. Use --servers process',
    strategies.some(({ topology }) => topology.kind === 'redis-cluster') && clusterConnects,
    strategies.some(({ calls }) => calls) && 'an application test has only one server per backend. Use --latency',
  ];
  for (const reason of reasons) if (reason) problems.refuse('--zones', zones, reason);
}

/** Raises the timer of a failover to fit the distances, unless the user has set it. Allows the lock a longer outage. */
export function withFittingTimer(strategy: StrategyPlan, farthestMs: number): StrategyPlan {
  const timer = failureTimerOf(strategy);
  if (timer === null) return strategy;
  if (timer.inZonesMs === undefined && strategy.topology.timerMs === undefined) return strategy;
  const fittingMs = farthestMs === 0 ? 0 : Math.ceil(timer.inZonesMs?.(farthestMs) ?? 0);
  const { timerMs = Math.max(timer.defaultMs, fittingMs) } = strategy.topology;
  if (timerMs === timer.defaultMs && farthestMs === 0) return strategy;
  const isRaised = strategy.topology.timerMs === undefined && timerMs > timer.defaultMs;
  // An election can need a second attempt, and each attempt can take twice the timer.
  const claims: Claims = {
    ...strategy.claims,
    recoversMs: (strategy.claims.recoversMs ?? 0) + 4 * timerMs + tripsToElect * farthestMs,
  };
  return isRaised
    ? {
        ...strategy,
        claims,
        topology: { ...strategy.topology, timerMs },
        raisedMs: { ...strategy.raisedMs, [timer.option]: timerMs },
      }
    : { ...strategy, claims };
}
