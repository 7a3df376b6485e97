/** Checks the recorded lock operations of a run, and creates the result with its exit code. */
import {
  errorCodes,
  exitCodes,
  latencyNames,
  resultSchemaVersion,
  type Check,
  type CheckContext,
  type Environment,
  type LockbenchError,
  type Plan,
  type Result,
  type RunResult,
  type StoredHistograms,
  type StrategyPlan,
  type TestedLock,
  type Warning,
  type Workload,
} from '../../contract/index.js';
import { lockLabelOf } from '../../rules/failover-runs.js';
import { listPlugins } from '../../user-code/plugins.js';
import { countHarm, countRefused } from '../../verify/checks/shared/resource-operations.js';
import { contextOf, evaluateHistory } from '../../verify/checks/shared/run-checks.js';
import { exitCodeOf } from '../metrics/assessment.js';
import { exportedResult } from '../metrics/status.js';
import { planWarnings, unmeasuredWarnings } from '../metrics/warnings/of-plan.js';
import { labelledSentenceOf } from '../metrics/warnings/sentences.js';
import { longestOutage } from '../metrics/outage.js';
import { capacityOfRamp } from '../metrics/ramp-capacity.js';
import { hasLostTooManyServers } from '../metrics/run-validity.js';
import { evaluateThreshold, thresholdsFor } from '../metrics/thresholds.js';
import { encodeHistogram, toHdr } from '../record/hdr.js';
import type { Round } from '../record/round.js';
import type { RunStore } from '../record/run-folder.js';
import type { CollectedRound } from './collect.js';
import { detectionPower } from './detection.js';
import { durabilityOf } from './durability.js';
import { environment } from './environment.js';
import { machineResults } from './machine-results.js';
import { verdictOf, withTest, type LockTests } from './own-locks.js';
import { comparisonsOf, tailComparisonsOf } from './ranking.js';
import type { BenchmarkContext } from './round-spec.js';
import { loadWithSuggestion } from './suggested-clients.js';
import { unmeasuredBugsOf } from './unmeasured-bugs.js';
import { summarise } from './summarise.js';
import type { UncontendedResults } from './round-summary.js';
import { type EvaluatedRound, allRoundsOf, noRounds, type LockRounds } from './lock-rounds.js';
import type { AppTests } from './app-steps.js';
import { roundPlanOf } from '../../rules/round-plan.js';
import { sum } from '../../base/sum.js';

/** The results of all rounds. The key of each map is the label of a lock, such as `redlock@fanout=sequential`. */
export interface Rounds {
  readonly evaluated: ReadonlyMap<string, LockRounds>;
  readonly free: ReadonlyMap<string, UncontendedResults>;
  readonly warmups: ReadonlyMap<string, NonNullable<RunResult['warmup']>>;
  readonly serversOf: ReadonlyMap<string, Environment['servers']>;
  readonly clients: Environment['clients'];
  readonly lockTests: LockTests;
  readonly appTests: AppTests;
}

export interface Ending {
  readonly startedAt: Date;
  readonly warnings: readonly Warning[];
  readonly failure: LockbenchError | null;
  readonly endedEarly: string | null;
  readonly control: boolean;
  readonly interruptedExitCode: number;
  readonly amend?: ((result: Result) => Result) | undefined;
}

export function contextOfRound(
  plan: Plan,
  strategy: StrategyPlan,
  { harm }: Pick<Workload, 'harm'>,
  { measurement: phase, nodeNames }: Pick<Round, 'measurement' | 'nodeNames'>,
): CheckContext {
  const own = roundPlanOf(plan, phase, strategy);
  return contextOf(own, strategy, own.workload === plan.workload ? harm : null, nodeNames);
}

export async function evaluateRound(
  { plan, workload, apps }: BenchmarkContext,
  strategy: TestedLock,
  { round, histograms, history, machines, calls, keyLogs }: CollectedRound,
): Promise<EvaluatedRound> {
  const { callsRun } = strategy;
  const verdicts =
    apps === undefined
      ? evaluateHistory(await listPlugins<Check>('check'), history, contextOfRound(plan, strategy, workload, round))
      : await apps.check(strategy, calls);
  const { resource } = history;
  return {
    round,
    histograms,
    machines,
    keyLogs,
    verdicts,
    ...(callsRun && { calls: { tallies: calls, whyUnlearned: callsRun.whyUnlearned } }),
    harm: countHarm(resource),
    refusedOperations: countRefused(resource),
  };
}

