import { isAbsolute, relative } from 'node:path';
import {
  type Counters,
  type ErrorTable,
  type FreeKey,
  type Harm,
  type Plan,
  type RepeatResult,
  type Requests,
  type Resources,
  type RunResult,
  type StrategyPlan,
} from '../../contract/index.js';
import { standstillEvidence } from '../../verify/checks/assumptions.js';
import { combineVerdicts, violationsOf } from '../../verify/checks/shared/run-checks.js';
import type { AppSteps } from './app-steps.js';
import { hasNoRate } from '../metrics/run-validity.js';
import { isUnanswered, counterNames, mergeNodeFailures, sentPerGrant } from '../record/counters.js';
import { topologyWithoutFaults } from './servers-in-use.js';
import { mergeErrors, type UncontendedResults } from './round-summary.js';
import { accountOf } from './outages/account.js';
import type { Durability } from './durability.js';
import { mergeHistograms, windowMs, type Round } from '../record/round.js';
import { formatMs } from '../../base/units.js';
import { median } from '../../base/statistics.js';
import { summariseLatency } from '../record/hdr.js';
import { combineRounds } from '../metrics/metrics.js';
import { failureTimerOf } from '../../backends/registry.js';
import { zonesOf } from '../../rules/zones.js';
import { rolesOf, sentinelRolesOf } from '../../servers/roles.js';
import { worstFailover } from './failover/recovery-verdict.js';
import { errorTableOf } from './error-table.js';
import { hottestKeysOf } from './hottest-keys.js';
import { incompleteWaits, waitsOf } from './waits.js';
import { trafficOfRun } from './seen-traffic.js';
import { combineBreakdowns } from './wait-breakdown.js';
import { fairnessOf, localHandoffsOf } from './fairness.js';
import { allRoundsOf, type EvaluatedRound, type LockRounds } from './lock-rounds.js';
import { leaseFieldsOf } from '../../rules/own-lease.js';
import { roundPlanOf } from '../../rules/round-plan.js';
import { sum } from '../../base/sum.js';
import { worstSoak } from './soak.js';

