/**
 * Measures two locks, the baseline and the candidate. If the candidate seems to be slower, measures both again to
 * confirm this.
 */
import { LockbenchError, type LoadShape, type Plan, type Workload } from '../../contract/index.js';
import { loadPlugin } from '../../user-code/plugins.js';
import { median, minClusters } from '../../base/statistics.js';
import { formatSettingMs } from '../../base/units.js';
import { silent, type Observer } from '../../base/observer.js';
import type { RunStore } from '../record/run-folder.js';
import type { BenchmarkContext } from '../run/round-spec.js';
import { RunClock } from '../run/run-clock.js';
import { placeLocks, type ServersInUse } from '../run/servers-in-use.js';
import { hasCollapsed, looksCollapsed } from './collapse.js';
import { regressionsIn } from './conclude.js';
import { countsOf, windowsOf } from './exact.js';
import { measureBoth, type WorkerSetResults } from './worker-set.js';
import { evaluate, type SmallestRelevantChanges } from './evaluate.js';
import { noiseOf } from './noise.js';
import {
  confirmingDesign,
  cyclesInWindow,
  designFor,
  designMs,
  longestEventMs,
  shortestBudgetMs,
  sides,
  steadyLimitOf,
  type ComparePlan,
  type MeasurementSchedule,
  type Side,
} from './plan.js';
import { hasEnoughPairs, stopReasonOf, type EarlyEnd, type StoppingRule } from './stopping.js';
import { omit } from '../../base/omit.js';
import { nowMs } from '../../base/clock.js';

/**
 * A short test before the real measurement. It detects locks that no client can get, and measures how long an acquire
 * takes.
 */
const firstTest: MeasurementSchedule = { generations: 1, slices: 1, sliceMs: 200, warmupMs: 200 };

/** With `--against`, a comparison stops after this many times its budget, for example if each window drains for long. */
const overdueBudgets = 3;
const leastBudgetMs = 15_000;

/**
 * Decides how many measurements to make, and how long each one is. Throws if the time budget is too short.
 * @param budgetShares The number of comparisons between which `--budget` was divided
 */
export function designOf(
  plan: ComparePlan,
  measuredCycleMs = 0,
  canEndEarly = false,
  budgetShares = 1,
): MeasurementSchedule {
  const design = designFor(
    plan.budgetMs,
    Math.max(measuredCycleMs, longestEventMs(plan)),
    canEndEarly,
    steadyLimitOf(plan),
  );
  if (!('neededMs' in design)) return design;
  const [given, needed] = [plan.budgetMs, design.neededMs].map((ms) => formatSettingMs(ms * budgetShares));
  throw new LockbenchError(
    'BAD_PLAN',
    `--budget ${given} is too short: with these settings, a comparison takes at least ${needed}`,
    'Use a larger --budget, or a shorter --hold or --think. If clients share keys, a shorter --retry ' +
      'helps, too, such as full-jitter:1ms-5ms.',
  );
}

export interface ComparisonRunOptions {
  /** Benchmark settings that baseline and candidate share. The comparison sets its own durations. */
  readonly benchmark: Plan;
  readonly floors: SmallestRelevantChanges;
  readonly calibrating: boolean;
  readonly budgetShares: number;
  readonly inconclusiveFails: boolean;
  readonly store: RunStore;
  readonly observer: Observer;
  readonly signal: AbortSignal;
}

export class ComparisonRun {
  readonly generations: WorkerSetResults[] = [];
  readonly confirming: WorkerSetResults[] = [];
  readonly clientOptions: Record<Side, Readonly<Record<string, unknown>>> = { baseline: {}, candidate: {} };
  design: MeasurementSchedule = firstTest;
  earlyEnd: EarlyEnd | null = null;
  /** The time limit in ms, if it has ended the measurement. */
  reachedLimitMs: number | null = null;
  #violations = 0;
  readonly #watch = { isNeeded: false };
  readonly #startMs = nowMs();

  constructor(
    private readonly plan: ComparePlan,
    private readonly options: ComparisonRunOptions,
  ) {}