/**
 * Returns the result of one lock as a one-element array. The array is empty if the lock was not measured.
 * @param power How often the checks found a violation in a control run without any lock.
 */
export function resultOf(
  { plan, workload, machines, apps }: BenchmarkContext,
  { evaluated, free, serversOf, lockTests, appTests, warmups }: Omit<Rounds, 'clients'>,
  strategy: StrategyPlan,
  power: RunResult['detectionPower'],
): RunResult[] {
  const rounds = evaluated.get(strategy.label) ?? noRounds;
  const freeKeys = free.get(strategy.label) ?? null;
  if (allRoundsOf(rounds).length === 0 && freeKeys === null) return [];
  const durability = durabilityOf(serversOf.get(strategy.label) ?? [], strategy.claims);
  const detection = strategy.name === 'none' ? null : power;
  const tested = withTest(strategy, lockTests);
  const summary = summarise(plan, tested, { ...rounds, free: freeKeys }, detection, durability, workload.harm, apps);
  const lockTest = lockTests.get(lockLabelOf(strategy)) ?? null;
  const evaluatedRun =
    lockTest === null
      ? (apps?.withTest(summary, appTests.get(strategy.label)) ?? summary)
      : { ...summary, lockTest, verdicts: [verdictOf(lockTest), ...summary.verdicts] };
  // Evaluate the thresholds last. The metric `violations` must include the findings of the correctness test.
  const thresholds = thresholdsFor(plan, strategy).map((one, _, all) => evaluateThreshold(one, evaluatedRun, all));
  const hadOutage = longestOutage(summary, summary.faults) !== null;
  const result = {
    ...evaluatedRun,
    load: loadWithSuggestion(plan, summary),
    thresholds,
    ...(warmups.has(strategy.label) && { warmup: warmups.get(strategy.label)! }),
    ...(plan.rampToHz !== undefined && { capacityHz: hadOutage ? null : (capacityOfRamp(summary)?.hz ?? null) }),
  };
  return [
    machines === null
      ? result
      : { ...result, machines: machineResults(plan, strategy, rounds.timed, machines.members) },
  ];
}

/**
 * Returns the servers to list in the result. If several locks used the same server version, only the largest of their
 * setups is listed.
 */
function mostServers({ serversOf }: Rounds): Environment['servers'] {
  const groups = [...serversOf.values()].toSorted((a, b) => b.length - a.length);
  return groups.filter(([one], at) => groups.findIndex(([other]) => other?.version === one?.version) === at).flat();
}

/**
 * The strategy `none` takes no lock, and so shows that the checks can detect overlapping jobs. If the user has included
 * it, this returns its rate of violations, and no separate control run is needed.
 */
function powerOfMeasuredControl({ strategies }: Plan, { evaluated }: Rounds): RunResult['detectionPower'] {
  const rounds = strategies.flatMap(({ name, label }) =>
    name === 'none' ? allRoundsOf(evaluated.get(label) ?? noRounds) : [],
  );
  const verdicts = rounds.flatMap((round) => round.verdicts).filter(({ check }) => check === 'mutual-exclusion');
  const violations = sum(verdicts, (verdict) => verdict.violations);
  const grants = sum(rounds, ({ round }) => round.history.counters.grants);
  return violations === 0 ? null : { grants, violationsPer1000: (1000 * violations) / grants };
}

/**
 * Builds the final result and writes its files. Before that, it runs the jobs once without any lock, to confirm that
 * the checks can detect overlaps.
 */
