/**
 * Columns of the CSV report, with one row for each lock. All runs have the same columns, so that their files can be
 * joined.
 */
import { assessAlone, assessResult, lacksRecords } from '../../measure/metrics/status.js';
import { codesOf } from '../shared/assessment.js';
import { latencyNames, type FaultRecord, type Result, type RunResult, type Verdict } from '../../contract/index.js';
import { endedBeforeMetrics, metrics, valueOf } from '../../measure/metrics/metrics.js';
import { highestRate } from '../shared/evidence.js';
import type { Field, Page } from '../shared/page.js';
import { cleanGrants, libraryOf, throughputOf } from './run-facts.js';
import { exportedAssessment } from '../../measure/metrics/exported.js';
import { tripsToLock } from '../../measure/metrics/free-lock.js';
import { subjectOf } from '../../rules/subject.js';

type Columns = Readonly<Record<string, (run: RunResult, result: Result) => Field>>;

const planColumns: Columns = {
  schemaVersion: (_, result) => result.schemaVersion,
  startedAt: (_, result) => result.startedAt,
  seed: (_, result) => result.seed,
  partial: (_, result) => result.partial,
  strategy: (run) => run.strategy,
  options: (run) => pairs(run.options),
  client: libraryOf,
  topology: (run) => run.topology.kind,
  nodes: (run) => run.nodes,
  replicas: (run) => run.topology.replicas,
  ...same('persistence', 'isolate', 'holder', 'workers', 'contenders', 'keys', 'keyChoice'),
  load: (run) => run.load.shape,
  targetHz: (run) => run.load.targetHz,
  achievedHz: (run) => run.load.achievedHz,
  ...same('workload', 'ttlMs', 'holdMs', 'thinkMs', 'waitMs', 'durationMs'),
  rounds: (run) => Math.max(1, run.repeats.length),
};

const countColumns: Columns = {
  ...metricColumns('attempts'),
  tries: measured((run) => run.tries),
  ...metricColumns('grants'),
  refusedBusy: measured((run) => run.refused.busy),
  refusedTooLate: measured((run) => run.refused.tooLate),
  refusedUnreachable: measured((run) => run.refused.unreachable),
  cancelled: measured((run) => run.cancelled),
  ...metricColumns('unknown'),
  errors: (run) => pairs(run.errors),
  ...metricColumns('throughputHz'),
  throughputMinHz: (run) => throughputRange(run)?.[0] ?? null,
  throughputMaxHz: (run) => throughputRange(run)?.[1] ?? null,
  ...metricColumns('handoffHz', 'commandsPerGrant', 'roundTripsPerGrant', 'jain', 'starved'),
};

const latencyColumns = metricColumns(
  ...latencyNames.flatMap((name) =>
    ['Count', 'MeanUs', 'P50Us', 'P90Us', 'P99Us', 'P999Us', 'MaxUs'].map((value) => name + value),
  ),
);

const resourceColumns: Columns = {
  backlogPeak: measured((run) => run.backlog.peak),
  backlogDropped: measured((run) => run.backlog.dropped),
  limitedBy: (run) => run.resources.limitedBy,
  generatorCpuPerGrantUs: (run) => run.resources.generatorUsPerCycle,
  serverCpuPerGrantUs: (run) => run.resources.serverUsPerCycle,
  machineBusyRatio: (run) => run.resources.machineBusyRatio,
  runQueueWaitRatio: (run) => run.resources.runQueueWaitRatio,
  eventLoopDelayP99Us: (run) => run.resources.eventLoopDelayUsP99,
  pacerCpuRatio: (run) => run.resources.pacerCpuRatio,
};

const verdictColumns: Columns = {
  ...metricColumns('violations'),
  exclusionUpperBoundRatio: (run) => (cleanGrants(run) === 0 ? null : highestRate(cleanGrants(run))),
  checksFailed: (run) => checks(run, 'fail'),
  checksUndecided: (run) => checks(run, 'undecided'),
  checksPassed: (run) => checks(run, 'pass'),
  folder: (_, result) => result.folder,
};

const faultColumns: Columns = {
  ...same('resource', 'fencing'),
  addedLatencyMs: (run) => run.latencyMs.join(';'),
  trials: (run) => run.trials?.count ?? null,
  ...metricColumns('trialsViolated'),
  harm: (run) => run.harm?.words ?? null,
  harmCount: measured((run) => run.harm?.count ?? null),
  harmIsCostOnly: (run) => run.harm?.costOnly ?? null,
  orphans: (run) => run.orphans.count,
  orphansLongestMs: (run) => run.orphans.longestMs,
  faults: (run) => run.faults.map(faultField).join(';'),
  faultsWithoutEffect: (run) => run.faults.filter(({ effective }) => !effective).length,
  firstGrantAfterHealingMaxMs: (run) => largest(run.faults.map(({ firstGrantMs }) => firstGrantMs)),
  longestTimeWithoutGrantMaxMs: (run) => largest(run.faults.map(({ longestGap }) => longestGap?.ms ?? null)),
  rateRecoveredAfterMaxMs: (run) => largest(run.faults.map(({ recoveredMs }) => recoveredMs)),
  thresholds: (run) =>
    run.thresholds.map(({ text, ok, observed }) => `${text} ${ok ? 'met' : 'crossed'} ${observed ?? 'none'}`).join(';'),
  thresholdsCrossed: (run) => run.thresholds.filter(({ ok }) => !ok).length,
};

/** Other programs may rely on the positions of these columns. */
const columns: Columns = {
  ...planColumns,
  ...countColumns,
  ...latencyColumns,
  ...resourceColumns,
  ...verdictColumns,
  ...faultColumns,
};