  async run(servers: ServersInUse): Promise<void> {
    const { plan, options } = this;
    const { observer, signal } = options;
    observer.phase('checking that both locks work');
    const canEndEarly = options.floors.isStrict === true;
    const planned = designOf(plan, 0, canEndEarly);
    const firstResults: WorkerSetResults[] = [];
    await this.#run(servers, canEndEarly ? { ...planned, generations: 1 } : firstTest, firstResults, silent);
    if (signal.aborted) return;
    const mayHaveCollapsed = firstResults.some(({ pairs }) => looksCollapsed(pairs, options.floors));
    if (!mayHaveCollapsed) refuseUngranted(firstResults);
    // With --against, the faster lock sets the length of the intervals. Otherwise, a much slower candidate would not fit
    // into the budget, and would pass as not decided.
    const acquireMs = (canEndEarly ? Math.min : Math.max)(...sides.map((side) => acquireMsOf(firstResults, side)));
    const cycleMs = acquireMs + plan.holdMs + plan.thinkMs;
    // The first test counts as a measurement if its intervals were at least half as long as the lock needs.
    const counts = canEndEarly && cyclesInWindow * cycleMs <= 2 * planned.sliceMs;
    // A busy machine needs longer intervals. A collapse must not pass because they no longer fit into the budget.
    const budgetMs = mayHaveCollapsed ? Math.max(plan.budgetMs, shortestBudgetMs(cycleMs, canEndEarly)) : plan.budgetMs;
    this.design = counts ? planned : designOf({ ...plan, budgetMs }, cycleMs, canEndEarly, options.budgetShares);
    if (counts) this.generations.push(...firstResults);
    if (this.design.slices === 1)
      observer.note(
        'the --budget is short, so the result will be less precise. Use a larger --budget for a clearer result',
      );
    await this.#measure(servers, canEndEarly);
  }

  /** Measures both locks, and again if the candidate looks slower. */
  async #measure(servers: ServersInUse, canEndEarly: boolean): Promise<void> {
    const { plan, options } = this;
    const { observer, signal } = options;
    const rule = { ...options, planned: this.design.generations, seed: plan.seed };
    await this.#run(servers, this.design, this.generations, observer, () => canEndEarly && this.#stops(rule));
    if (hasCollapsed(this.generations, options.floors, plan.seed)) return;
    if (this.generations.length < minClusters || options.calibrating || signal.aborted || this.#violations > 0) return;
    if (regressionsIn(evaluate(this.generations, options.floors, plan.seed)).length === 0) return;
    if (noiseOf(this.generations).tooNoisy.length > 0) return;
    const secondRun = confirmingDesign(this.design);
    observer.phase('the candidate looks slower. Measuring again to confirm this');
    const wasWatched = this.#watch.isNeeded;
    await this.#run(servers, secondRun, this.confirming, observer);
    if (wasWatched === this.#watch.isNeeded || this.confirming.length === 0) return;
    // Watched rounds cannot confirm unwatched ones, so they become the first measurement.
    this.generations.splice(0, Infinity, ...this.confirming.splice(0));
    await this.#measure(servers, canEndEarly);
  }

  /** Returns whether the measurement of `--against` ends here, and records why. */
  #stops(rule: StoppingRule): boolean {
    const reason = stopReasonOf(this.generations, rule, this.#isOverdue());
    if (reason === 'time limit') this.reachedLimitMs = this.#limitMs();
    else if (reason !== 'collapse') this.earlyEnd = reason;
    return reason !== null;
  }

  #limitMs(): number {
    return overdueBudgets * Math.max(this.plan.budgetMs, leastBudgetMs);
  }