export async function conclude(parts: BenchmarkContext, rounds: Rounds, ending: Ending): Promise<Result> {
  const { plan, store, signal } = parts;
  const { startedAt, warnings, failure, endedEarly, control, interruptedExitCode } = ending;
  const isPossible = !signal.aborted && failure === null && parts.machines?.isComplete !== false;
  const power = control && isPossible ? (powerOfMeasuredControl(plan, rounds) ?? (await detectionPower(parts))) : null;
  const runs = plan.strategies.flatMap((strategy) => resultOf(parts, rounds, strategy, power));
  const compared = runs.filter(({ failover }) => failover === undefined);
  const interrupted = signal.aborted;
  const unmeasuredBugs = unmeasuredBugsOf(plan, rounds, runs);
  const lost = [...rounds.evaluated.values()].flatMap(allRoundsOf).some(({ round }) => round.history.lost.length > 0);
  const recordedWarnings = [
    ...warnings,
    ...(interrupted || failure !== null ? unmeasuredWarnings(plan, runs) : []),
    ...planWarnings(plan, runs),
  ];
  const result: Result = {
    schemaVersion: resultSchemaVersion,
    seed: plan.seed,
    partial: interrupted || lost || failure !== null || endedEarly !== null || runs.some(hasLostTooManyServers),
    endedEarly,
    exitCode: interrupted ? interruptedExitCode : failure !== null ? errorCodes[failure.code] : exitCodeOf(runs, lost),
    startedAt: startedAt.toISOString(),
    folder: store.where,
    environment: environment(mostServers(rounds), rounds.clients),
    warnings: recordedWarnings.map(labelledSentenceOf),
    recordedWarnings,
    runs,
    ...(unmeasuredBugs.length > 0 && { unmeasuredBugs }),
    comparisons: comparisonsOf(compared, plan.measurements),
    tailComparisons: tailComparisonsOf(compared, plan.measurements, ({ strategy }) =>
      (rounds.evaluated.get(strategy) ?? noRounds).timed.map(({ histograms }) =>
        toHdr(histograms.wait).getValueAtPercentile(99),
      ),
    ),
  };
  return writeResult(store, ending.amend?.(result) ?? result, rounds);
}

/**
 * Writes the result files, and returns the result with the path of their folder. If the files cannot be written to the
 * requested folder, a successful run gets exit code 3.
 */
function writeResult(store: RunStore, result: Result, { evaluated, free }: Rounds): Result {
  const rounds = [...evaluated.values()].flatMap(allRoundsOf);
  store.writeJson('environment.json', result.environment);
  store.writeJson(
    'histograms.json',
    storedHistograms(
      [...evaluated.values()].flatMap(({ timed }) => timed),
      free,
    ),
  );
  store.writeJson(
    'series.json',
    rounds.map(({ round }) => ({ strategy: round.strategy, round: round.round, series: round.series })),
  );
  store.writeJson(
    'faults.json',
    rounds.map(({ round }) => ({
      strategy: round.strategy,
      round: round.round,
      faults: round.history.faults,
    })),
  );
  store.writeJson(
    'verdicts.json',
    rounds.map(({ round, verdicts }) => ({
      strategy: round.strategy,
      round: round.round,
      verdicts,
    })),
  );
  const stored = (): Result => {
    const exitCode = result.exitCode === exitCodes.ok && !store.isAsRequested ? exitCodes.environment : result.exitCode;
    return exportedResult({ ...result, exitCode, folder: store.where });
  };
  store.writeJson('summary.json', stored());
  return stored();
}

function storedHistograms(timed: readonly EvaluatedRound[], free: Rounds['free']): StoredHistograms[] {
  const firstNs = Math.min(...timed.map(({ round }) => round.history.windowNs[0]));
  return timed.map(({ round, histograms }) => {
    const [openNs, closeNs] = round.history.windowNs;
    const isFirst = timed.find((one) => one.round.strategy === round.strategy)!.round === round;
    const freeKey = isFirst ? free.get(round.strategy)?.histograms.service : undefined;
    return {
      ...(freeKey && { freeKey: encodeHistogram(freeKey) }),
      strategy: round.strategy,
      round: round.round,
      unit: 'ns',
      startMs: (openNs - firstNs) / 1e6,
      durationMs: (closeNs - openNs) / 1e6,
      histograms: Object.fromEntries(
        latencyNames.map((name) => [name, encodeHistogram(histograms[name])]),
      ) as StoredHistograms['histograms'],
    };
  });
}
