/**
 * Defines all metrics in one table. The summary, the thresholds and the reports read this table.
 * Add a row for each new metric. If the row has `ofRounds`, also add a field to `RunResult` and to
 * `results/schema/summary.schema.json`.
 */
import {
  costKinds,
  type FreeKey,
  type LockTest,
  costNames,
  latencyNames,
  type CostName,
  type Costs,
  type LatencyName,
  type LatencySummary,
  type MetricUnit,
  type RepeatResult,
  type RunResult,
  type WhyNoCpuGrowth,
} from '../../contract/index.js';
import { median } from '../../base/statistics.js';
import { formatCount } from '../../base/units.js';
import { sentPerGrant } from '../record/counters.js';
import { minSamplesAbove } from '../record/histogram.js';
import { windowMs, type Round } from '../record/round.js';
import { failedShare } from './failed.js';
import { longestOutage } from './outage.js';
import { hasNoFreeRate, hasNoRate } from './run-validity.js';
import { growthKinds, growthNames, type GrowthName } from '../../contract/growth.js';
import { perMeasuredCycle } from '../record/traffic.js';
import { assess } from './assessment.js';
import { costLabels, growthLabels } from '../../rules/cost-labels.js';
import { subjectOf } from '../../rules/subject.js';
import { timeStatistics } from '../../contract/latency.js';
import { sum } from '../../base/sum.js';
import { heapGrowthOf } from '../../rules/soak.js';

export interface Metric {
  /** Name for the option `--threshold`. */
  readonly name: string;
  /** Description for the command `bench list metrics`. */
  readonly help: string;
  readonly unit: MetricUnit;
  /** Name of the column in the CSV report. Null if the report contains the value in another form. Default: `name` */
  readonly field?: string | null;
  /** True if it describes the load in which each client has its own key. Default: false */
  readonly isUncontended?: boolean;
  /** Layout of the metric's column in the detailed results table. Missing if the table does not show this metric. */
  readonly column?: MetricColumn;
  /**
   * Calculates the value for `summary.json` from all measurements of a run. Not needed for a metric that is derived
   * from other metrics.
   */
  readonly ofRounds?: (rounds: readonly Round[]) => number | null;
  /** Returns the value for a single measurement. Missing if the metric exists only for the whole run. */
  readonly ofRound?: (round: RepeatResult) => number | null;
  /** Returns the value in `unit`, or a text that explains why there is no value. Call it through `valueOrReason`. */
  readonly of: (run: RunResult) => number | string;
}

/** Layout of a table column. The fields are described at `Column` in `src/reports/shared/page.ts`. */
interface MetricColumn {
  readonly title: string;
  readonly group?: string;
  readonly head?: readonly [top: string, bottom: string];
  readonly rank?: number;
}

export const latencyHelp: Readonly<Record<LatencyName, string>> = {
  acquire: 'duration of the successful attempt only, excluding any wait for a busy lock',
  release: 'time to release a lock',
  extend: 'time to renew a lease',
  service: 'time from the first attempt until the client acquired the lock or gave up',
  response: "like service, but with --rate it is measured from the request's scheduled start",
  sendDelay: 'with --rate: how far behind schedule the first attempt was sent',
  wait: 'time from the scheduled start until the acquire succeeded or failed. Includes unfinished requests',
};

export const statistics = [...timeStatistics, 'count'] as const;

/**
 * Latencies that the detailed results table shows. On a narrow terminal, columns with the lowest rank are dropped
 * first.
 */
const shownLatencies: Readonly<Record<string, Pick<MetricColumn, 'rank'>>> = {
  'wait.p95': { rank: 0 },
  'acquire.p50': { rank: 2 },
  'acquire.p99': { rank: 2 },
  'release.p50': { rank: 1 },
  'release.p99': { rank: 1 },
};

const nobodyGotIt = 'no client acquired the lock';
const tooShortForStarvation =
  'a client never acquired the lock, but the run is too short to tell starvation from bad luck. Increase --duration';
const unknownCause = 'the lock threw errors, and an error does not say why an attempt failed. Use the metric errors';

