/**
 * Implements `--rate max`, which finds the highest request rate that a lock carries, and at which it meets its thresholds.
 * The search doubles the rate until the lock fails, and then continues as a binary search. If several locks need a test
 * at the same rate, one run measures all of them.
 */
import {
  exitCodes,
  LockbenchError,
  mostSeriousExitCode,
  type Hold,
  type Plan,
  type Result,
  type RunResult,
} from '../../contract/index.js';
import { longestJobMs } from '../../rules/hold.js';
import { withRoundReplanned } from '../../rules/waiting-load.js';
import { overloadOfRun } from '../metrics/run-validity.js';
import { type SweepRun } from './runs.js';
import { usesOwnServers, type FinishedRuns, type PlannedSweep, type Sweep } from './sweep.js';
import { runsOfPlan } from '../../rules/failover-runs.js';
import { assess } from '../metrics/assessment.js';
import { longestSamplingMs } from '../../rules/limits.js';
import { shortestReplayMs, withRate } from '../../rules/replay.js';

/** Initial request rate, per second. At this rate, a run of ten seconds has enough samples for the 99th percentile. */
export const firstHz = 200;
/** First request rate on the user's own servers. It is low, because other programs may depend on these servers. */
const firstOwnHz = 25;
const lowestHz = 1;
const highestHz = 1_000_000;
/** A replay is slowed down to at most this multiple of its recorded rate. */
const lowestSpeed = 0.1;
/** The search ends when the lowest failing rate is at most 10 % above the highest passing rate. */
const precision = 1.1;
/** With jobs of different lengths, a run is this many times as long as the longest job, up to `longestRunMs`. */
const longestJobsPerRun = 25;
const longestRunMs = 60_000;

/** Returns the length in ms that each run of the search needs. In a shorter run, one long job decides the verdict. */
export function neededDurationMs(plan: Hold): number {
  if (plan.holdSpread === undefined) return 0;
  const seconds = Math.ceil((longestJobsPerRun * longestJobMs(plan)) / 1000);
  return Math.min(longestRunMs, 1000 * seconds);
}

export interface RatedRun {
  readonly rateHz: number;
  readonly run: RunResult;
  readonly result: Result;
}

/** Bounds of the binary search for a lock's highest request rate. Each field is null until a matching run exists. */
export interface RateRange {
  /** The run with the highest request rate that met all thresholds. */
  readonly met: RatedRun | null;
  /** The run with the lowest request rate that failed a threshold, or was invalid or incomplete. */
  readonly missed: RatedRun | null;
  /** The run with the highest request rate that had too few samples for a threshold. For example, a p99 needs 1,000. */
  readonly undecided: RatedRun | null;
}

export function rateRangeOf(runs: readonly SweepRun[], strategy: string): RateRange {
  const rated = runs
    .flatMap(({ settings, result }) =>
      (result?.runs ?? [])
        .filter((run) => run.strategy === strategy)
        .map((run): RatedRun => ({ rateHz: Number(settings['rate']), run, result: result! })),
    )
    .sort((a, b) => a.rateHz - b.rateHz);
  const isMissed = ({ run, result }: RatedRun): boolean =>
    result.partial ||
    // A threshold that lacks its long jobs is inconclusive, and a higher rate has more of them.
    assess({ ...run, thresholds: [] }).whyInvalid.length > 0 ||
    overloadOfRun(run) !== null ||
    run.thresholds.some(({ ok, observed }) => !ok && observed !== null);
  const isUndecided = (one: RatedRun): boolean => !isMissed(one) && one.run.thresholds.some(({ ok }) => !ok);
  return {
    met: rated.findLast((one) => !isMissed(one) && !isUndecided(one)) ?? null,
    missed: rated.find(isMissed) ?? null,
    undecided: rated.findLast(isUndecided) ?? null,
  };
}

/** Returns false if a run has no result, or an outside event such as the death of a server has made it invalid. */
export function isAboutRate({ result }: Pick<SweepRun, 'result'>): boolean {
  const evidence = result?.runs
    .flatMap(({ verdicts }) => verdicts.filter(({ check }) => check === 'assumptions'))
    .flatMap((one) => one.evidence);
  return evidence?.every(({ kind }) => kind !== 'text') ?? false;
}

/** The values that a search tries, as multiples of `unitHz`. */
interface Scale {
  readonly unitHz: number;
  readonly first: number;
  readonly lowest: number;
  readonly highest: number;
}

/** A replay is searched in multiples of its recorded rate. All rates use the same requests, which limits the range. */
function scaleOf(plan: Plan): Scale {
  const { replay } = plan;
  if (replay === undefined)
    return { unitHz: 1, first: usesOwnServers(plan) ? firstOwnHz : firstHz, lowest: lowestHz, highest: highestHz };
  const { recordedHz, lengthMs } = replay;
  const lowest = Math.min(1, Math.max(lowestSpeed, rounded(lengthMs / longestSamplingMs)));
  return {
    unitHz: recordedHz,
    first: 1,
    lowest,
    highest: Math.min(lengthMs / shortestReplayMs, highestHz / recordedHz),
  };
}