/** Combines all rounds of one lock into its result. The caller evaluates the thresholds afterwards. */
export function summarise(
  plan: Plan,
  strategy: StrategyPlan,
  { free, ...checked }: LockRounds & { readonly free: UncontendedResults | null },
  detectionPower: RunResult['detectionPower'],
  { persistence, durability }: Durability,
  harm: Harm | null,
  apps?: AppSteps,
): RunResult {
  const { freeKey, freeLockUs } = uncontendedOf(free, plan.external[strategy.backend] === undefined);
  const freeIncidents = [...new Set(free?.incidents), ...standstillNote(freeKey)];
  const { timed: rounds, lateRelease: late, abandoned = [], untimed = [] } = checked;
  const evaluated = allRoundsOf(checked).filter(({ round }) => isEvaluated(round));
  const histograms = mergeHistograms(rounds.map(({ histograms: one }) => one));
  const counters = Object.fromEntries(
    counterNames.map((name) => [name, sum(rounds, ({ round }) => round.measured[name])]),
  ) as Round['measured'];
  const repeats = rounds.map(repeatResult);
  const durationMs = sum(rounds, ({ round }) => windowMs(round));
  const shown =
    rounds.find((_, at) => repeats[at].violations > 0) ??
    rounds.find(({ round }) => round.course?.outages.some(({ silentServers }) => silentServers.length > 0)) ??
    rounds[0];
  const timed = rounds.map(({ round }) => round);
  const { isWatched, counted, combined } = withCounts(timed, untimed);
  const requests = withFailures(totalRequests(rounds), totalRequests(untimed));
  const account = { ...accountOf(timed), ...trafficOfRun(counted) };
  const waits = waitsOf(plan, timed, histograms);
  const allKeys = { ...account, requests, histograms, incompleteWaits: incompleteWaits(timed, waits.waitCheck) };
  const faults = rounds.flatMap(({ round }) => round.history.faults);
  // If the lock threw errors, a count of 0 is unreliable, because errors hide why attempts failed. Report null instead.
  const known = (count: number): number | null => (count === 0 && counters.errors > 0 ? null : count);
  return {
    strategy: strategy.label,
    design: strategy.name,
    ...sourceOf(strategy),
    options: strategy.options,
    backend: strategy.backend,
    client: strategy.client,
    clientOptions: rounds[0]?.round.clientOptions ?? {},
    topology: strategy.topology,
    retry: strategy.retry,
    nodes: strategy.topology.kind === 'none' ? 0 : strategy.topology.nodes + strategy.topology.replicas,
    persistence,
    durability,
    isolate: plan.isolate,
    holder: plan.holder,
    workers: plan.workers,
    contenders: plan.workers * plan.contenders,
    keys: plan.keys,
    keyChoice: plan.keyChoice,
    load: loadOf(plan, startedHz(rounds, durationMs)),
    ...(plan.replay && { replay: plan.replay }),
    workload: plan.workload,
    resource: plan.resource,
    fencing: strategy.fencing,
    latencyMs: plan.latencyMs,
    ...placementOf(plan, strategy, shown?.round),
    ...leaseFieldsOf(strategy, plan.ttlMs),
    holdMs: plan.holdMs,
    ...(plan.holdSpread !== undefined && { holdSpread: plan.holdSpread }),
    thinkMs: plan.thinkMs,
    waitMs: plan.waitMs,
    operations: plan.operations,
    durationMs,
    isWatched,
    ...combined,
    requests,
    ...(hasNoRate({ grants: combined.grants, repeats, faults }) ? { throughputHz: null, handoffHz: null } : {}),
    unknown: known(counters.unknown),
    tries: counters.tries,
    grantsInWindow: sum(rounds, ({ round }) => round.grantsInWindow),
    refused: { busy: known(counters.busy), tooLate: known(counters.tooLate), unreachable: known(counters.unreachable) },
    cancelled: counters.cancelled,
    errors: errorsOf(strategy, [...rounds, ...untimed], free),
    nodeFailures: mergeNodeFailures([
      ...[...rounds, ...untimed].map(({ round }) => round.nodeFailures),
      // Also include the servers' error replies from the uncontended and the late-release phase.
      [...(free?.rounds ?? []), ...late.map(({ round }) => round)].flatMap(({ nodeFailures }) =>
        nodeFailures.filter((one) => !isUnanswered(one)),
      ),
    ]),
    errorTable: errorTableOf(errorTablesOf(checked, free), strategy.topology),
    claims: strategy.claims,
    unreachable: [...new Set(rounds.flatMap(({ round }) => round.history.unreachable))],
    fairness: fairnessOf(plan, timed),
    ...localHandoffsOf(timed),
    ...worstSoak(timed),
    ...account,
    ...waits,
    ...hottestKeysOf(
      plan,
      rounds.flatMap(({ keyLogs }) => keyLogs),
      allKeys,
    ),
    ...contentionOf(timed),
    backlog: {
      peak: Math.max(0, ...rounds.map(({ round }) => round.backlog.peak)),
      dropped: sum(rounds, ({ round }) => round.backlog.dropped),
    },
    resources: combineResources(rounds.map(({ round }) => round.resources)),
    verdicts: combineVerdicts(evaluated.map(({ verdicts }) => verdicts)),
    detectionPower,
    wasContended: wasContended(timed),
    faults,
    ...worstFailover(timed),
    trials: plan.trials
      ? { count: rounds.length, violated: repeats.filter(({ violations }) => violations > 0).length }
      : null,
    harm:
      harm === null
        ? null
        : harmOf(
            harm,
            sum([...rounds, ...abandoned], (one) => one.harm),
          ),
    refusedOperations: sum(rounds, (one) => one.refusedOperations),
    orphans: {
      count: sum(rounds, ({ round }) => round.orphans.count),
      longestMs: Math.max(0, ...rounds.map(({ round }) => round.orphans.longestMs)),
    },
    unheld: mostUnheld(rounds),
    incidents: [
      ...freeIncidents,
      ...(abandoned.length > 0 ? ['the violations include those of a round that was abandoned on a busy CPU'] : []),
      ...untimed.flatMap(({ round }) => round.incidents),
      ...rounds.flatMap(({ round }) =>
        round.incidents.map((text) => (rounds.length > 1 ? `round ${round.round}: ${text}` : text)),
      ),
    ],
    series: shown?.round.series ?? [],
    ...(shown?.round.course === undefined ? {} : { course: shown.round.course }),
    ...(faults.length === 0 ? joinedSeries(rounds.map(({ round }) => round.series)) : {}),
    seriesRound: shown?.round.round ?? 1,
    repeats,
    ...(timed.some(({ sharing }) => sharing === 'together') && { isConcurrent: true }),
    freeKey,
    freeLockUs,
    lateHolders: late.length === 0 ? null : lateHoldersOf(late, roundPlanOf(plan, 'late', strategy).ttlMs),
    ...(apps && rounds.length > 0 && { calls: apps.figuresOf(strategy, rounds, shown, durationMs) }),
    thresholds: [],
  };
}