const noSoak = 'this metric needs a lock that runs in the workers, and one round of at least 10s at a constant load';
const noCpuGrowth: Readonly<Record<WhyNoCpuGrowth, string>> = {
  'no-cpu-times': 'only Linux reports the CPU time of a thread',
  'few-acquires': 'a tenth of the run had too few acquires for their CPU time. Use a longer --duration',
  backlog: 'the backlog kept growing, so the load was not constant. Use a lower --rate',
};

/** These metrics describe requests for a lock that lockbench makes itself. */
const onlyForLocks = /^(handoffs|jain|starved|unknown|refused|acquire|release|extend)\b/;

function unlessCalls(metric: Metric): Metric {
  const why = 'this metric is only for locks. For calls, use response, throughput, errors or overruns';
  return onlyForLocks.test(metric.name)
    ? { ...metric, of: (run) => (subjectOf(run).recordsHolders ? metric.of(run) : why) }
    : metric;
}

const allMetrics: readonly Metric[] = [
  {
    name: 'throughput',
    help: 'successful acquires per second',
    unit: 'hz',
    field: 'throughputHz',
    ofRounds: medianRate(jobsIn),
    ofRound: (round) => round.throughputHz,
    of: (run) => rate(run, run.throughputHz),
  },
  {
    name: 'handoffs',
    help: 'handoffs per second: how often the lock passed from one client to another',
    unit: 'hz',
    field: 'handoffHz',
    column: { title: 'handoffs', rank: 6 },
    ofRounds: medianRate((round) => (round.handoffs * jobsIn(round)) / Math.max(1, round.grantsInWindow)),
    ofRound: (round) => round.handoffHz,
    of: (run) => rate(run, run.handoffHz),
  },
  ...(['wait', 'acquire', 'release', 'extend', 'service', 'response', 'sendDelay'] as const).flatMap((latency) =>
    statistics.map((statistic) => latencyMetric(latency, statistic)),
  ),
  {
    name: 'violations',
    help: 'highest number of violations found by any one check, such as two holders of the same lock',
    unit: 'count',
    ofRound: (round) => round.violations,
    of: violations,
  },
  {
    name: 'jain',
    help: "fairness from 0 to 1 (Jain's index). 1: all clients acquired the lock equally often",
    unit: 'ratio',
    column: { title: 'fairness (Jain)', head: ['fair-', 'ness'], rank: 3 },
    of: (run) => run.fairness.jain ?? nobodyGotIt,
  },
  {
    name: 'starved',
    help: 'clients that others kept from the lock for longer than luck explains',
    unit: 'count',
    of: ({ fairness: { jain, starved } }) => (jain === null ? nobodyGotIt : (starved ?? tooShortForStarvation)),
  },
  counter('attempts', 'number of lock requests, not counting retries'),
  counter('grants', 'number of successful acquires'),
  counter('unknown', 'acquires whose outcome is unknown, because no reply arrived'),
  {
    name: 'errors',
    help: 'errors that the lock threw, except for acquires of a key that another client held or wanted',
    unit: 'count',
    field: null,
    of: (run) => Object.values(run.errors).reduce((total, count) => total + count, 0),
  },
  perGrant('commands', 'server commands per successful acquire'),
  perGrant('roundTrips', 'round trips per successful acquire'),
  {
    name: 'trialsViolated',
    help: 'trials in which the lock broke (see --trials)',
    unit: 'count',
    of: trialsViolated,
  },
  refused('busy', 'because the lock was busy until the client gave up'),
  refused('tooLate', 'because the servers replied too late'),
  refused('unreachable', 'because too few servers replied'),
  {
    name: 'failed',
    help: 'share of completed requests that failed to acquire the lock',
    unit: 'ratio',
    field: 'failedShare',
    of: (run) => failedShare(run) ?? 'no request has finished',
  },
  {
    name: 'outage',
    help: 'longest period in which clients requested the lock and nobody acquired it. Waiting behind a healthy holder does not count',
    unit: 'us',
    field: 'outageUs',
    of: (run) => Math.round(1000 * (longestOutage(run)?.ms ?? 0)),
  },
  {
    name: 'cpu.growth',
    help: "soak test: how many times as much of the workers' CPU time an acquire takes at the end as at the start",
    unit: 'number',
    field: null,
    of: ({ soak }) =>
      soak === undefined ? noSoak : typeof soak.cpu === 'string' ? noCpuGrowth[soak.cpu] : soak.cpu.factor,
  },
  {
    name: 'heap.growth',
    help: 'soak test: the largest growth of the heap of one worker, between full garbage collections',
    unit: 'bytes',
    field: null,
    of: ({ soak }) => (soak === undefined ? noSoak : heapGrowthOf(soak)),
  },
  {
    name: 'overruns',
    help: 'application tests: how often a call held a lock for longer than its TTL',
    unit: 'count',
    field: null,
    of: ({ calls }) =>
      calls?.locks.some(({ ttlMs }) => ttlMs !== null) === true
        ? sum(calls.locks, ({ overruns }) => overruns)
        : 'this run has no calls that use a lock with a TTL that lockbench recognises',
  },
  ...timeStatistics.filter((statistic) => statistic !== 'p999').map(holdMetric),
  ...costNames.map(costMetric),
  ...growthNames.map(growthMetric),
  uncontended('throughput', 'ThroughputHz', 'hz', (free, run) =>
    free.throughputHz === null || hasNoFreeRate(run) || free.standstillMs !== undefined
      ? 'the measurement was too short, or lockbench was suspended during it'
      : free.throughputHz,
  ),
  ...statistics.map((statistic) =>
    uncontended(
      `wait.${statistic}`,
      `Wait${fieldSuffix(statistic)}`,
      statistic === 'count' ? 'count' : 'us',
      (free, run) => figureOf('uncontended.wait', statistic, free.acquireUs, run),
    ),
  ),
  uncontended('failed', 'FailedShare', 'ratio', (free) => free.failedShare ?? 'no request has finished'),
];

