/** Measures a free lock once more after a fault, because the servers that remain can be farther away. */
import type { Plan, FaultServer, Reply, SeriesPoint, Zones } from '../../contract/index.js';
import { fieldsOf } from '../../backends/redis/redis-facts.js';
import { backgroundDelay } from '../../base/clock.js';
import { timesInZones } from './light-load.js';
import { freeLoadOf, type RoundSpec } from './round-spec.js';
import { runRound } from './run-round.js';
import { medianUs } from './round-summary.js';
import { roundPlanOf } from '../../rules/round-plan.js';

/** A lock without a grant in this last part of the measurement has not recovered, and is not measured again. */
const recentMs = 3000;
/** Gives the clients time to find a server that answers. */
const warmupMs = 1000;
const answerLimitMs = 500;

/** Adds the measurement to a round, if the run has zones and faults. */
export function withAfterFault(spec: RoundSpec, ofRun: Plan): RoundSpec {
  const { zonesMs, faults } = spec.plan;
  if (zonesMs === undefined || faults.length === 0 || ofRun.measurements[0].name !== 'free') return spec;
  const lasting = { ...spec, endsDuringFault: faults.some(({ durationMs }) => durationMs === null) };
  return { ...lasting, beforeHealing: (series) => measureAfter(lasting, ofRun, series) };
}

async function measureAfter(
  spec: RoundSpec,
  ofRun: Plan,
  series: readonly SeriesPoint[],
): Promise<NonNullable<Zones['afterFault']>> {
  const { plan, strategy, signal, observer } = spec;
  const hasRecovered = series.some(({ tMs, grants }) => grants > 0 && tMs > plan.durationMs - recentMs);
  const hasAllWorkers = spec.faults.every(({ needs }) => needs.isolate !== 'process');
  const elections = await electionsOf(spec);
  if (!hasRecovered || !hasAllWorkers || signal.aborted) return { freeLockUs: null, leader: null, ...elections };
  const round = await runRound({
    ...spec,
    ...freeLoadOf(plan),
    plan: {
      ...roundPlanOf(ofRun, 'free', strategy),
      keyPrefix: `${plan.keyPrefix}after:`,
      warmupMs: warmupMs + 20 * Math.max(...plan.zonesMs!),
    },
    phase: 'free',
    round: 0,
    historyFolder: null,
    secondsFolder: null,
    observer: { ...observer, tick: (tick) => observer.tick({ ...tick, elapsedMs: plan.durationMs + tick.elapsedMs }) },
  });
  const times = await timesInZones(round, 'wait');
  return { freeLockUs: times && medianUs(times), leader: await leaderOf(spec), ...elections };
}

/** Returns no reply if the server does not answer soon. */
const ask = (server: FaultServer, name: string, ...args: readonly string[]): Promise<Reply | void> =>
  Promise.race([server.callSeparately(answerLimitMs, name, ...args).catch(() => null), backgroundDelay(answerLimitMs)]);

/** The sentinels number their elections, and store the number of the last one that had a winner. */
async function electionsOf({ servers }: RoundSpec): Promise<{ elections?: number }> {
  const name = servers.endpoints[0]?.sentinel?.masterName;
  if (name === undefined) return {};
  const answers = await Promise.all(servers.sentinels.map((sentinel) => ask(sentinel, 'SENTINEL', 'MASTER', name)));
  return { elections: Math.max(0, ...answers.map((one) => (one ? Number(fieldsOf(one).get('config-epoch')) : 0))) };
}

async function leaderOf({ servers, strategy: { backend, topology } }: RoundSpec): Promise<string | null> {
  const { controls } = servers;
  if (topology.kind === 'cluster') return controls[(await servers.leader()) ?? -1]?.name ?? null;
  if (backend !== 'redis' || topology.replicas === 0) return null;
  const roles = await Promise.all(controls.map((server) => ask(server, 'ROLE')));
  // An old primary that is cut off still calls itself the master.
  return controls[roles.findLastIndex((role) => Array.isArray(role) && role[0] === 'master')]?.name ?? null;
}
