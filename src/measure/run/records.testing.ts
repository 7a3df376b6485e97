/**
 * Turns written requests into records, and records into a result, with the code of a real run. It needs no server,
 * thread or clock. All times are in ms since the start of the measurement.
 */
import childProcess from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished, vi } from 'vitest';
import { Lease } from '../../../strategies/shared/lease.js';
import type { AcquireOutcome, LoadShape, Plan, Result, Workload } from '../../contract/index.js';
import { loadPlugin } from '../../user-code/plugins.js';
import { mergeErrorTables, noErrors } from '../record/error-kinds.js';
import { slotMsOf } from '../record/request-log.js';
import { withRequests } from '../record/request-series.js';
import { chunkFile } from '../record/run-folder.js';
import { allocateShared, controlOf, controlIndex } from '../record/shared.js';
import { ContenderLog } from '../worker/contender-log.js';
import { atMs } from '../worker/contender.testing.js';
import type { WorkerReport } from '../worker/protocol.js';
import { openWorkerContext, type WorkerContext } from '../worker/worker-context.js';
import { collect, type ServersAfterRun } from './collect.js';
import { conclude, evaluateRound, type Ending } from './conclude.js';
import type { Measured, MeasuredRound } from './measure.js';
import type { BenchmarkContext, RoundSpec } from './round-spec.js';
import { noServers } from './servers-in-use.js';
import { UncontendedResults, summariseRound } from './round-summary.js';
import { type EvaluatedRound, noRounds, withRound } from './lock-rounds.js';
import { wholeRoundOf } from '../../rules/round-plan.js';

/** One request of a client. */
export interface WrittenRequest {
  readonly worker: number;
  readonly at: number;
  readonly wait: number;
  readonly hold?: number;
  readonly release?: number;
  readonly key?: number;
  /** Default: the client gets the lock */
  readonly refusal?: 'busy' | 'too-late' | 'unreachable' | 'cancelled' | 'no reply';
  /** The acquire throws this error. Default: none */
  readonly error?: unknown;
  /** The servers replied to the request that threw. Default: false */
  readonly wasAnswered?: boolean;
  /** The lease has expired when the acquire returns. Default: false */
  readonly isLateGrant?: boolean;
  /** The previous holder passed the lock on without a server. Default: false */
  readonly isLocalHandoff?: boolean;
  /** The client's number among all clients. Default: `worker` */
  readonly contender?: number;
  /** The worker is killed at the end of `hold`, before it releases the lock. Default: false */
  readonly isKilled?: boolean;
}

export interface WrittenRound {
  readonly ms: number;
  readonly requests: readonly WrittenRequest[];
  /** Index of the lock in the plan. Default: 0 */
  readonly lock?: number;
  /** Default: `chosen` */
  readonly measurement?: RoundSpec['phase'];
  readonly reports?: readonly Partial<WorkerReport>[];
  readonly measured?: Partial<Measured>;
  readonly course?: MeasuredRound['course'];
}

const openMs = 1000;
type Step = readonly [ms: number, action: () => unknown];

function stepsOf(request: WrittenRequest, context: WorkerContext): Step[] {
  const { worker, wait, hold = 0, release = 0, key = 0, refusal, contender = worker, isLocalHandoff = false } = request;
  const log = new ContenderLog(
    { ...context, wasAnsweredSince: () => request.wasAnswered === true },
    contender,
    false,
    true,
  );
  const startMs = openMs + request.at;
  const enterMs = startMs + wait;
  const begin: Step = [startMs, () => log.begins(key, startMs * 1e6)];
  const answer = (outcome: AcquireOutcome): Step => [enterMs, () => log.answered(outcome)];
  if (request.error !== undefined) return [begin, [enterMs, () => log.threw(request.error)]];
  if (refusal === 'cancelled') return [begin, answer({ kind: refusal, tries: 1 })];
  if (refusal === 'no reply') return [begin, [enterMs, () => log.abandon()]];
  if (refusal !== undefined) return [begin, answer({ kind: 'refused', why: refusal, tries: 4 })];
  const leaseMs = request.isLateGrant === true ? 0 : context.plan.ttlMs;
  const grant = new Lease(String(key), 'token', enterMs + leaseMs, startMs);
  const enter = answer({ kind: 'granted', grant, tries: 1, roundMs: wait, decidedMs: enterMs, isLocalHandoff });
  if (request.isKilled === true) return [begin, enter, [enterMs + hold, () => log.abandon()]];
  return [
    begin,
    enter,
    [enterMs + hold, () => log.leaves(grant, grant.validUntilMs)],
    [enterMs + hold + release, () => log.releaseEnded(context.tally.released({ kind: 'released' }, log.measured))],
  ];
}

