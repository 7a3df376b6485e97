import type { GrantRows, History, NodeFailure } from '../../contract/index.js';
import { existsSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import type { LoggedTally } from '../calls/figures.js';
import { readConflicts } from '../record/cell.js';
import type { ChunkSource } from '../record/chunk-places.js';
import { isUnanswered, sumCounters, sumOfSent, mergeNodeFailures } from '../record/counters.js';
import { Handoffs, ViolationSeries, OrphanedLocks, CutShortJobs } from './grant-counts.js';
import { mergeHistograms, type Histograms, type Round, type RoundData } from '../record/round.js';
import { controlOf, liveIndex, workerColumns, type SharedBuffers } from '../record/shared.js';
import { readHistory } from '../record/stored-run.js';
import type { WorkerReport } from '../worker/protocol.js';
import type { MeasuredRound } from './measure.js';
import { WorkerGaps } from './outages/cut-off.js';
import { mergeErrors } from './window.js';
import { Recovery } from '../metrics/recovery.js';
import type { RoundSpec } from './round-spec.js';
import { machineRounds } from './machine-results.js';
import { WorstKeyGaps } from '../../verify/checks/shared/gaps.js';
import { busiestServerShare, resourcesUsed } from './usage.js';
import { requestsIn } from '../record/request-series.js';
import { withOutages } from './outages/account.js';
import { GrantGaps } from './outages/grant-gaps.js';
import { exactMaxNs, sampleCount } from '../record/histogram.js';
import { trafficBetween } from '../record/traffic.js';
import { WaitSplitter } from './wait-breakdown.js';
import { subjectOf } from '../../rules/subject.js';
import { Overtaking } from './fairness.js';

export type ServersAfterRun = Pick<History, 'keysLeft' | 'hasWaiters' | 'unreachable' | 'disturbances' | 'doubts'>;

export interface CollectedRound extends RoundData {
  /** What each worker has counted about the calls of an app. Empty for a lock. */
  readonly calls: readonly LoggedTally[];
}

export function collect(
  { spec, shared, measured, ...otherFields }: MeasuredRound,
  left: ServersAfterRun,
): CollectedRound {
  const { reports } = measured;
  const columns = shared.workers.map(workerColumns);
  const nodeFailures = mergeNodeFailures(reports.map((report) => report.nodeFailures));
  const total = (of: (report: WorkerReport) => number): number => reports.reduce((sum, report) => sum + of(report), 0);
  const live = (at: number): number => columns.reduce((sum, worker) => sum + worker.live[at], 0);
  const [openNs, closeNs] = controlOf(shared).window;
  const stored: Pick<Round, 'history' | 'memory'> = {
    history: {
      counters: sumCounters(columns.map((worker) => worker.all)),
      cell: spec.plan.isolate === 'thread' ? readConflicts(shared) : null,
      waits: reports.flatMap((report) => report.waits),
      windowNs: [openNs, closeNs],
      lost: [...measured.lost, ...missingFolder(spec, reports)],
      // A lock without timeouts reports no error for an unresponsive server. So also use lockbench's own health checks.
      silentServers: Math.max(
        new Set(nodeFailures.filter(isUnanswered).map(({ node }) => node)).size,
        new Set(otherFields.course?.outages.flatMap(({ silentServers }) => silentServers)).size,
      ),
      leaderless: measured.leaderless,
      starved: measured.starved,
      ...left,
      disturbances: [...measured.disturbances, ...left.disturbances],
      doubts: [...left.doubts, ...missingCommands(spec, nodeFailures)],
      standstillMs: measured.standstillMs,
      longestLeaseMs: spec.servers.leaseFor(spec.plan.ttlMs).longestMs,
      faults: [],
    },
    memory: resourceOf(spec, shared, reports),
  };
  const read = readHistory(spec.historyFolder!, stored, unwrittenChunks(reports));
  const windowNs = [openNs, closeNs] as const;
  const recoveries = measured.faults.map((fault) => new Recovery(fault, windowNs));
  const handoffs = new Handoffs(read.rows.keys, windowNs);
  const orphans = new OrphanedLocks(closeNs);
  const unheld = new WorstKeyGaps(read, { ttlMs: spec.plan.ttlMs, retryMaxMs: spec.strategy.retry.maxMs });
  const series = new ViolationSeries(read.rows.keys, otherFields.series, openNs);
  const paused = measured.faults.flatMap(({ sleep }) => sleep ?? []);
  const gaps = new GrantGaps(windowNs, paused, spec.plan.workers * spec.plan.contenders);
  const workerGaps = new WorkerGaps(windowNs, spec.plan);
  const cutShort = new CutShortJobs();
  const splitter = new WaitSplitter(read.rows, spec.plan.workers * spec.plan.contenders);
  const overtaking = new Overtaking(read.rows.keys, columns.length * spec.plan.contenders, windowNs);
  readRows(read, [...recoveries, gaps, workerGaps, cutShort, handoffs, orphans, unheld, series, splitter, overtaking]);
  const { recordsHolders } = subjectOf(spec.strategy);
  const stopsJobs = recordsHolders && spec.plan.holder === 'guarded';
  // On several machines the job times include messages to a central clock.
  const hasJobTimes = recordsHolders && spec.plan.machines === undefined && read.lost.length === 0;
  const waitBreakdown = hasJobTimes ? splitter.result() : null;
  const logs = reports.flatMap(({ requests }) => requests);
  const faults = recoveries.map((recovery) => recovery.result());
  const history: History = { ...read, faults };
  const dead = new Set(orphans.dead.map(({ contender }) => Math.floor(contender / spec.plan.contenders)));
  // Clients of killed workers are left out, because they got fewer locks and the lock would look unfair.
  const alive = columns.filter((_, worker) => worker < spec.plan.workers && !dead.has(worker));
  const overtaken = overtaking.result(reports.flatMap(({ missedRequests }) => missedRequests));
  const aliveClients = alive.flatMap((worker) =>
    Array.from(worker.grantsOf, (_, client) => columns.indexOf(worker) * spec.plan.contenders + client),
  );
  // In a failover, the connections also carry the requests for each worker's own keys.
  const sent = (what: 'commands' | 'roundTrips'): number | null =>
    measured.failover !== undefined
      ? null
      : sumOfSent(
          reports.map((report) => report[what]),
          stored.history.counters.grants,
        );
  const recorded = mergeHistograms(columns.map((worker) => worker.histograms));
  // `wait` must describe the same requests as `failed`, so it leaves out those of the warm-up.
  const histograms = { ...recorded, wait: recorded.response.slice() };
  const round: Round = {
    strategy: spec.strategy.label,
    measurement: spec.measurement,
    round: spec.round,
    memory: stored.memory,
    history: { ...stored.history, faults },
    nodeNames: spec.servers.servers.map(({ name }) => name),
    measured: sumCounters(columns.map((worker) => worker.measured)),
    requests: requestsIn(logs.flatMap(({ slots }) => slots)),
    ...starvedRequestsIn(recorded),
    waiting: {
      waitingNs: live(liveIndex.waitingNs),
      unfinishedWaitNs: live(liveIndex.unfinishedWaitNs),
      carriedOver: live(liveIndex.carriedOver),
      carriedOverNs: live(liveIndex.carriedOverNs),
      longestCarriedOverNs: Math.max(...columns.map((worker) => worker.live[liveIndex.longestCarriedOverNs])),
      unservedFromWarmup: live(liveIndex.unservedFromWarmup),
      unfinishedFromWarmup: live(liveIndex.unfinishedFromWarmup),
    },
    grantsInWindow: live(liveIndex.grantsInWindow),
    startedInWindow: live(liveIndex.startedInWindow),
    handoffs: handoffs.count,
    ...(stopsJobs && cutShort.count > 0 && { cutShortJobs: cutShort.count }),
    ...(stopsJobs && cutShort.assumed > 0 && { assumedLeaseStops: cutShort.assumed }),
    grantsOf: alive.flatMap(({ grantsOf }) => [...grantsOf]),
    overtakenClients: aliveClients.flatMap((client, at) => (overtaken.has(client) ? at : [])),
    waitUsOf: alive.flatMap(({ requestsOf, waitNsOf }) =>
      [...waitNsOf].map((ns, client) => (requestsOf[client] === 0 ? null : Math.round(ns / requestsOf[client] / 1000))),
    ),
    commands: sent('commands'),
    roundTrips: sent('roundTrips'),
    ...measuredTrafficOf(reports, spec.plan.keys),
    errors: mergeErrors(reports),
    nodeFailures,
    backlog: {
      pending: total((report) => report.backlog.pending),
      peak: Math.max(0, ...reports.map((report) => report.backlog.peak)),
      dropped: total((report) => report.backlog.dropped),
    },
    orphans: orphans.result(),
    unheld: recordsHolders ? unheld.result() : null,
    resources: resourcesUsed({
      ...measured,
      windowMs: (closeNs - openNs) / 1e6,
      grants: live(liveIndex.grantsInWindow),
    }),
    ...(waitBreakdown && { waitBreakdown }),
    serverLoad: {
      cpuRatio: busiestServerShare(measured, (closeNs - openNs) / 1e6),
      peakConnections: measured.peakConnections ?? null,
    },
    ...otherFields,
    series: series.result(),
    interrupted: spec.signal.aborted,
  };
  const kept = reports.flatMap((report) => report.kept);
  return {
    round: withOutages(round, { spec, measured }, gaps, histograms, workerGaps.all),
    folder: basename(spec.historyFolder!),
    history,
    kept,
    calls: reports.flatMap(({ calls, requests }) => (calls === undefined ? [] : { ...calls, requests })),
    histograms,
    machines: machineRounds(spec.plan, columns),
  };
}

function measuredTrafficOf(reports: readonly WorkerReport[], keys: number): Pick<Round, 'measuredTraffic'> {
  const [start, end] = [0, 1].map((edge) => reports.flatMap(({ traffic }) => traffic?.at(edge) ?? []));
  return end.length < reports.length ? {} : { measuredTraffic: trafficBetween(start, end, keys) };
}

function starvedRequestsIn({ wait, response }: Histograms): Pick<Round, 'starvedRequests'> {
  const count = sampleCount(wait) - sampleCount(response);
  return count > 0 ? { starvedRequests: { count, longestWaitUs: Math.round(exactMaxNs(wait) / 1000) } } : {};
}

/**
 * Returns an error message for each command that the user's server rejects as unknown or forbidden. Such an error is a
 * problem of the server, not of the lock.
 */
function missingCommands({ plan, strategy, servers }: RoundSpec, failures: readonly NodeFailure[]): readonly string[] {
  if (plan.external[strategy.backend] === undefined) return [];
  return failures
    .filter(({ code, message = '' }) => code === 'NOPERM' || /unknown (sub)?command/i.test(message))
    .map(({ node, code, message = code }) => {
      const answer = message.replace(/, with args beginning with.*/, '');
      return `${servers.servers[node]?.name ?? 'a server'} rejected a command of the lock: ${answer}`;
    });
}

/** Returns an error message if the records were lost because their folder has disappeared. */
function missingFolder({ historyFolder }: RoundSpec, reports: readonly WorkerReport[]): readonly string[] {
  if (existsSync(historyFolder!) || reports.some(({ kept }) => kept.length > 0)) return [];
  const folder = dirname(dirname(historyFolder!));
  return [
    `the folder ${folder} was renamed, moved or deleted during the run. Repeat the run, and do not change the folder before it ends`,
  ];
}

function readRows({ rows }: History, readers: readonly { rows(block: GrantRows): void }[]): void {
  for (const block of rows.blocks()) for (const reader of readers) reader.rows(block);
}

function resourceOf({ plan }: RoundSpec, shared: SharedBuffers, reports: readonly WorkerReport[]): Round['memory'] {
  if (plan.resource !== 'memory') return null;
  return {
    kind: 'memory',
    believed: Array.from({ length: plan.keys }, (_, key) =>
      reports.reduce((sum, report) => sum + report.expectedUpdates[key], 0),
    ),
    found: [...new Int32Array(shared.resource)],
  };
}

function unwrittenChunks(reports: readonly WorkerReport[]): ChunkSource[] {
  return reports.flatMap((report, worker) =>
    report.kept.map((from) => ({ name: `the part of the records that worker ${worker} kept in memory`, from })),
  );
}
