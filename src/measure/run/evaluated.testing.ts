/** Builds rounds from their figures, without any records. */
import type { Counters, Plan, RunResult, StrategyPlan } from '../../contract/index.js';
import { historyOf } from '../../verify/checks/testing.js';
import { calm, passed } from '../../reports/benchmark/testing.js';
import { noCounts } from '../record/counters.testing.js';
import { emptyHistogram, recordNs } from '../record/histogram.js';
import { mergeHistograms, type Histograms, type Round } from '../record/round.js';
import { summarise } from './summarise.js';
import { planOf } from './testing.js';
import { UncontendedResults, type RoundSummary, type RoundCounts } from './round-summary.js';
import { requestsIn } from '../record/request-series.js';
import { type EvaluatedRound, noRounds, withRound } from './lock-rounds.js';
import type { AppSteps } from './app-steps.js';

/** The plan of the lock `single`, with the measurements `free`, `hot` and `late`. */
export const usualPlan = await planOf({ strategy: 'single' });

export function strategyOf(label: string, changes: Partial<StrategyPlan> = {}): StrategyPlan {
  return { ...usualPlan.strategies[0], label, ...changes };
}

export function histogramOf(valuesUs: readonly number[]): Float64Array {
  const histogram = emptyHistogram();
  for (const us of valuesUs) recordNs(histogram, 1000 * us);
  return histogram;
}

const noLatencies = mergeHistograms([]);

export function histogramsWith(valuesUs: Partial<Record<keyof Histograms, readonly number[]>>): Histograms {
  const filled = Object.entries(valuesUs).map(([name, values]) => [name, histogramOf(values)] as const);
  return { ...noLatencies, ...Object.fromEntries(filled) };
}

export interface RoundChanges extends Partial<Omit<Round, 'history' | 'measured'>> {
  /** Default: 2000 */
  readonly ms?: number;
  readonly counters?: Partial<Counters>;
  readonly history?: Partial<Round['history']>;
  readonly evaluated?: Partial<EvaluatedRound>;
}

/** By default, each of two clients has got the lock 50 times. */
export function evaluatedRound({
  ms = 2000,
  counters,
  history,
  evaluated,
  ...changes
}: RoundChanges = {}): EvaluatedRound {
  const measured = { ...noCounts(), attempts: 100, grants: 100, ...counters };
  const round: Round = {
    strategy: 'single',
    measurement: 'hot',
    round: 1,
    workerSet: 0,
    history: historyOf([], { counters: measured, windowNs: [0, ms * 1e6], ...history }),
    memory: null,
    nodeNames: ['primary'],
    measured,
    grantsInWindow: measured.grants,
    startedInWindow: measured.attempts,
    handoffs: 0,
    requests: requestsIn([]),
    waiting: {
      waitingNs: 0,
      unfinishedWaitNs: 0,
      carriedOver: 0,
      carriedOverNs: 0,
      longestCarriedOverNs: 0,
      unservedFromWarmup: 0,
      unfinishedFromWarmup: 0,
    },
    outages: [],
    grantsOf: [50, 50],
    overtakenClients: [],
    waitUsOf: (changes.grantsOf ?? [50, 50]).map(() => null),
    errorTable: { kinds: [], otherCount: 0 },
    serverLoad: { cpuRatio: null, peakConnections: null },
    commands: null,
    roundTrips: null,
    errors: {},
    nodeFailures: [],
    backlog: { pending: 0, peak: 0, dropped: 0 },
    orphans: { count: 0, longestMs: 0 },
    unheld: null,
    resources: calm,
    series: [],
    incidents: [],
    clientOptions: {},
    interrupted: false,
    ...changes,
  };
  const verdicts = [passed('mutual-exclusion')];
  return {
    round,
    histograms: noLatencies,
    machines: [],
    keyLogs: [],
    verdicts,
    harm: 0,
    refusedOperations: 0,
    ...evaluated,
  };
}

type WindowChanges = Partial<RoundCounts> & { readonly more?: Partial<RoundSummary> };

/** Each measurement has its own set of workers. By default, it has 100 grants in 500 ms. */
export function freeKeysOf(windows: readonly WindowChanges[], incidents: readonly string[] = []): UncontendedResults {
  const all = new UncontendedResults();
  const usual = { windowMs: 500, locks: 100, grants: 100, acquireP50Us: null, commands: null, roundTrips: null };
  const noFailures = { refused: 0, errors: {}, nodeFailures: [], violations: 0, unsettled: 0 };
  const costs = { clientCpuUs: null, busiestServerCpuUs: null };
  for (const [generation, { more, ...changes }] of windows.entries()) {
    const result = { ...usual, ...noFailures, cycleP50Us: null, loopDelayMs: null, queuedMs: null, ...changes };
    const window = { result, costs, standstillMs: 0, histograms: noLatencies, cycles: noLatencies.wait, ...more };
    all.add(generation, { requests: requestsIn([]), ...window }, incidents);
  }
  return all;
}

export interface Setting {
  readonly plan?: Partial<Plan>;
  readonly strategy?: Partial<StrategyPlan>;
  readonly free?: UncontendedResults;
  readonly apps?: AppSteps;
}

/** Numbers the rounds from 1, and combines them. The workload counts lost updates. */
export function summaryOf(changes: readonly RoundChanges[], { plan, strategy, free, apps }: Setting = {}): RunResult {
  const rounds = changes.map((one, at) => evaluatedRound({ round: at + 1, ...one }));
  const durability = { persistence: 'none', durability: 'none' } as const;
  const harm = { one: 'update lost', many: 'updates lost', costOnly: false };
  const measured = { ...rounds.reduce(withRound, noRounds), free: free ?? null };
  return summarise({ ...usualPlan, ...plan }, strategyOf('single', strategy), measured, null, durability, harm, apps);
}