export const metrics = allMetrics.map(unlessCalls);

export function metricNamed(name: string): Metric | undefined {
  return metrics.find((metric) => metric.name === name);
}

/** Returns true if the run ended before the contended phase. Such a run has no metrics. */
export function endedBeforeMetrics({ repeats, freeKey }: RunResult): boolean {
  return repeats.length === 0 && freeKey !== null;
}

/** Returns the value of a metric, or a text that explains why there is no value. */
export function valueOrReason(
  { of, isUncontended }: Pick<Metric, 'of' | 'isUncontended'>,
  run: RunResult,
): number | string {
  return endedBeforeMetrics(run) && isUncontended !== true ? 'the run ended before the contended phase' : of(run);
}

/** Returns the value of a metric, or null if it has none. */
export function valueOf(metric: Pick<Metric, 'of' | 'isUncontended'>, run: RunResult): number | null {
  const value = valueOrReason(metric, run);
  return typeof value === 'number' ? value : null;
}

type FieldsOfRounds = Pick<
  RunResult,
  'throughputHz' | 'handoffHz' | 'attempts' | 'grants' | 'unknown' | 'commandsPerGrant' | 'roundTripsPerGrant'
>;

/** Calculates the summary fields that combine all measurements of a run, such as the throughput. */
export function combineRounds(rounds: readonly Round[]): FieldsOfRounds {
  const combined = metrics.flatMap(({ name, field, ofRounds }) =>
    ofRounds ? [[field ?? name, ofRounds(rounds)]] : [],
  );
  return Object.fromEntries(combined) as FieldsOfRounds;
}

/**
 * Returns the minimum number of samples for a percentile metric, such as 1000 for `wait.p99`. Returns 0 for other
 * metrics.
 * @param samplesAbove How many of the samples must be expected above the percentile.
 */
export function neededSamples(metric: string, samplesAbove = minSamplesAbove): number {
  const digits = /\.p(\d+)$/.exec(metric)?.[1];
  return digits === undefined ? 0 : Math.round(samplesAbove / (1 - Number(`0.${digits}`)));
}

/** Returns whether a metric is a latency, such as `acquire.p99`. */
export function isLatency(metric: string): boolean {
  return latencyNames.some((latency) => metric.startsWith(`${latency}.`));
}