/** Combines the timed rounds. If they were not watched, the commands come from the round that counted them. */
function withCounts(timed: readonly Round[], untimed: readonly EvaluatedRound[]) {
  const isWatched = timed.every(({ watching }) => watching !== 'off');
  const counted = isWatched ? timed : untimed.flatMap(({ round }) => (round.watching === 'counting' ? round : []));
  const { commandsPerGrant, roundTripsPerGrant } = combineRounds(counted);
  return { isWatched, counted, combined: { ...combineRounds(timed), commandsPerGrant, roundTripsPerGrant } };
}

function loadOf({ load, rateHz, rampToHz, replay }: Plan, achievedHz: number | null): RunResult['load'] {
  return {
    shape: load,
    targetHz: rateHz,
    achievedHz: rateHz === null ? null : achievedHz,
    ...(rampToHz === undefined ? {} : { rampToHz }),
    ...(replay && { keyNames: replay.keyNames }),
  };
}

function sourceOf({
  file,
  revision,
  env = [],
  envValues,
  dotenv,
}: StrategyPlan): Pick<RunResult, 'file' | 'env' | 'envValues' | 'dotenv'> {
  if (file === null) return {};
  const variables = { env, ...(envValues && { envValues }), ...(dotenv && { dotenv: typedPath(dotenv) }) };
  return { file: typedPath(revision?.file ?? file), ...variables };
}

function errorsOf(
  { env }: StrategyPlan,
  rounds: readonly EvaluatedRound[],
  free: UncontendedResults | null,
): RunResult['errors'] {
  // An adapter's errors on uncontended keys are the clearest ones, because none of them can mean a busy key.
  const uncontended = env === undefined ? [] : (free?.rounds ?? []);
  return mergeErrors([...rounds.map(({ round }) => round), ...uncontended]);
}

/** Returns the errors of all phases. From the late-release phase, only the servers' error replies count, because a correct lock may throw there. */
function errorTablesOf(
  { timed, lateRelease, untimed = [] }: LockRounds,
  free: UncontendedResults | null,
): readonly ErrorTable[] {
  const tableOf = ({ round }: EvaluatedRound): ErrorTable => round.errorTable;
  const replies = lateRelease.flatMap((one) => tableOf(one).kinds.filter(({ source }) => source === 'reply'));
  return [...[...timed, ...untimed].map(tableOf), { kinds: replies, otherCount: 0 }, ...(free?.errorTables ?? [])];
}

