/** Reads the counters and records that the workers have left after a round. */
import type { GrantRows, History, NodeFailure } from '../../contract/index.js';
import { existsSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import type { WorkerCalls } from './lock-rounds.js';
import { readConflicts } from '../record/cell.js';
import type { ChunkSource } from '../record/chunk-places.js';
import { isUnanswered, sumCounters, sumOfSent, mergeNodeFailures } from '../record/counters.js';
import type { KeyRequests } from '../record/key-log.js';
import { slotMsOf } from '../record/request-log.js';
import { Handoffs, ViolationSeries, OrphanedLocks, OutlastingJobs, LongestJob } from './grant-counts.js';
import { mergeHistograms, type Histograms, type Round, type RoundData } from '../record/round.js';
import { controlOf, liveIndex, workerColumns, type SharedBuffers } from '../record/shared.js';
import { readHistory } from '../record/read-history.js';
import type { WorkerReport } from '../worker/protocol.js';
import { JobCounts } from './job-rate.js';
import type { MeasuredRound } from './measure.js';
import { WorkerGaps } from './outages/cut-off.js';
import { mergeErrors } from './round-summary.js';
import { Recovery } from '../metrics/recovery.js';
import type { RoundSpec } from './round-spec.js';
import { machineRounds } from './machine-results.js';
import { WorstKeyGaps } from '../../verify/checks/shared/gaps.js';
import { blockEdgesMs, timeBlocksOf } from './time-blocks.js';
import { busiestServerShare, resourcesUsed } from './usage.js';
import { requestsIn } from '../record/request-series.js';
import { withOutages } from './outages/account.js';
import { BlockedKeys, withBlockedKeys } from './outages/blocked-keys.js';
import { GrantGaps } from './outages/grant-gaps.js';
import { exactMaxNs, sampleCount } from '../record/histogram.js';
import { trafficBetween } from '../record/traffic.js';
import { JobOverlaps } from './job-overlaps.js';
import { trafficOfRound } from './seen-traffic.js';
import { WaitSplitter } from './wait-breakdown.js';
import { subjectOf } from '../../rules/subject.js';
import { Overtaking } from './fairness.js';
import { LosingStreaks } from './losing-streaks.js';
import { sum } from '../../base/sum.js';
import { isSoak } from '../../rules/soak.js';
import { soakOf } from './soak.js';
import { longestSleepMs } from '../../rules/retry-name.js';

export type ServersAfterRun = Pick<History, 'keysLeft' | 'hasWaiters' | 'unreachable' | 'disturbances' | 'doubts'>;

export interface CollectedRound extends RoundData {
  /** The call counts of each worker in an application test. Empty in a benchmark of a lock. */
  readonly calls: readonly WorkerCalls[];
  /** The requests of each worker by key. Empty for an even load. */
  readonly keyLogs: readonly (readonly KeyRequests[])[];
}

/** Turns a finished round into the data that the checks read and the result files store. */
export function collect(finished: MeasuredRound, afterRun: ServersAfterRun): CollectedRound {
  const { spec, shared, measured, ...otherFields } = finished;
  const { reports } = measured;
  const { historyFolder } = spec;
  if (historyFolder === null) throw new Error('the uncontended phase has no records to collect');
  const columns = shared.workers.map(workerColumns);
  const nodeFailures = mergeNodeFailures(reports.map((report) => report.nodeFailures));
  const lost = [...measured.lost, ...missingFolder(historyFolder, reports)];
  const stored = {
    history: historyFactsOf(finished, afterRun, nodeFailures, lost),
    memory: resourceOf(spec, shared, reports),
  };
  const read = readHistory(historyFolder, stored, unwrittenChunks(reports));
  const scanned = scanRows(finished, read);
  const faults = scanned.recoveries.map((recovery) => recovery.result());
  const recorded = mergeHistograms(columns.map((worker) => worker.histograms));
  // The recorded `wait` histogram includes requests from the warm-up, and `response` does not. Use a copy of
  // `response`, so that the metrics `wait` and `failed` describe the same requests.
  const histograms = { ...recorded, wait: recorded.response.slice() };
  const round: Round = {
    strategy: spec.strategy.label,
    measurement: spec.phase,
    round: spec.round,
    workerSet: spec.workerSet,
    ...(spec.watching && { watching: spec.watching }),
    memory: stored.memory,
    history: { ...stored.history, faults },
    nodeNames: spec.servers.servers.map(({ name }) => name),
    ...requestFiguresOf(columns, reports),
    ...starvedRequestsIn(recorded),
    ...jobFiguresOf(spec, scanned, read),
    ...rateFiguresOf(finished, scanned, read),
    ...clientFiguresOf(finished, columns, scanned),
    ...serverFiguresOf(finished, columns, stored.history.counters.grants),
    ...soakFiguresOf(finished, columns),
    errors: mergeErrors(reports),
    nodeFailures,
    ...otherFields,
    series: scanned.series.result(),
    outages: [],
    interrupted: spec.signal.aborted,
  };
  const withGaps = withOutages(round, { spec, measured }, scanned.gaps, histograms, scanned.workerGaps.all);
  const { recordsHolders } = subjectOf(spec.strategy);
  const withKeys = withBlockedKeys(withGaps, recordsHolders ? scanned.blockedKeys.result() : [], spec.plan.keys);
  return {
    round: { ...withKeys, ...(recordsHolders && trafficOfRound(withKeys, finished, scanned.overlaps)) },
    folder: basename(historyFolder),
    history: { ...read, faults },
    kept: reports.flatMap((report) => report.kept),
    calls: reports.flatMap(({ calls, requests }) => (calls === undefined ? [] : { ...calls, requests })),
    keyLogs: reports.flatMap(({ keys }) => (keys === undefined ? [] : [keys])),
    histograms,
    machines: machineRounds(spec.plan, columns),
  };
}

/** The counters and histograms of each worker. */
type Columns = readonly ReturnType<typeof workerColumns>[];

const liveTotal = (columns: Columns, name: keyof typeof liveIndex): number =>
  columns.reduce((sum, { live }) => sum + live[liveIndex[name]], 0);

/** Returns what the checks must know about a round besides its recorded acquires. */
function historyFactsOf(
  { spec, shared, measured, course }: MeasuredRound,
  afterRun: ServersAfterRun,
  nodeFailures: readonly NodeFailure[],
  lost: readonly string[],
): Round['history'] {
  const [openNs, closeNs] = controlOf(shared).window;
  return {
    counters: sumCounters(shared.workers.map((worker) => workerColumns(worker).all)),
    cell: spec.plan.isolate === 'thread' ? readConflicts(shared) : null,
    waits: measured.reports.flatMap((report) => report.waits),
    windowNs: [openNs, closeNs],
    lost,
    // Count unresponsive servers from both the lock's errors and lockbench's health checks. A lock that sets no request
    // timeout never reports such an error.
    silentServers: Math.max(
      new Set(nodeFailures.filter(isUnanswered).map(({ node }) => node)).size,
      new Set(course?.outages.flatMap(({ silentServers }) => silentServers)).size,
    ),
    leaderless: measured.leaderless,
    starved: measured.starved,
    ...afterRun,
    disturbances: [...measured.disturbances, ...afterRun.disturbances],
    doubts: [...afterRun.doubts, ...missingCommands(spec, nodeFailures)],
    standstillMs: measured.standstillMs,
    longestLeaseMs: spec.servers.leaseFor(spec.plan.longestLeaseMs ?? spec.plan.ttlMs).longestMs,
    faults: [],
  };
}

/** Passes every recorded acquire to all analyses. A long run has millions of them, so they are read only once. */
function scanRows(finished: MeasuredRound, history: History) {
  const { spec, shared, measured, series } = finished;
  const { plan, strategy } = spec;
  const { rows } = history;
  const [openNs, closeNs] = controlOf(shared).window;
  const windowNs = [openNs, closeNs] as const;
  const clients = plan.workers * plan.contenders;
  const stalls = measured.faults.flatMap(({ sleep }) => sleep ?? []);
  const recoveries = measured.faults.map((fault) => new Recovery(fault, windowNs));
  const analyses = {
    gaps: new GrantGaps(windowNs, stalls, clients),
    workerGaps: new WorkerGaps(windowNs, plan),
    outlasting: new OutlastingJobs(plan.holder),
    jobs: new JobCounts(
      edgesMsOf(finished).map((ms) => openNs + ms * 1e6),
      plan.holdMs,
    ),
    longestJob: new LongestJob(windowNs),
    blockedKeys: new BlockedKeys(windowNs, { plan, strategy }, measured.faults, history.waits),
    handoffs: new Handoffs(rows.keys, windowNs),
    orphans: new OrphanedLocks(closeNs),
    unheld: new WorstKeyGaps(history, { ttlMs: plan.ttlMs, retryMaxMs: longestSleepMs(strategy) }),
    series: new ViolationSeries(rows.keys, series, openNs),
    splitter: new WaitSplitter(rows, clients),
    overlaps: new JobOverlaps(rows.keys),
    overtaking: new Overtaking(rows.keys, shared.workers.length * plan.contenders, windowNs),
    // A fault may stall or cut off some clients on purpose, so only the time before it shows starvation.
    streaks: new LosingStreaks(
      measured.reports.flatMap(({ unserved }) => unserved),
      openNs,
      Math.min(closeNs, ...measured.faults.map(({ record }) => openNs + 1e6 * (record.startedMs ?? Infinity))),
    ),
  };
  const readers: readonly { rows(block: GrantRows): void }[] = [...recoveries, ...Object.values(analyses)];
  for (const block of rows.blocks()) for (const reader of readers) reader.rows(block);
  return { recoveries, ...analyses };
}

type Scanned = ReturnType<typeof scanRows>;

/** Returns how many requests there were, how they ended, and how long they waited. */
function requestFiguresOf(columns: Columns, reports: readonly WorkerReport[]) {
  const backlogs = reports.map(({ backlog }) => backlog);
  return {
    measured: sumCounters(columns.map((worker) => worker.measured)),
    requests: requestsIn(reports.flatMap(({ requests }) => requests).flatMap(({ slots }) => slots)),
    waiting: {
      waitingNs: liveTotal(columns, 'waitingNs'),
      unfinishedWaitNs: liveTotal(columns, 'unfinishedWaitNs'),
      carriedOver: liveTotal(columns, 'carriedOver'),
      carriedOverNs: liveTotal(columns, 'carriedOverNs'),
      longestCarriedOverNs: Math.max(...columns.map(({ live }) => live[liveIndex.longestCarriedOverNs])),
      unservedFromWarmup: liveTotal(columns, 'unservedFromWarmup'),
      unfinishedFromWarmup: liveTotal(columns, 'unfinishedFromWarmup'),
    },
    grantsInWindow: liveTotal(columns, 'grantsInWindow'),
    startedInWindow: liveTotal(columns, 'startedInWindow'),
    backlog: {
      pending: sum(backlogs, ({ pending }) => pending),
      peak: Math.max(0, ...backlogs.map(({ peak }) => peak)),
      dropped: sum(backlogs, ({ dropped }) => dropped),
    },
  } satisfies Partial<Round>;
}

function edgesMsOf({ spec: { plan, strategy }, shared }: MeasuredRound): readonly number[] {
  const [openNs, closeNs] = controlOf(shared).window;
  const windowMs = (closeNs - openNs) / 1e6;
  // The settings of a user's lock are compared with their thresholds by an interval, whatever the load is.
  return plan.isLongRound === true || (plan.replay ?? strategy.envValues) !== undefined
    ? blockEdgesMs(windowMs, slotMsOf(plan))
    : [0, windowMs];
}

function rateFiguresOf(finished: MeasuredRound, { jobs: { jobs } }: Scanned, { lost }: History) {
  const { spec, measured } = finished;
  // The jobs of other machines have the times of a central clock, and not those of the measurement.
  if (!subjectOf(spec.strategy).recordsHolders || lost.length > 0 || spec.plan.machines !== undefined) return {};
  const logs = measured.reports.flatMap(({ requests }) => requests);
  return {
    jobsInWindow: sum(jobs),
    ...(jobs.length > 1 && { blocks: timeBlocksOf(edgesMsOf(finished), jobs, logs, slotMsOf(spec.plan)) }),
  } satisfies Partial<Round>;
}

/** Returns the figures that come from the start and end times of the jobs. */
function jobFiguresOf(
  { plan, strategy }: RoundSpec,
  { handoffs, outlasting, longestJob, orphans, unheld, splitter }: Scanned,
  { lost }: History,
) {
  const { recordsHolders } = subjectOf(strategy);
  const { stopped, assumed, overrun } = outlasting;
  // On several machines, each job also asks a central clock for the time. That delay would distort the wait breakdown.
  const hasJobTimes = recordsHolders && plan.machines === undefined && lost.length === 0;
  const waitBreakdown = hasJobTimes ? splitter.result() : null;
  return {
    handoffs: handoffs.count,
    ...(handoffs.local > 0 && { localHandoffs: handoffs.local }),
    ...(recordsHolders && stopped > 0 && { cutShortJobs: stopped }),
    ...(recordsHolders && assumed > 0 && { assumedLeaseStops: assumed }),
    ...(recordsHolders && overrun > 0 && { overrunJobs: overrun }),
    ...(recordsHolders && plan.holdSpread !== undefined && { longestMeasuredJobMs: longestJob.ms }),
    orphans: orphans.result(),
    unheld: recordsHolders ? unheld.result() : null,
    ...(waitBreakdown && { waitBreakdown }),
  } satisfies Partial<Round>;
}

/** Returns the acquires and waits of each client. Clients of killed workers are left out, or the lock would look unfair. */
function clientFiguresOf(
  { spec: { plan }, measured }: MeasuredRound,
  columns: Columns,
  { orphans, overtaking, streaks }: Scanned,
) {
  const dead = new Set(orphans.dead.map(({ contender }) => Math.floor(contender / plan.contenders)));
  const alive = columns.filter((_, worker) => worker < plan.workers && !dead.has(worker));
  const overtaken = overtaking.result(measured.reports.flatMap(({ missedRequests }) => missedRequests));
  const aliveClients = alive.flatMap((worker) =>
    Array.from(worker.grantsOf, (_, client) => columns.indexOf(worker) * plan.contenders + client),
  );
  return {
    grantsOf: alive.flatMap(({ grantsOf }) => [...grantsOf]),
    overtakenClients: aliveClients.flatMap((client, at) => (overtaken.has(client) ? at : [])),
    streaksOf: aliveClients.map((client) => streaks.of(client)),
    waitUsOf: alive.flatMap(({ requestsOf, waitNsOf }) =>
      [...waitNsOf].map((ns, client) => (requestsOf[client] === 0 ? null : Math.round(ns / requestsOf[client] / 1000))),
    ),
  } satisfies Partial<Round>;
}

/** Returns the commands that the servers received, and the CPU time that the round used. */
function serverFiguresOf({ spec, shared, measured }: MeasuredRound, columns: Columns, grants: number) {
  const { reports, failover } = measured;
  const [openNs, closeNs] = controlOf(shared).window;
  const windowMs = (closeNs - openNs) / 1e6;
  // A failover test also sends its own probes over the lock's connections, so the lock's commands cannot be counted.
  const sent = (what: 'commands' | 'roundTrips'): number | null =>
    failover === undefined
      ? sumOfSent(
          reports.map((report) => report[what]),
          grants,
        )
      : null;
  const reconnects = sum(reports, (report) => report.reconnects ?? 0);
  return {
    commands: sent('commands'),
    roundTrips: sent('roundTrips'),
    ...measuredTrafficOf(reports, spec.plan.keys),
    resources: resourcesUsed({ ...measured, windowMs, grants: liveTotal(columns, 'grantsInWindow') }),
    serverLoad: {
      cpuRatio: busiestServerShare(measured, windowMs),
      peakConnections: measured.peakConnections ?? null,
      ...(reconnects > 0 && { reconnects: { count: reconnects, acquires: grants } }),
    },
  } satisfies Partial<Round>;
}

function soakFiguresOf({ spec, seconds = [], clientOptions }: MeasuredRound, columns: Columns): Pick<Round, 'soak'> {
  const { plan, phase, shape } = spec;
  // The costs of a lock that runs in another program are not those of the worker.
  if (!isSoak(plan, phase, plan.durationMs) || 'processRoundTripUs' in clientOptions) return {};
  const finalBytes = columns.map(({ live }) => live[liveIndex.keptBytes]);
  const soak = soakOf(seconds, finalBytes, shape.open);
  return soak === undefined ? {} : { soak };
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
function missingFolder(historyFolder: string, reports: readonly WorkerReport[]): readonly string[] {
  if (existsSync(historyFolder) || reports.some(({ kept }) => kept.length > 0)) return [];
  const folder = dirname(dirname(historyFolder));
  return [
    `the folder ${folder} was renamed, moved or deleted during the run. Repeat the run, and do not change the folder before it ends`,
  ];
}

function resourceOf({ plan }: RoundSpec, shared: SharedBuffers, reports: readonly WorkerReport[]): Round['memory'] {
  if (plan.resource !== 'memory') return null;
  return {
    kind: 'memory',
    believed: Array.from({ length: plan.keys }, (_, key) => sum(reports, (report) => report.expectedUpdates[key])),
    found: [...new Int32Array(shared.resource)],
  };
}

function unwrittenChunks(reports: readonly WorkerReport[]): ChunkSource[] {
  return reports.flatMap((report, worker) =>
    report.kept.map((from) => ({ name: `the part of the records that worker ${worker} kept in memory`, from })),
  );
}