function rate(run: RunResult, hz: number | null): number | string {
  return hz === null || hasNoRate(run) ? 'no acquire finished within the measured time. Use a longer --duration' : hz;
}

function jobsIn({ jobsInWindow, grantsInWindow }: Round): number {
  return jobsInWindow ?? grantsInWindow;
}

function medianRate(countOf: (round: Round) => number): (rounds: readonly Round[]) => number | null {
  return (rounds) => (rounds.length === 0 ? null : median(rounds.map((one) => (countOf(one) * 1000) / windowMs(one))));
}

function counter(name: 'attempts' | 'grants' | 'unknown', help: string): Metric {
  const ofRounds = (rounds: readonly Round[]): number => sum(rounds, ({ measured }) => measured[name]);
  return { name, help, unit: 'count', ofRounds, of: (run) => run[name] ?? unknownCause };
}

function perGrant(what: 'commands' | 'roundTrips', help: string): Metric {
  const name = `${what}PerGrant` as const;
  return {
    name,
    help,
    unit: 'number',
    ofRounds(rounds) {
      const grants = sum(rounds, ({ history }) => history.counters.grants);
      // If records are missing, for example because a worker died, the command count is incomplete and is not used.
      const counts = rounds.map((round) => (round.history.lost.length === 0 ? round[what] : null));
      const overall = sentPerGrant(counts, grants);
      const measured = rounds.flatMap((round) => round.measuredTraffic ?? []);
      return overall === null || measured.length < rounds.length ? overall : perMeasuredCycle(what, measured, overall);
    },
    // No lock is acquired without a command, so 0 means "not counted" too.
    of: (run) => run[name] || whyNotCounted(run),
  };
}

function whyNotCounted({ topology, grants, grantsInWindow, verdicts }: RunResult): string {
  if (topology.kind === 'none') return 'this strategy uses no servers';
  if (grants + grantsInWindow === 0) return nobodyGotIt;
  if (grantsInWindow === 0) return 'no acquire finished within the measured time. Use a longer --duration';
  const isIncomplete = verdicts.some(({ evidence }) =>
    evidence.some((one) => one.kind === 'reason' && one.what === 'records-missing'),
  );
  return isIncomplete
    ? 'the commands of a worker that failed were not counted'
    : 'this lock has its own connections to the servers, and lockbench cannot see their commands';
}

function refused(why: keyof RunResult['refused'], help: string): Metric {
  return {
    name: `refused.${why}`,
    help: `share of the attempts that failed ${help}`,
    unit: 'ratio',
    field: null,
    of: ({ attempts, refused: { [why]: count } }) =>
      attempts === 0 ? 'no client tried to acquire the lock' : count === null ? unknownCause : count / attempts,
  };
}

function holdMetric(statistic: (typeof statistics)[number]): Metric {
  return {
    name: `hold.${statistic}`,
    help: 'application tests: how long a lock is held, for the key pattern with the highest value',
    unit: 'us',
    field: null,
    of({ calls }) {
      const locks = calls?.locks ?? [];
      const rare = locks.find(({ holdUs }) => holdUs[statistic] === null);
      if (rare?.holdUs.count === 0) return `${rare.pattern} was never released`;
      if (rare !== undefined)
        return `${rare.pattern} was released only ${formatCount(rare.holdUs.count)} times. Use a longer run, or hold.max`;
      return locks.length === 0
        ? 'this run has no calls that use a lock that lockbench recognises'
        : Math.max(...locks.map(({ holdUs }) => holdUs[statistic]!));
    },
  };
}

function costMetric(name: CostName): Metric {
  const { unit } = costKinds[name];
  const help = `adapters, on the simulated clock: ${costLabels[name]}`;
  return { name, help, unit, field: null, of: ({ lockTest }) => costOrReason(name, lockTest?.costs) };
}

function growthMetric(name: GrowthName): Metric {
  const { unit } = growthKinds[name];
  const help = `adapters, on the simulated clock: ${growthLabels[name]}`;
  return { name, help, unit, field: null, of: ({ lockTest }) => countedOrReason(name, lockTest ?? {}) };
}