async function reportOf(
  { tally, waits, writer, expectedUpdates }: WorkerContext,
  more: Partial<WorkerReport> = {},
): Promise<WorkerReport> {
  tally.finish();
  return {
    ...(await writer.close()),
    requests: tally.requests.list(),
    ...(tally.keys && { keys: tally.keys.groups }),
    missedRequests: [...tally.missedRequests.values()],
    unserved: tally.unserved.list(),
    failures: tally.failures.list(),
    waits: waits.list(),
    errors: tally.errors,
    expectedUpdates,
    backlog: { pending: 0, peak: 0, dropped: 0 },
    commands: null,
    roundTrips: null,
    nodeFailures: [],
    errorTable: tally.errorLog.table(more.nodeFailures),
    logLines: noErrors,
    remarks: [],
    lostToOthers: tally.lostToOthers,
    eventLoopUtilisation: 0,
    eventLoopDelayUsP99: null,
    eventLoopDelayMsMax: 0,
    standstillMs: 0,
    cpuNs: null,
    queuedNs: null,
    pacerCpuNs: null,
    unsettled: 0,
    stillWaiting: 0,
    ...more,
  };
}

function seriesOf({ ms, requests }: WrittenRound, slotMs: number): MeasuredRound['series'] {
  const slots = requests.filter(({ refusal }) => !refusal).map(({ at, wait }) => Math.floor((at + wait) / slotMs));
  return Array.from({ length: ms / slotMs }, (_, at) => ({
    tMs: (at + 1) * slotMs,
    grants: slots.filter((slot) => slot === at).length,
    planned: null,
    ended: null,
    failed: null,
    errors: null,
    limitedBy: null,
    p50Us: null,
    p90Us: null,
    p99Us: null,
    violations: 0,
    violationMs: null,
  }));
}

async function record(context: BenchmarkContext, written: WrittenRound, round: number): Promise<MeasuredRound> {
  const { plan } = context;
  const strategy = plan.strategies[written.lock ?? 0];
  const historyFolder = mkdtempSync(join(tmpdir(), 'lockbench-records-'));
  onTestFinished(() => rmSync(historyFolder, { recursive: true }));
  const shared = allocateShared(plan);
  controlOf(shared).window.set([openMs * 1e6, (openMs + written.ms) * 1e6, 0]);
  controlOf(shared).words[controlIndex.grantsLeft] = plan.operations ?? 0;
  const tasks = shared.workers.map((_, index) => ({
    plan,
    strategy,
    shared,
    index,
    historyFile: chunkFile(historyFolder, index),
  }));
  const workers = await Promise.all(
    tasks.map((task) => openWorkerContext(task as never, { session: {} } as never, () => Infinity)),
  );
  const steps = written.requests.flatMap((request) => stepsOf(request, workers[request.worker]));
  for (const [ms, action] of steps.sort(([one], [other]) => one - other)) atMs(ms, action);
  const reports = await Promise.all(workers.map((worker, at) => reportOf(worker, written.reports?.[at])));
  const usage = { servers: [], machine: null };
  const { measurement = 'chosen', course } = written;
  const spec: Partial<RoundSpec> = {
    ...context,
    plan: wholeRoundOf(context.plan),
    workerSet: Math.floor(
      (round - 1) / (context.plan.measurements.find(({ name }) => name === measurement)?.windows ?? 1),
    ),
    strategy,
    phase: measurement,
    round,
    historyFolder,
    servers: noServers,
  };
  const logs = reports.flatMap(({ requests }) => requests);
  return {
    spec: spec as RoundSpec,
    shared,
    incidents: [],
    errorTable: mergeErrorTables(reports.map(({ errorTable }) => errorTable)),
    clientOptions: {},
    series: withRequests(seriesOf(written, slotMsOf(plan)), logs, slotMsOf(plan)),
    ...(course && { course }),
    measured: {
      begin: usage,
      end: usage,
      serverCpuMs: [],
      busiestServerMs: null,
      reports,
      lost: [],
      standstillMs: 0,
      leaderless: [],
      starved: [],
      disturbances: [],
      faults: [],
      reachedLimit: false,
      ...written.measured,
    },
  };
}

