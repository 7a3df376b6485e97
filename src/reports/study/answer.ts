/** Writes the summary for a series of benchmarks with different option values (a study). */
import { exitCodes, type Result, type RunResult } from '../../contract/index.js';
import { formatCount, formatMs, formatNumber, formatSettingMs, formatUs } from '../../base/units.js';
import { median } from '../../base/statistics.js';
import { heldTwice } from '../../judge/checks/shared/run-checks.js';
import { tripsToLock } from '../../measure/metrics/estimate.js';
import { invalidity, rateReached } from '../../measure/metrics/run-validity.js';
import { settingsText, type Study } from '../../measure/studies/study.js';
import { failureAnswer, safetyAnswer } from '../benchmark/answer.js';
import { runsWithoutLock } from '../benchmark/contestant.js';
import { groupBy, inWords, plural } from '../shared/text.js';
import { isValid, measuredLocks, resultsOf, without, type Measured } from './measured.js';
import { loadAnswer, searchAnswer } from './rate-answer.js';
import { countText, hasCosts } from '../benchmark/costs.js';

/**
 * Minimum factor between two waiting times that counts as a clear difference. Smaller ones can be noise, because the
 * runs happen at different times.
 */
const clearFactor = 2;
/** The report blames `--hold` for limited throughput only if the lock is held for at least this share of the time. */
const busyShare = 0.5;

export function studyAnswer(study: Study): readonly string[] {
  const { options } = study;
  const locks = [...measuredLocks(study).values()].filter(([{ run }]) => !runsWithoutLock(run));
  const measured = locks.flat();
  // If several options vary, the summary gives one example per option instead of one per lock.
  const isRateVaried = options.some(({ name }) => name === 'rate');
  const compared = options.length === 1 || measured.length === 0 ? locks : [measured];
  const rates = study.thresholds !== undefined ? searchAnswer(study) : isRateVaried ? loadAnswer(study) : [];
  return [
    ...failures(study, rates.length > 0),
    ...rates,
    ...options
      .filter(({ name }) => name !== 'rate' || rates.length === 0)
      .flatMap(({ name }) => compared.flatMap((of) => [...costAnswer(name, of), waitAnswer(name, of)])),
    ...limitAnswer(measured.map(({ run }) => run).filter(isValid)),
    ...cleanAnswer(study, measured),
  ];
}

/**
 * Returns a sentence for each kind of failure: violations, invalid results and missed thresholds.
 * @param hasRateAnswer True skips runs with too high a rate, because the summary already covers them
 */
function failures(study: Study, hasRateAnswer: boolean): readonly string[] {
  const results = resultsOf(study);
  return (
    [
      [exitCodes.violation, 'work went wrong'],
      [exitCodes.invalid, 'the results are not valid'],
      [exitCodes.threshold, 'a threshold was not met'],
    ] as const
  ).flatMap(([code, words]) => {
    const failed = results.filter(
      ({ result }) =>
        result.exitCode === code && (code === exitCodes.violation || !hasRateAnswer || !isRateTooHigh(study, result)),
    );
    if (failed.length === 0) return [];
    const [{ settings, result }] = failed;
    const [reason] = failureAnswer(result.runs);
    return [
      `In ${failed.length} of ${results.length} ${plural(results.length, 'run')}, ${failed.length === 1 ? 'with' : 'for example with'} ${settingsText(settings)}, ${words}.${reason === undefined ? '' : ` ${reason}`}`,
    ];
  });
}

/**
 * Returns whether a run failed only because its `--rate` was too high. In a search for the maximum rate, every failure
 * counts as such.
 */
function isRateTooHigh({ thresholds }: Study, { runs }: Result): boolean {
  if (thresholds !== undefined) return true;
  return !runs.every(rateReached) && runs.every((run) => invalidity(run).length === (rateReached(run) ? 0 : 1));
}

/** The costs of a free lock, each with the factor that counts as a difference. Counts are exact, and times are not. */
const costs = [
  ['acquireWaits', 1.1, (count: number) => `${countText(count)} ${plural(count, 'round trip')}`],
  ['commandsPerGrant', 1.1, (count: number) => `${countText(count)} commands`],
  ['clientCpuUs', clearFactor, (us: number) => `${formatUs(us)} of client CPU`],
  ['busiestServerCpuUs', clearFactor, (us: number) => `${formatUs(us)} of server CPU`],
] as const;

/** Returns a sentence about the first cost of a free lock that an option changes. */
function costAnswer(option: string, measured: readonly Measured[]): readonly string[] {
  const valid = measured.filter(({ run }) => isValid(run) && hasCosts(run));
  const groups = groupBy(valid, ({ settings, run }) =>
    [run.strategy, settingsText(without(settings, option))].filter(Boolean).join(' with '),
  );
  for (const [name, factor, words] of costs)
    for (const [subject, all] of groups) {
      const costOf = ({ run }: Measured): number =>
        (name === 'acquireWaits' ? tripsToLock(run) : run.freeKey?.[name]) ?? 0;
      const known = all.filter(costOf).sort((a, b) => costOf(a) - costOf(b));
      const told = (one: Measured): string => `${words(costOf(one))} with --${option} ${one.settings[option]}`;
      if (known.length > 1 && costOf(known.at(-1)!) >= factor * costOf(known[0]))
        return [`${subject}: a free lock costs ${told(known[0])}, but ${told(known.at(-1)!)}.`];
    }
  return [];
}