/** Returns a cost, or a figure at the large value of its condition. If there is no value, returns the reason as text. */
export function countedOrReason(name: string, { costs, growth }: Pick<LockTest, 'costs' | 'growth'>): number | string {
  if (!(name in growthKinds) || growth === undefined)
    return costOrReason(name as CostName, name in growthKinds ? undefined : costs);
  const why = growth.missing[name as GrowthName] ?? 'its condition does not apply to this lock';
  return growth.figures.find((one) => one.name === name)?.large ?? `this metric could not be counted, because ${why}`;
}

/** Returns the average of a cost metric, such as round trips. If there is no value, returns the reason as text. */
export function costOrReason(name: CostName, costs: Costs | undefined): number | string {
  if (costs === undefined) return 'costs are counted only for an adapter that can run on the simulated clock';
  const values = costs.values[name];
  if (values === undefined)
    return `this cost could not be counted, because ${costs.skipped?.[name] ?? costs.whyMissing ?? 'it does not apply to this lock'}`;
  return Number((sum(values) / values.length).toFixed(3));
}

function uncontended(
  name: string,
  field: string,
  unit: MetricUnit,
  of: (free: FreeKey, run: RunResult) => number | string,
): Metric {
  return {
    name: `uncontended.${name}`,
    help: `${name} while each client has its own key`,
    unit,
    field: `uncontended${field}`,
    isUncontended: true,
    of: (run) => (run.freeKey === null ? 'this run has no uncontended phase' : of(run.freeKey, run)),
  };
}

function fieldSuffix(statistic: string): string {
  return `${statistic[0].toUpperCase()}${statistic.slice(1)}${statistic === 'count' ? '' : 'Us'}`;
}

function latencyMetric(latency: LatencyName, statistic: (typeof statistics)[number]): Metric {
  const name = `${latency}.${statistic}`;
  const unit = statistic === 'count' ? 'count' : 'us';
  const shown = shownLatencies[name];
  return {
    name,
    help: latencyHelp[latency],
    unit,
    field: latency + fieldSuffix(statistic),
    ...(shown && { column: { title: `${latency} ${statistic}`, group: latency, head: ['', statistic], ...shown } }),
    ...((latency === 'wait' || latency === 'acquire') && {
      ofRound: (round) => round[`${latency}Us`][statistic] ?? null,
    }),
    of: (run) => figureOf(latency, statistic, latency === 'wait' ? run.waitUs : run.latencyUs[latency], run),
  };
}

/** Safety margin for the `--duration` that is suggested when there are too few samples. The next run may be slower. */
const safetyFactor = 1.2;

function figureOf(
  latency: string,
  statistic: (typeof statistics)[number],
  summary: LatencySummary,
  { operations, replay }: RunResult,
): number | string {
  if (summary.count === 0 && summary[statistic] === null) return `no ${latency} latency was measured`;
  const needed = neededSamples(`${latency}.${statistic}`);
  if (summary.count >= needed) return summary[statistic] ?? `${latency}.${statistic} was not recorded`;
  const factor = Math.ceil((safetyFactor * needed) / summary.count);
  // A replay never repeats a row.
  const period = replay === undefined ? 'a --duration that is' : 'a recording and a --duration that are';
  const longer = operations === null ? `${period} ${factor} times as long` : `--operations ${factor * operations}`;
  return (
    summary[statistic] ??
    `${latency}.${statistic} needs ${formatCount(needed)} samples, and this run has only ${formatCount(summary.count)}. Use ${longer}`
  );
}

function trialsViolated(run: RunResult): number | string {
  if (run.trials === null) return 'this metric is only measured with the option --trials, such as --trials 20';
  const all = violations(run);
  return run.trials.violated === 0 && typeof all === 'string' ? all : run.trials.violated;
}

function violations(run: RunResult): number | string {
  const { violations: count, whyUntested } = assess(run);
  if (count !== null) return count;
  if (whyUntested !== 'not-checked') return 'the safety checks of this run are inconclusive';
  return subjectOf(run).words.unchecked;
}