/** Returns one round as its workers leave it, before their records are collected. */
export async function measuredRoundOf(plan: Plan, written: WrittenRound): Promise<MeasuredRound> {
  const shape = await loadPlugin<LoadShape>('load shape', plan.load);
  return record({ plan, shape, signal: new AbortController().signal } as BenchmarkContext, written, 1);
}

/** Runs `action` as on a machine without git. Asking git for the commit takes longer than the rest of a result. */
async function withoutGit<T>(action: () => T | Promise<T>): Promise<T> {
  const programs = vi.spyOn(childProcess, 'execFileSync').mockThrow(new Error('git is not installed'));
  syncBuiltinESMExports();
  try {
    return await action();
  } finally {
    programs.mockRestore();
    syncBuiltinESMExports();
  }
}

export interface Circumstances {
  readonly servers?: Partial<ServersAfterRun>;
  readonly ending?: Partial<Ending>;
  readonly signal?: AbortSignal;
  /** Receives the files of the run. */
  readonly files?: Map<string, unknown>;
}

export async function resultOfRecords(
  plan: Plan,
  rounds: readonly WrittenRound[],
  { servers, ending, files, signal = new AbortController().signal }: Circumstances = {},
): Promise<Result> {
  const store = {
    where: 'results/run',
    isAsRequested: true,
    writeJson: (name: string, value: unknown) => files?.set(name, value),
  };
  const workload = await loadPlugin<Workload>('workload', plan.workload);
  const shape = await loadPlugin<LoadShape>('load shape', plan.load);
  const context = { plan, store, signal, workload, shape, faults: [], machines: null } as unknown as BenchmarkContext;
  const left = { keysLeft: [], hasWaiters: false, unreachable: [], disturbances: [], doubts: [], ...servers };
  const free = new Map<string, UncontendedResults>();
  const evaluated: EvaluatedRound[] = [];
  for (const [at, written] of rounds.entries()) {
    const round = await record(context, written, at + 1);
    const { label } = round.spec.strategy;
    if (written.measurement === 'free') {
      const results = free.get(label) ?? new UncontendedResults();
      results.add(0, summariseRound(round), []);
      free.set(label, results);
    } else evaluated.push(await evaluateRound(context, round.spec.strategy, collect(round, left)));
  }
  const all = {
    evaluated: new Map(
      plan.strategies.map(({ label }) => [
        label,
        evaluated.filter(({ round }) => round.strategy === label).reduce(withRound, noRounds),
      ]),
    ),
    free,
    warmups: new Map(),
    serversOf: new Map(),
    lockTests: new Map(),
    appTests: new Map(),
    clients: {},
  };
  const usual = {
    startedAt: new Date(0),
    warnings: [],
    failure: null,
    endedEarly: null,
    control: false,
    interruptedExitCode: 130,
  };
  return withoutGit(() => conclude(context, all, { ...usual, ...ending }));
}
