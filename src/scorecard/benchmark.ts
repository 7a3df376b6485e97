/** Measures all locks of a scorecard in one ordinary benchmark, as the user would ship them. */
import { omit } from '../base/omit.js';
import type { Observer } from '../base/observer.js';
import { exitCodes, type Evidence, type NodeFailure, type Plan, type RunResult } from '../contract/index.js';
import type { StrategyPlan, ThresholdResult } from '../contract/index.js';
import { assess, exitCodeOf } from '../measure/metrics/assessment.js';
import { isMetricLowerBound } from '../measure/metrics/exported.js';
import { failedShare } from '../measure/metrics/failed.js';
import { lacksRecords } from '../measure/metrics/status.js';
import { measurementWarnings } from '../measure/metrics/warnings/of-measurement.js';
import { sentenceOf } from '../measure/metrics/warnings/sentences.js';
import { runBenchmark } from '../measure/run/benchmark.js';
import { hasDefaultRetries } from '../rules/retry-name.js';
import { interrupted, reasonOf } from './cell.js';
import type { LoadOptions } from './load.js';
import { setUpOf } from './set-up.js';

/** The load of the benchmark. */
export type BenchmarkLoad = Pick<
  Plan,
  | 'replay'
  | 'load'
  | 'rateHz'
  | 'durationMs'
  | 'holdMs'
  | 'holdSpread'
  | 'keys'
  | 'latencyMs'
  | 'waitMs'
  | 'thresholds'
  | 'zonesMs'
>;

export interface BenchmarkResult {
  /** `measured` is a valid run without thresholds. */
  readonly outcome: 'measured' | 'meets' | 'misses' | 'inconclusive' | 'unsafe';
  /** Only set if the run is inconclusive. */
  readonly why?: string | Evidence | NodeFailure;
  /** Missing if nothing was measured. */
  readonly figures?: {
    readonly p99Us: number | null;
    /** True if unfinished requests could raise the p99. */
    readonly isLowerBound: boolean;
    /** Only with zones: the median time of an uncontended acquire across them. */
    readonly freeLockUs?: number | null;
    readonly failedShare: number | null;
    readonly thresholds: readonly ThresholdResult[];
    /** The reasons to doubt the figures. */
    readonly warnings: readonly string[];
    /** The code that sets the wait limit: the user's lock, the generated lock, or lockbench's retries. */
    readonly waiter: 'own' | 'generated' | 'lockbench';
  };
  /** The command that writes the code that has run. Missing if the lock has run itself. */
  readonly code?: string;
}

type Options = Omit<LoadOptions, 'load'>;

interface Shipped extends Pick<BenchmarkResult, 'code'> {
  readonly lock: StrategyPlan;
  readonly persistence: Plan['persistence'];
}

export function loadOfBenchmark(plan: Plan): BenchmarkLoad {
  const { replay, load, rateHz, durationMs, holdMs, holdSpread, keys, latencyMs, waitMs, thresholds, zonesMs } = plan;
  const optional = { ...(replay && { replay }), ...(holdSpread && { holdSpread }), ...(zonesMs && { zonesMs }) };
  return { load, rateHz, durationMs, holdMs, keys, latencyMs, waitMs, thresholds, ...optional };
}

/** Returns the generated lock with the servers of a row, if it has one and sets no other option. Otherwise the lock itself. */
export async function shippedAs(
  strategy: string,
  { waitMs, zonesMs }: Pick<Plan, 'waitMs' | 'zonesMs'>,
  options: Options,
): Promise<Shipped> {
  // The timeouts of a lock grow with the distances between its zones.
  const zones = zonesMs?.map((ms) => `${ms}ms`).join();
  const setUp = { ...setUpOf(options.resolve({ strategy }).strategies[0]), ...(zones && { zones }) };
  const { strategies, persistence } = options.resolve({ ...setUp, strategy });
  const [own] = strategies;
  if (own.env !== undefined) return { persistence, lock: own };
  const setsOnlyServers = /^[\w-]+([@,](nodes|replicas)=\d+)*$/.test(strategy);
  const code = setsOnlyServers ? await options.writeCode(own.name, { waitMs }) : null;
  if (code === null) return { persistence, lock: own };
  const { kind, nodes, replicas } = own.topology;
  const servers = { ...(kind === 'quorum' && { nodes }), ...(replicas > 0 && { replicas }) };
  const [lock] = code.resolve({ ...code.options, ...setUp, ...servers, strategy: code.file }).strategies;
  return { persistence, lock: { ...lock, label: own.label }, code: code.command };
}