  #isOverdue(): boolean {
    return this.options.floors.isStrict === true && nowMs() > this.#startMs + this.#limitMs();
  }

  /** Adds sets of workers to `into` until it has as many as `design` allows, or until `isOver` returns true. */
  async #run(
    servers: ServersInUse,
    design: MeasurementSchedule,
    into: WorkerSetResults[],
    observer: Observer,
    isOver = (): boolean => false,
  ): Promise<void> {
    const { signal, store } = this.options;
    const { generations, slices: windows, sliceMs: windowMs, warmupMs } = design;
    const measurements = [{ name: 'free', windows, windowMs, generations, settings: {} }] as const;
    // A warm-up at full speed must not surprise the user's own servers.
    const isSteady = warmupMs === steadyLimitOf(this.plan) && Object.keys(this.plan.external).length === 0;
    const plan: Plan = {
      ...omit(this.options.benchmark, 'steadyLimitMs'),
      measurements,
      generations,
      warmupMs,
      ...(isSteady && { steadyLimitMs: warmupMs }),
    };
    const parts: BenchmarkContext = {
      plan,
      store,
      observer,
      signal,
      workload: await loadPlugin<Workload>('workload', plan.workload),
      shape: await loadPlugin<LoadShape>('load shape', plan.load),
      faults: [],
      watch: this.#watch,
      machines: null,
    };
    const [baseline, candidate] = await placeLocks(plan, plan.strategies, servers);
    const clock = new RunClock(plan);
    let pairsLeft = (generations - into.length) * windows;
    await using cleanUp = new AsyncDisposableStack();
    for (const { serverLinks } of [baseline, candidate]) cleanUp.defer(() => serverLinks.close());
    for (let generation = into.length; generation < generations && !signal.aborted && !isOver(); generation += 1) {
      const wasWatched = this.#watch.isNeeded;
      const measured = await measureBoth({
        ...parts,
        clock,
        locks: { baseline, candidate },
        repeat: 1,
        index: generation,
        onPair: (pair) => {
          this.#violations += pair.candidate.violations;
          pairsLeft -= 1;
          const { elapsedMs } = clock;
          observer.tick({
            label: `round ${generation + 1} of ${design.generations}`,
            elapsedMs,
            totalMs: elapsedMs + (designMs(design) * pairsLeft) / (generations * windows),
            doneShare: 1 - pairsLeft / (generations * windows),
            // With --against, the measurement ends as soon as its verdict is clear.
            isRough: this.options.floors.isStrict === true,
            grants: pair.candidate.locks,
            rateHz: (pair.candidate.locks * 1000) / pair.candidate.windowMs,
            p99Us: null,
            violations: this.#violations,
          });
        },
        isEnough: (pairs) => hasEnoughPairs(pairs, this.options.floors, this.#isOverdue()),
        onClientOptions: (side, clientOptions) => void (this.clientOptions[side] = clientOptions),
      });
      if (wasWatched !== this.#watch.isNeeded && measured.pairs.length > 0) {
        // The earlier sets were unwatched, so this one is the first.
        [into.length, generation, pairsLeft] = [0, 0, (generations - 1) * windows];
      }
      if (measured.pairs.length > 0) into.push(measured);
    }
  }
}

/** Throws if no client ever got one of the two compared locks, because there is then nothing to compare. */
function refuseUngranted(firstResults: readonly WorkerSetResults[]): void {
  for (const side of sides) {
    const windows = windowsOf(firstResults, side);
    const { grants, refused, errors } = countsOf(windows, false);
    const answer = windows.flatMap(({ nodeFailures }) => nodeFailures.flatMap(({ message }) => message ?? [])).at(0);
    const codes = Object.entries(errors).map(([code, count]) => `${count} ${code}`);
    if (grants > 0 || (refused === 0 && codes.length === 0)) continue;
    throw new LockbenchError(
      'BAD_PLAN',
      `the ${side} does not work: in a short first test, no client acquired the lock. Failed attempts: ` +
        `${[...(refused > 0 ? [`${refused} refused`] : []), ...codes].join(', ')}` +
        (answer === undefined ? '' : `. The server replied: ${answer}`),
      'To see why, measure this lock alone, with --strategy.',
    );
  }
}

/** Returns the typical time in ms to get a lock. Zero if nothing was measured. */
function acquireMsOf(generations: readonly WorkerSetResults[], side: Side): number {
  // `acquireP50Us` is null if no acquire ended during the measurement. An acquire then takes at least as long as the
  // measurement.
  const typicalMs = windowsOf(generations, side).map(({ acquireP50Us, windowMs }) =>
    acquireP50Us === null ? windowMs : acquireP50Us / 1000,
  );
  return typicalMs.length === 0 ? 0 : median(typicalMs);
}
