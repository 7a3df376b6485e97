/**
 * Runs the benchmark for a short time without any lock, and counts how often two clients work at the same time. If this
 * never happens, the benchmark cannot show that a lock works.
 */
import type { GrantHistory, LockStrategy, RunResult, StrategyPlan } from '../../contract/index.js';
import { omit } from '../../base/omit.js';
import { loadPlugin } from '../../user-code/plugins.js';
import { OverlapSweep } from '../../verify/checks/shared/overlaps.js';
import { type BenchmarkContext, type RoundSpec } from './round-spec.js';
import { killWorkers, startWorkers } from '../worker/start-workers.js';
import { noServers } from './servers-in-use.js';
import { silent } from '../../base/observer.js';
import { collect } from './collect.js';
import { direct } from '../../faults/shared/server-links.js';
import { runRound } from './run-round.js';
import { roundPlanOf, type RoundPlan } from '../../rules/round-plan.js';
import { mostContendedPart } from '../../rules/replay.js';
import { replayedRequests } from '../../user-code/traffic/traffic-file.js';

const leastMs = 300;
const mostMs = 2000;
/** Minimum number of successful acquires for a reliable error rate. */
const leastGrants = 20;

function controlMs({ thinkMs, holdMs, rateHz }: RoundPlan): number {
  const cycleMs = rateHz === null ? thinkMs + holdMs : (1000 * leastGrants) / rateHz;
  return Math.min(mostMs, Math.max(leastMs, 5 * cycleMs));
}

/**
 * Runs the benchmark without a lock, and returns how often the checks detect a violation. Returns null if there is too
 * little data.
 */
export async function detectionPower(parts: BenchmarkContext): Promise<RunResult['detectionPower']> {
  const [first] = parts.plan.strategies;
  if (parts.plan.strategies.every((strategy) => strategy.name === 'none')) return null;
  const none = await loadPlugin<LockStrategy>('strategy', 'none');
  const topology = { kind: 'none', nodes: 0, replicas: 0 } as const;
  const guarantees = none.guarantees({}, topology);
  if ('refused' in guarantees) return null;
  const strategy: StrategyPlan = {
    ...omit(first, 'env', 'envValues', 'dotenv'),
    label: 'none',
    name: 'none',
    file: null,
    options: {},
    backend: none.backend,
    library: null,
    client: 'pipelined',
    topology,
    claims: guarantees.claims,
    leastTtlMs: 0,
    redisKeys: {},
  };
  const measured = roundPlanOf(parts.plan, parts.plan.measurements.find(({ name }) => name !== 'free')!.name, strategy);
  // If the request rate rises during the run, use the final rate, because it causes the most contention.
  const own = { ...omit(measured, 'rampToHz'), rateHz: measured.rampToHz ?? measured.rateHz };
  const startedWorkers = startWorkers(own, strategy, parts.machines);
  const spec: RoundSpec = {
    ...parts,
    plan: {
      ...omit(own, 'zonesMs'),
      warmupMs: 0,
      durationMs: controlMs(own),
      ...(own.replay && { replay: mostContendedPart(own.replay, replayedRequests(own)!, own.holdMs, controlMs(own)) }),
      operations: null,
      faults: [],
      latencyMs: [],
    },
    strategy,
    phase: 'chosen',
    round: 0,
    workerSet: 0,
    historyFolder: parts.store.historyFolder('control'),
    servers: noServers,
    serverLinks: direct([]),
    startedWorkers,
    logFile: parts.store.logFile,
    secondsFolder: null,
    observer: silent,
    doubleGrantLimit: Infinity,
  };
  const rows = await rowsOf(spec).finally(() => void killWorkers(startedWorkers));
  if (rows.count < leastGrants) return null;
  const sweep = new OverlapSweep(rows.keys);
  for (const block of rows.blocks()) sweep.rows(block);
  return { grants: rows.count, violationsPer1000: (1000 * sweep.brokenLeases) / rows.count };
}

async function rowsOf(spec: RoundSpec): Promise<GrantHistory> {
  const serverState = { keysLeft: null, unreachable: [], disturbances: [], doubts: [] };
  return collect(await runRound(spec), serverState).history.rows;
}