const outcomes: Readonly<Record<number, BenchmarkResult['outcome']>> = {
  [exitCodes.violation]: 'unsafe',
  [exitCodes.invalid]: 'inconclusive',
  [exitCodes.threshold]: 'misses',
};

/** Takes the outcome from the exit code that a benchmark of this lock alone would have. */
export function resultOfRun(
  run: RunResult,
  isIncomplete: boolean,
  plan: Pick<Plan, 'thresholds'>,
  code?: string,
): BenchmarkResult {
  const outcome = outcomes[exitCodeOf([run], isIncomplete)] ?? (plan.thresholds.length > 0 ? 'meets' : 'measured');
  const retrier = run.lockTest === undefined || hasDefaultRetries(run) ? 'lockbench' : 'own';
  return {
    outcome,
    ...(outcome === 'inconclusive' && { why: assess(run).whyInvalid.at(0) ?? 'the run ended early' }),
    figures: {
      p99Us: run.waitUs.p99,
      isLowerBound: isMetricLowerBound('wait.p99', run),
      ...(run.zones && { freeLockUs: run.freeLockUs }),
      failedShare: failedShare(run),
      thresholds: run.thresholds,
      warnings: measurementWarnings(run)
        // The scorecard has chosen the retry policy, and not the user.
        .filter(({ code }) => code !== 'retry-ignored')
        .map((warning) => sentenceOf([warning])),
      waiter: code === undefined ? retrier : 'generated',
    },
    ...(code !== undefined && { code }),
  };
}

/** @param plan The load and the thresholds. Its locks are replaced. */
export async function benchmarkLocks(
  strategies: readonly string[],
  plan: Plan,
  options: Options,
  observer: Observer,
  benchmark = runBenchmark,
): Promise<ReadonlyMap<string, BenchmarkResult>> {
  const { out, signal, lockTests } = options;
  const results = new Map<string, BenchmarkResult>();
  const shipped = new Map<string, Shipped>();
  const giveUp = (strategy: string, why: string) => results.set(strategy, { outcome: 'inconclusive', why });
  for (const strategy of strategies)
    await shippedAs(strategy, plan, options).then(
      (one) => shipped.set(strategy, one),
      (error: unknown) => giveUp(strategy, reasonOf(error)),
    );
  for (const [persistence, group] of Map.groupBy(shipped, ([, one]) => one.persistence)) {
    observer.phase(`measuring ${group.map(([strategy]) => strategy).join(', ')} under your load`);
    const locks = group.map(([, { lock }]) => omit(lock, 'limitsFailed'));
    const folderName = persistence === 'always' ? 'load-fsync' : 'load';
    try {
      const settings = { out, signal, lockTests, folderName, searches: false };
      const result = signal.aborted ? null : await benchmark({ ...plan, persistence, strategies: locks }, settings);
      for (const [strategy, { lock, code }] of group) {
        const run = result?.runs.find((one) => one.strategy === lock.label);
        if (result === null || run === undefined)
          giveUp(strategy, signal.aborted ? interrupted : 'nothing was measured');
        else results.set(strategy, resultOfRun(run, lacksRecords(result), plan, code));
      }
    } catch (error) {
      for (const [strategy] of group) giveUp(strategy, reasonOf(error));
    }
  }
  return results;
}