/** Runs of the same lock that differ only in one option. The run with the shortest waiting time comes first. */
type Comparable = readonly Measured[];

/**
 * Describes how an option changes the p90 waiting time. Uses p90, because the median can stay low while an unfair lock
 * starves some clients.
 */
function waitAnswer(option: string, measured: readonly Measured[]): string {
  const valid = measured.filter(({ run }) => isValid(run));
  const known = valid.filter(({ run }) => run.waitUs.p90 !== null);
  const groups: readonly Comparable[] = groupBy(
    known,
    ({ settings, run }) => `${run.strategy} ${settingsText(without(settings, option))}`,
  )
    .map(([, of]) => of.sort((a, b) => highWaitUs(a) - highWaitUs(b)))
    .filter((of) => of.length > 1);
  const locks = inWords([...new Set(measured.map(({ run }) => run.strategy))]);
  const invalid = measured.length - valid.length;
  if (groups.length === 0 && invalid > 0)
    return `${locks}: not decided: how --${option} changes the waiting time, because ${invalid} of ${measured.length} results ${plural(invalid, 'is', 'are')} not valid.`;
  if (groups.length === 0)
    return `${locks}: the runs are too short to show how --${option} changes the waiting time. Use a longer --duration.`;
  const rare = valid.find((one) => !known.includes(one));
  const missing =
    rare &&
    `the run with ${settingsText(rare.settings)} had too few requests for a p90. Its mean wait is ${formatUs(rare.run.waitUs.mean)}.`;
  const factors = groups.map((of) => highWaitUs(of.at(-1)!) / Math.max(1, highWaitUs(of[0])));
  if (missing !== undefined && median(factors) < clearFactor)
    return `${locks}: not decided: how --${option} changes the waiting time, because ${missing}`;
  if (median(factors) < clearFactor)
    return `${locks}: --${option} makes no clear difference to how long clients wait for ${valid[0].run.freeKey === null ? 'the lock' : 'one busy lock'}${invalid === 0 ? '' : `, in the ${valid.length} of ${measured.length} results that are valid`}.`;
  const differenceUs = (of: Comparable): number => highWaitUs(of.at(-1)!) - highWaitUs(of[0]);
  const example = groups.reduce((a, b) => (differenceUs(b) > differenceUs(a) ? b : a));
  const [shortest, longest] = [example[0], example.at(-1)!];
  const others = settingsText(without(shortest.settings, option));
  const { fairness, contenders, strategy } = longest.run;
  const unlucky = !fairness.starved
    ? ''
    : ` In that run, ${fairness.starved} of ${contenders} clients never got the lock.`;
  return (
    `${strategy}${others === '' ? '' : ` with ${others}`}: 9 of 10 requests wait less than ` +
    `${formatUs(highWaitUs(shortest))} with --${option} ${shortest.settings[option]}, but up to ` +
    `${formatUs(highWaitUs(longest))} with --${option} ${longest.settings[option]}.${unlucky}${missing === undefined ? '' : ` But ${missing}`}`
  );
}

function highWaitUs({ run }: Measured): number {
  return run.waitUs.p90!;
}

/**
 * Returns a sentence if the hold time (`--hold`) is the bottleneck. For example, a hold time of 10 ms allows at most
 * 100 acquires per second.
 */
function limitAnswer(runs: readonly RunResult[]): readonly string[] {
  const limited = runs.filter((run) => {
    const { holdMs, thinkMs, contenders, load, keys, workload, throughputHz } = run;
    if (workload !== 'hold' || keys !== 1 || holdMs === 0 || throughputHz === null) return false;
    const wantedHz = load.targetHz ?? (1000 * contenders) / (holdMs + thinkMs);
    return wantedHz > limitHz(run) && throughputHz <= limitHz(run) && throughputHz >= busyShare * limitHz(run);
  });
  if (limited.length === 0) return [];
  const most = limited.reduce((a, b) => (b.holdMs * b.contenders > a.holdMs * a.contenders ? b : a));
  const { holdMs, thinkMs, contenders, load } = most;
  const waitMs = (contenders - 1) * holdMs - thinkMs;
  const turns =
    load.targetHz === null
      ? `After each lock, a client pauses for ${formatSettingMs(thinkMs)} (--think). With ${contenders} clients, it then waits about ${formatMs(waitMs)} for its next turn.`
      : `But the clients ask for ${formatNumber(load.targetHz)} locks per second.`;
  return [
    `Each client holds the lock for ${formatSettingMs(holdMs)}, so no lock design can give more than ${formatCount(limitHz(most))} locks per second. ${turns}`,
  ];
}

function limitHz({ holdMs }: RunResult): number {
  return 1000 / holdMs;
}

function cleanAnswer(study: Study, measured: readonly Measured[]): readonly string[] {
  const [first] = resultsOf(study);
  const open = measured.filter(({ run }) => heldTwice(run) === 'not decided');
  if (open.length > 0)
    return [
      `${settingsText(open[0].settings)}: it is not decided whether two clients held the lock ${open[0].run.strategy} at the same time.`,
    ];
  if (measured.length === 0 || measured.some(({ run }) => heldTwice(run) !== 'never')) return [];
  return safetyAnswer({ ...first.result, runs: measured.map(({ run }) => run) }).slice(-1);
}