function wasContended(rounds: readonly Round[]): boolean | null {
  for (const { history, waitBreakdown: wait, nodeFailures } of rounds) {
    const { busy, tries, attempts } = history.counters;
    // A failed server causes retries too.
    if (busy > 0 || (tries > attempts && nodeFailures.length === 0)) return true;
    if (wait !== undefined && wait.queuedUs + wait.overtakenUs > 0) return true;
  }
  return rounds.length > 0 && rounds.every(({ waitBreakdown }) => waitBreakdown !== undefined) ? false : null;
}

function contentionOf(rounds: readonly Round[]): Pick<RunResult, 'waitBreakdown' | 'serverLoad'> {
  const waitBreakdown = combineBreakdowns(rounds.map((round) => round.waitBreakdown));
  const loads = rounds.map((round) => round.serverLoad);
  const ratios = loads.flatMap(({ cpuRatio }) => cpuRatio ?? []);
  const peaks = loads.flatMap(({ peakConnections }) => peakConnections ?? []);
  const count = sum(loads, ({ reconnects }) => reconnects?.count ?? 0);
  const acquires = sum(rounds, ({ history }) => history.counters.grants);
  const serverLoad = {
    cpuRatio: ratios.length === 0 ? null : median(ratios),
    peakConnections: peaks.length === 0 ? null : Math.max(...peaks),
    ...(count > 0 && { reconnects: { count, acquires } }),
  };
  return { ...(waitBreakdown && { waitBreakdown }), ...(loads.length > 0 && { serverLoad }) };
}

/** Returns the zones that the servers are in, and the timeout after which the servers start a failover. */
function placementOf(plan: Plan, strategy: StrategyPlan, round?: Round): Pick<RunResult, 'zones' | 'timerMs'> {
  const { zonesMs, external } = plan;
  const { topology, backend, raisedMs = {} } = strategy;
  // Plain replicas without Sentinel never fail over by themselves, so they have no failover timer. The exception is the
  // fault `failover`, in which lockbench promotes a replica as a cloud provider would.
  const usesTimer = topology.kind !== 'replicated' || plan.faults.some(({ name }) => name === 'failover');
  const timer = usesTimer && external[backend] === undefined ? failureTimerOf(strategy) : null;
  const { timerMs } = plan.faults.length === 0 ? topologyWithoutFaults(strategy) : topology;
  const known = timer && { timerMs: timerMs ?? timer.defaultMs };
  if (zonesMs === undefined) return { ...known };
  const roles = [...rolesOf(topology), ...sentinelRolesOf(topology)];
  const zones = zonesOf(topology, zonesMs.length);
  const servers = zonesMs.map((_, zone) => roles.flatMap(({ name }, at) => (zones[at] === zone ? name : [])));
  const afterFault = round?.afterFault;
  return { ...known, zones: { roundTripsMs: zonesMs, servers, raisedMs, ...(afterFault && { afterFault }) } };
}

const typedPath = (file: string): string => (isAbsolute(file) ? relative('', file).replace(/^(?!\.\.\/)/, './') : file);

function totalRequests(rounds: readonly EvaluatedRound[]): Requests {
  const all = rounds.map(({ round: { requests, measured } }): Requests => {
    if (requests.asked === measured.attempts) return requests;
    // A worker died before it sent its report, so use its counters from shared memory instead.
    const { attempts, grants, busy, tooLate, unreachable, unknown, errors } = measured;
    const failed = tooLate + unreachable + unknown + errors;
    return { asked: attempts, succeeded: grants, gaveUp: busy, failed, open: attempts - grants - busy - failed };
  });
  const total = (what: keyof Requests): number => all.reduce((count, one) => count + (one[what] ?? 0), 0);
  return {
    asked: total('asked'),
    succeeded: total('succeeded'),
    gaveUp: total('gaveUp'),
    failed: total('failed'),
    open: total('open'),
    ...(total('overdue') > 0 && { overdue: total('overdue') }),
  };
}