/** Returns the next rate to measure, or null if the search is complete. */
function nextRate(range: RateRange, plan: Plan): number | null {
  const scale = scaleOf(plan);
  const inUnits = (hz: number): number => withoutRoundingError(hz / scale.unitHz);
  const next = nextValue(inUnits(lowEnd(range)), range.missed && inUnits(range.missed.rateHz), scale);
  return next === null ? null : withoutRoundingError(next * scale.unitHz);
}

function nextValue(low: number, high: number | null, { first, lowest, highest }: Scale): number | null {
  if (high === null) return low === 0 ? first : 2 * low <= highest ? 2 * low : null;
  if (low === 0) return high > lowest ? Math.max(lowest, rounded(high / 2)) : null;
  return high / low <= precision ? null : rounded(Math.sqrt(low * high));
}

const withoutRoundingError = (value: number): number => Number(value.toPrecision(12));

function rounded(rateHz: number): number {
  return Number(rateHz.toPrecision(2));
}

function lowEnd({ met, undecided }: RateRange): number {
  return Math.max(met?.rateHz ?? 0, undecided?.rateHz ?? 0);
}

/** Estimates the number of runs left in the search. Returns null until both a lower and an upper bound are known. */
function runsLeft(range: RateRange): number | null {
  const lowHz = lowEnd(range);
  if (range.missed === null || lowHz === 0) return null;
  return Math.ceil(Math.log2(Math.max(1, Math.log(range.missed.rateHz / lowHz) / Math.log(precision))));
}

/**
 * Creates the search for the highest request rate that meets all thresholds.
 * @param plan Benchmark settings with the thresholds and all locks. Its request rate is ignored.
 * @param contendersAt Returns the number of clients in each worker for a rate. Default: the number in `plan`
 */
export function rateSearch(id: string, plan: Plan, contendersAt?: (rateHz: number) => number): PlannedSweep {
  const labels = plan.strategies.map(({ label }) => label);
  if (runsOfPlan(plan).length > labels.length)
    throw new LockbenchError(
      'BAD_ARGUMENT',
      '--rate max can search for only one kind of failover',
      'Choose one, such as --fault failover,how=crash.',
    );
  return {
    id,
    seed: plan.seed,
    name: 'rate-max',
    thresholds: plan.thresholds.map(({ text }) => text),
    next(finished: FinishedRuns) {
      const runs = [...finished.values()];
      // Stop the search if a run says nothing about its rate, because it would be mistaken for an overload.
      if (!runs.every(isAboutRate)) return null;
      const open = labels
        .map((label) => ({ label, range: rateRangeOf(runs, label) }))
        .filter(({ range }) => nextRate(range, plan) !== null);
      if (open.length === 0) return null;
      const rateHz = nextRate(open[0].range, plan)!;
      const wanted = open
        .filter(({ range }) => rateHz > lowEnd(range) && rateHz < (range.missed?.rateHz ?? Infinity))
        .map(({ label }) => label);
      const contenders = contendersAt?.(rateHz) ?? plan.contenders;
      const left = open.map(({ range }) => runsLeft(range));
      return {
        settings: { rate: String(rateHz) },
        plan: withRoundReplanned({
          ...withRate(plan, rateHz),
          contenders,
          strategies: plan.strategies.filter(({ label }) => wanted.includes(label)),
        }),
        later: left.includes(null) ? null : left.reduce((sum: number, count) => sum + count!, 0) - 1,
      };
    },
    content(finished: FinishedRuns): Pick<Sweep, 'options' | 'runs'> {
      const runs = [...finished.values()].sort((a, b) => Number(a.settings['rate']) - Number(b.settings['rate']));
      return { options: [{ name: 'rate', values: runs.map(({ settings }) => settings['rate']) }], runs };
    },
    exitCode(runs: readonly SweepRun[]) {
      // The search tries rates that are too high on purpose. The exit codes of such runs do not count as errors.
      const expected: readonly number[] = [exitCodes.threshold, exitCodes.invalid];
      const leastHz = withoutRoundingError(plan.replay?.recordedHz ?? 0);
      const isFound = labels.every((label) => (rateRangeOf(runs, label).met?.rateHz ?? -1) >= leastHz);
      return mostSeriousExitCode([
        isFound ? exitCodes.ok : exitCodes.threshold,
        ...runs.flatMap((run) =>
          run.exitCode === null || (isAboutRate(run) && expected.includes(run.exitCode)) ? [] : run.exitCode,
        ),
      ]);
    },
  };
}