/** Add new columns here, at the end. */
const appendedColumns: Columns = {
  ...metricColumns(
    ...['wait', 'acquire', 'release', 'extend', 'service', 'response', 'sendDelay'].map((name) => `${name}P95Us`),
  ),
  ...metricColumns('failedShare', 'outageUs', 'uncontendedThroughputHz'),
  ...metricColumns(
    ...['MeanUs', 'P50Us', 'P90Us', 'P95Us', 'P99Us', 'P999Us', 'MaxUs', 'Count'].map(
      (value) => `uncontendedWait${value}`,
    ),
  ),
  ...metricColumns('uncontendedFailedShare'),
  outcome: (run) => exportedAssessment(run).outcome,
  outcomeReason: (run) => exportedAssessment(run).reason,
  checkedAcquires: (run) => exportedAssessment(run).checkedAcquires,
  openShare: (run) => exportedAssessment(run).openShare,
  lowerBounds: (run) => exportedAssessment(run).lowerBounds.join(';'),
  neverRecovered: (run) => exportedAssessment(run).neverRecovered,
  uncontendedRoundTrips: tripsToLock,
  uncontendedOneClientP50Us: (run) => run.freeLockUs,
  uncontendedCommands: (run) => run.freeKey?.commandsPerGrant ?? null,
  uncontendedClientCpuUs: (run) => run.freeKey?.clientCpuUs ?? null,
  uncontendedBusiestServerCpuUs: (run) => run.freeKey?.busiestServerCpuUs ?? null,
  waitQueuedUs: (run) => run.waitBreakdown?.queuedUs ?? null,
  waitOvertakenUs: (run) => run.waitBreakdown?.overtakenUs ?? null,
  waitNoJobUs: (run) => run.waitBreakdown?.noJobUs ?? null,
  waitNotSentUs: (run) => run.waitBreakdown?.notSentUs ?? null,
  busiestServerCpuRatio: (run) => run.serverLoad?.cpuRatio ?? null,
  peakConnections: (run) => run.serverLoad?.peakConnections ?? null,
};

/** The status that the lock would have if it had been measured alone, and the codes of its warnings. */
const statusColumns: Columns = {
  status: (run, result) => assessAlone(run, lacksRecords(result)).status,
  warnings: (run, result) =>
    codesOf(
      assessResult({ ...result, runs: [run] }).warnings.filter(({ lock }) => lock === null || lock === run.strategy),
    ).join(';'),
};

/** These columns are empty for the calls of an app, because its own code takes the locks. */
const onlyForLocks =
  /^(client|holder|workload|(ttl|hold|wait)Ms|tries|checkedAcquires|refused[A-Z].*|backlog.*|resource|fencing|orphans.*)$/;

export function csvTableOf(result: Result): Page['csvTable'] {
  // Appends the metrics that have no fixed position in `columns`.
  const all = { ...columns, ...appendedColumns, ...metricColumns(), ...statusColumns };
  return {
    columns: Object.keys(all),
    rows: result.runs.map((run) =>
      Object.entries(all).map(([name, of]) =>
        !subjectOf(run).recordsHolders && onlyForLocks.test(name) ? null : of(run, result),
      ),
    ),
  };
}

/** Returns a CSV column for each of the named metrics, or for all metrics if no name is given. */
function metricColumns(...wanted: readonly string[]): Columns {
  const all: Columns = Object.fromEntries(
    metrics.flatMap(({ name, field = name, ...metric }) =>
      field === null ? [] : [[field, (run) => valueOf(metric, run)]],
    ),
  );
  return wanted.length === 0 ? all : Object.fromEntries(wanted.map((name) => [name, all[name]]));
}

type PlainField = { [K in keyof RunResult]-?: RunResult[K] extends Field ? K : never }[keyof RunResult];

function same(...names: readonly PlainField[]): Columns {
  return Object.fromEntries(names.map((name) => [name, (run: RunResult) => run[name]]));
}

/** Leaves a column empty if the run ended before its value was measured. */
function measured(of: (run: RunResult) => Field): (run: RunResult) => Field {
  return (run) => (endedBeforeMetrics(run) ? null : of(run));
}

/** Returns the lowest and the highest throughput of all rounds. Null if the throughput was not measured. */
function throughputRange(run: RunResult): readonly [number, number] | null {
  const typicalHz = throughputOf(run);
  if (typicalHz === null) return null;
  const ratesHz = run.repeats.length === 0 ? [typicalHz] : run.repeats.map(({ throughputHz }) => throughputHz);
  return [Math.min(...ratesHz), Math.max(...ratesHz)];
}

function checks({ verdicts }: RunResult, kind: Verdict['verdict']): string {
  return verdicts.flatMap(({ check, verdict }) => (verdict === kind ? [check] : [])).join(';');
}

/**
 * Returns the name, the servers and the time of a fault, such as `cut master 2+master 4 2002..4001`. Times are in ms
 * since the start of the measurement.
 */
function faultField({ name, servers, startedMs, healedMs }: FaultRecord): string {
  const span = startedMs === null ? 'never' : `${startedMs.toFixed(0)}..${healedMs?.toFixed(0) ?? ''}`;
  return [name, servers.join('+'), span].filter((part) => part !== '').join(' ');
}

/** Returns the largest value, or null if any value is unknown, because the unknown value could be larger. */
function largest(values: readonly (number | null)[]): number | null {
  const known = values.flatMap((value) => value ?? []);
  return known.length === 0 || known.length < values.length ? null : Math.max(...known);
}

function pairs(record: Readonly<Record<string, unknown>>): string {
  return Object.entries(record)
    .map(([key, value]) => `${key}=${String(value)}`)
    .join(';');
}