/** Adds the failed requests of rounds that are not timed, so that measuring again hides no failure. */
function withFailures(timed: Requests, { gaveUp, failed }: Requests): Requests {
  return {
    ...timed,
    asked: timed.asked + gaveUp + failed,
    gaveUp: timed.gaveUp + gaveUp,
    failed: timed.failed + failed,
  };
}

/**
 * Returns whether a round counts for the verdict. The late-release phase uses a very short TTL, which some locks and
 * servers reject. If such a round produced only errors, it does not count.
 */
export function isEvaluated({
  measurement,
  history: { counters },
  nodeFailures,
}: Pick<Round, 'measurement' | 'nodeFailures'> & {
  readonly history: { readonly counters: Pick<Counters, 'grants' | 'errors'> };
}): boolean {
  return measurement !== 'late' || counters.grants > 0 || (counters.errors === 0 && nodeFailures.every(isUnanswered));
}

/** If every round has fewer data points than this, the rounds are joined into one chart. */
const mostJoinedPoints = 720;

function joinedSeries(all: readonly Round['series'][]): Pick<RunResult, 'joinedSeries'> {
  if (all.length < 2 || all.flat().length > mostJoinedPoints) return {};
  let endMs = 0;
  return {
    joinedSeries: all.flatMap((series) => {
      const startMs = endMs;
      endMs += series.at(-1)?.tMs ?? 0;
      return series.map(({ tMs, violationMs, ...point }) => ({
        ...point,
        tMs: startMs + tMs,
        violationMs: violationMs === null ? null : startMs + violationMs,
      }));
    }),
  };
}

function lateHoldersOf(rounds: readonly EvaluatedRound[], ttlMs: number): RunResult['lateHolders'] {
  const grants = sum(rounds, ({ round }) => round.history.counters.grants);
  const refusal = rounds.flatMap(({ round }) => round.nodeFailures).find(({ message }) => message !== undefined);
  const thrown = rounds.flatMap(({ round }) => round.errorTable.kinds).find(({ source }) => source === 'thrown');
  let error = rounds.flatMap(({ round }) => round.incidents).at(-1);
  if (thrown !== undefined) error = `the lock threw ${thrown.message}`;
  if (refusal !== undefined) error = `the server replied ${refusal.message}`;
  const violations = sum(
    rounds.filter(({ round }) => isEvaluated(round)),
    violationsOf,
  );
  const counts = { grants, ttlMs, violations };
  return grants > 0 || error === undefined ? counts : { ...counts, error };
}

/** Returns a warning if the lockbench process was paused, but too briefly to make the run invalid. */
function standstillNote(freeKey: FreeKey | null): string[] {
  const { standstillMs = 0 } = freeKey ?? {};
  if (standstillMs === 0 || standstillEvidence(standstillMs) !== null) return [];
  return [
    `lockbench was suspended for ${formatMs(standstillMs)} in the uncontended phase, so that throughput is too low`,
  ];
}

function uncontendedOf(free: UncontendedResults | null, isLocal: boolean): Pick<RunResult, 'freeKey' | 'freeLockUs'> {
  if (free === null || free.windows.length === 0) return { freeKey: null, freeLockUs: null };
  return { freeKey: { ...summariseFreeKeys(free), isLocal }, freeLockUs: free.freeLockUs };
}

