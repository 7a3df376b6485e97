/** The answer of a sweep: the values that passed, or those with the lowest p99 and the highest throughput. */
import { formatRate, formatUs } from '../../base/units.js';
import { exitCodes, type RunResult } from '../../contract/index.js';
import { assess, exitCodeOf, isSafetyInconclusive } from '../../measure/metrics/assessment.js';
import { rankedTails } from '../../measure/metrics/tail.js';
import { settingsText, type Sweep } from '../../measure/sweeps/sweep.js';
import { subjectOf } from '../../rules/subject.js';
import { exitLineOf } from '../benchmark/exit-line.js';
import { isUndecided } from '../benchmark/facts.js';
import { metricCell } from '../benchmark/main-table.js';
import { hasFaults, hasPassed, throughputOf } from '../benchmark/run-facts.js';
import { unrankedTexts } from '../benchmark/speed.js';
import { countOf, inWords } from '../shared/text.js';
import { measuredLocks, resultsOf, type Measured } from './measured.js';
import { appsRanking } from '../benchmark/apps-ranking.js';

const outcomes = ['Failed', 'Inconclusive', 'Passed'] as const;
type Outcome = (typeof outcomes)[number];

/** A sentence counts its further values after this many. */
const mostValues = 12;

/** Returns text such as "--ttl 500ms and 1s". */
function valuesText<T extends Pick<Measured, 'settings'>>(
  of: readonly T[],
  suffixOf: (one: T) => string = () => '',
): string {
  const texts = of.slice(0, mostValues).map((one, at) => {
    const values = Object.values(one.settings);
    return (at > 0 && values.length === 1 ? values[0] : settingsText(one.settings)) + suffixOf(one);
  });
  return inWords(of.length > mostValues ? [...texts, `${of.length - mostValues} more`] : texts);
}

/** Names what went wrong in a run that has passed, because a reader is likely to choose its value. */
function drawbacksOf({ run }: Measured): string {
  const outage = metricCell('outage', run);
  const drawbacks = [
    exitLineOf(exitCodes.ok, [run]).exitWarning,
    outage.value && `outage ${outage.text}`,
    subjectOf(run).recordsHolders && run.cutShortJobs && `${countOf(run.cutShortJobs, 'job')} cut short`,
  ].filter(Boolean);
  return drawbacks.length === 0 ? '' : ` (${drawbacks.join('; ')})`;
}

function outcomeOfRun(run: RunResult, isIncomplete: boolean): Outcome {
  const exitCode = exitCodeOf([run], isIncomplete);
  if (exitCode === exitCodes.invalid) return 'Inconclusive';
  if (exitCode !== exitCodes.ok) return 'Failed';
  const lacksTest = isSafetyInconclusive(run) || (assess(run).violations === null && run.thresholds.length === 0);
  if (hasFaults([run]) && lacksTest) return 'Inconclusive';
  return run.thresholds.some((threshold) => isUndecided(threshold, run)) ? 'Inconclusive' : 'Passed';
}

function outcomeText(measured: readonly Measured[]): string {
  const found = measured.map(({ run, isIncomplete }) => outcomeOfRun(run, isIncomplete));
  return outcomes
    .filter((outcome) => found.includes(outcome))
    .map((outcome) => {
      const of = measured.filter((_, at) => found[at] === outcome);
      return `${outcome} with ${outcome === 'Passed' ? valuesText(of, drawbacksOf) : valuesText(of)}.`;
    })
    .join(' ');
}

function bestTexts(measured: readonly Measured[]): readonly string[] {
  const runs = measured.map(({ run }) => run);
  const valuesOf = (some: readonly RunResult[]): string => valuesText(measured.filter(({ run }) => some.includes(run)));
  const winner = (best: RunResult): string =>
    valuesText(
      measured.filter(({ run }) => run === best),
      drawbacksOf,
    );
  const tails = rankedTails(runs);
  const lowest = tails.slice(0, 1).map(({ run, p99Us }) => `${formatUs(p99Us)} with ${winner(run)}`);
  const clauses = [...lowest, ...unrankedTexts(runs, valuesOf)].join('; ');
  // At one given rate, all values that keep up have the same throughput.
  const hasOneRate = runs.every(({ load }) => load.targetHz !== null && load.targetHz === runs[0].load.targetHz);
  const [fastest] = runs.toSorted((a, b) => (throughputOf(b) ?? 0) - (throughputOf(a) ?? 0));
  const highest = `${formatRate(throughputOf(fastest))} with ${winner(fastest)}`;
  const throughput = hasOneRate ? [] : [`Highest throughput in this run: ${highest}.`];
  if (tails.length > 0) return [`Lowest p99 in this run: ${clauses}.`, ...throughput];
  const lacksSamples = runs.every(({ waitUs }) => waitUs.p99 === null);
  return [
    ...throughput,
    lacksSamples ? 'Too few samples for a p99: use a longer --duration.' : `The p99 was ${clauses}.`,
  ];
}

/** Ranks the application tests of each run, because the question is which design wins at which load. */
function rankingsOf(sweep: Sweep): readonly string[] {
  return resultsOf(sweep).flatMap(({ settings, result }) => {
    const texts = appsRanking(result);
    return texts.length === 0 ? [] : `With ${settingsText(settings)}: ${texts.join(' ')}`;
  });
}

export interface SweepAnswer {
  /** Says which values passed. Empty if the sweep had no threshold, fault or failure. */
  readonly verdicts: readonly string[];
  readonly best: readonly string[];
  readonly missing: readonly string[];
}

export function sweepAnswer(sweep: Sweep): SweepAnswer {
  const locks = [...measuredLocks(sweep)];
  const runs = locks.flatMap(([, measured]) => measured.map(({ run }) => run));
  const hasGoal = hasFaults(runs) || runs.some(({ thresholds }) => thresholds.length > 0);
  const forEachLock = (textsOf: (measured: readonly Measured[]) => readonly string[]): readonly string[] =>
    locks.flatMap(([name, measured]) => {
      const texts = textsOf(measured);
      return locks.length === 1 || texts.length === 0 ? texts : `${name}: ${texts.join(' ')}`;
    });
  const rankPassed = (measured: readonly Measured[]): readonly string[] => {
    const passed = measured.filter(({ run, isIncomplete }) => hasPassed(run) && !isIncomplete);
    return passed.length < 2 ? [] : bestTexts(passed);
  };
  const isAppComparison = runs.some(({ appTest }) => appTest !== undefined);
  const bestValues = hasGoal ? [] : forEachLock(rankPassed);
  const missing = sweep.runs.filter(({ result }) => result === null);
  return {
    verdicts: hasGoal || !runs.every(hasPassed) ? forEachLock((measured) => [outcomeText(measured)]) : [],
    best: isAppComparison ? rankingsOf(sweep) : bestValues,
    missing: missing.length === 0 ? [] : [`Not measured: ${valuesText(missing)}.`],
  };
}