function summariseFreeKeys({
  windows,
  histograms,
  standstillMs,
  costs,
  failedShare,
  rounds,
  isUnwatched,
}: UncontendedResults): Omit<FreeKey, 'isLocal'> {
  const costOf = (name: keyof (typeof costs)[number]): number | null => {
    const known = costs.flatMap((one) => one[name] ?? []);
    return known.length === 0 ? null : median(known);
  };
  const grants = sum(windows, ({ result }) => result.grants);
  const ratesHz = windows.map(({ result }) => (result.locks * 1000) / result.windowMs);
  const throughputHz = median(ratesHz);
  const counted = isUnwatched
    ? rounds.filter(({ commands }) => commands !== null)
    : windows.map(({ result }) => result);
  const perGrant = (what: 'commands' | 'roundTrips'): number | null =>
    sentPerGrant(
      counted.map((one) => one[what]),
      sum(counted, (one) => one.grants),
    );
  return {
    throughputHz: throughputHz === 0 && grants > 0 ? null : throughputHz,
    acquireUs: summariseLatency(histograms.service),
    releaseUs: summariseLatency(histograms.release),
    grants,
    failed: sum(rounds, ({ errors, refused }) => Object.values(errors).reduce((count, one) => count + one, refused)),
    failedShare,
    isWatched: !isUnwatched,
    commandsPerGrant: perGrant('commands'),
    roundTripsPerGrant: perGrant('roundTrips'),
    acquireWaits: costOf('acquireWaits'),
    releaseWaits: costOf('releaseWaits'),
    acquireRoundTrips: costOf('acquireRoundTrips'),
    clientCpuUs: costOf('clientCpuUs'),
    busiestServerCpuUs: costOf('busiestServerCpuUs'),
    windows: windows.map(({ generation, result }, at) => ({
      generation,
      throughputHz: ratesHz[at],
      acquireP50Us: result.acquireP50Us,
    })),
    ...(standstillMs === 0 ? {} : { standstillMs }),
  };
}

function mostUnheld(rounds: readonly EvaluatedRound[]): RunResult['unheld'] {
  return rounds.map(({ round }) => round.unheld).reduce((a, b) => ((b?.ms ?? 0) > (a?.ms ?? 0) ? b : a), null);
}

function harmOf({ one, many, costOnly }: Harm, count: number): RunResult['harm'] {
  return { words: count === 1 ? one : many, count, costOnly };
}

function repeatResult(one: EvaluatedRound): RepeatResult {
  const { throughputHz, handoffHz } = combineRounds([one.round]);
  return {
    round: one.round.round,
    throughputHz: throughputHz!,
    handoffHz: handoffHz!,
    waitUs: summariseLatency(one.histograms.wait, one.round.unsent?.count),
    acquireUs: summariseLatency(one.histograms.acquire),
    violations: violationsOf(one),
    ...(one.round.blocks && { blocks: one.round.blocks }),
  };
}

const nothingMeasured: Resources = {
  limitedBy: 'unknown',
  generatorUsPerCycle: null,
  serverUsPerCycle: null,
  machineBusyRatio: null,
  runQueueWaitRatio: null,
  eventLoopUtilisation: null,
  eventLoopDelayUsP99: null,
  pacerCpuRatio: null,
};

/**
 * Combines the CPU usage of several rounds. Uses medians, so that one short slowdown does not change the result.
 */
function combineResources(rounds: readonly Resources[]): Resources {
  const mid = (field: Exclude<keyof Resources, 'limitedBy'>): number | null => {
    const known = rounds.flatMap((one) => one[field] ?? []);
    return known.length > 0 ? median(known) : null;
  };
  if (rounds.length === 0) return nothingMeasured;
  const order = ['generator', 'server', 'machine', 'lock', 'unknown'] as const;
  return {
    limitedBy:
      order.find((candidate) => 2 * rounds.filter((one) => one.limitedBy === candidate).length >= rounds.length) ??
      'unknown',
    generatorUsPerCycle: mid('generatorUsPerCycle'),
    serverUsPerCycle: mid('serverUsPerCycle'),
    machineBusyRatio: mid('machineBusyRatio'),
    runQueueWaitRatio: mid('runQueueWaitRatio'),
    eventLoopUtilisation: mid('eventLoopUtilisation'),
    eventLoopDelayUsP99: mid('eventLoopDelayUsP99'),
    pacerCpuRatio: mid('pacerCpuRatio'),
  };
}

/** Returns the requests that started per second. Null if no time was measured. */
function startedHz(rounds: readonly EvaluatedRound[], durationMs: number): number | null {
  return durationMs === 0 ? null : (sum(rounds, ({ round }) => round.startedInWindow) * 1000) / durationMs;
}
