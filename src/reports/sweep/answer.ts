/** The answer of a sweep: the values that passed, or those with the lowest p99 and the highest throughput. */
import { formatRate, formatUs } from '../../base/units.js';
import { countOf, firstFew, inWords } from '../../base/words.js';
import { exitCodes, type ResultAssessment, type RunResult, type RunStatus } from '../../contract/index.js';
import { statusOf } from '../../measure/metrics/status.js';
import { rankedTails } from '../../measure/metrics/tail.js';
import { settingsText } from '../../measure/sweeps/runs.js';
import { type Sweep } from '../../measure/sweeps/sweep.js';
import { subjectOf } from '../../rules/subject.js';
import { briefTroubleOf, troubleText } from '../benchmark/exit-line.js';
import { isLoadWarning } from '../benchmark/load-warnings.js';
import { metricCell } from '../benchmark/main-table.js';
import { hasPassed, throughputOf } from '../benchmark/run-facts.js';
import { unrankedTexts } from '../benchmark/speed.js';
import { capitalised } from '../shared/text.js';
import { measuredLocks, resultsOf, type Measured } from './measured.js';
import type { SubjectReport } from '../benchmark/common-page.js';
import { hasGoal, assessValue } from './results.js';
import { tiedWith } from './intervals.js';

/** A sentence counts its further values after this many. */
const mostValues = 12;

/** Returns text such as "--ttl 500ms and 1s". */
function valuesText<T extends Pick<Measured, 'settings'>>(
  of: readonly T[],
  suffixOf: (one: T) => string = () => '',
): string {
  const texts = of.map((one, at) => {
    const values = Object.values(one.settings);
    return (at > 0 && values.length === 1 ? values[0] : settingsText(one.settings)) + suffixOf(one);
  });
  return inWords(firstFew(texts, mostValues));
}

/** Names what went wrong in a run that exits with 0, because a reader is likely to choose its value. */
function drawbacksOf(measured: Measured): string {
  const { run } = measured;
  const outage = metricCell('outage', run);
  const drawbacks = [
    troubleText(assessFaultResult(measured), [run]),
    outage.value && `outage ${outage.text}`,
    subjectOf(run).recordsHolders && run.cutShortJobs && `${countOf(run.cutShortJobs, 'job')} cut short`,
  ].filter(Boolean);
  return drawbacks.length === 0 ? '' : ` (${drawbacks.join('; ')})`;
}

/** Assesses a value without the warnings about its load, which say nothing about how it coped with a fault. */
function assessFaultResult(one: Measured): ResultAssessment {
  const { status, warnings: all } = assessValue(one);
  const warnings = all.filter((warning) => !isLoadWarning(warning, [one.run]));
  return { status: status === 'WARN' ? statusOf(exitCodes.ok, warnings) : status, warnings };
}

/** Says which values had which result, the worst result first. A warning is named by its reason, as in "Did not recover". */
function outcomeText(measured: readonly Measured[]): string {
  const statusIn = (one: Measured): RunStatus => assessFaultResult(one).status;
  // A value that ends in WARN has not passed, but chance can decide which values get a warning about the load.
  const hasLoadWarning = measured.some((one) => statusIn(one) === 'PASS' && assessValue(one).status === 'WARN');
  const words = {
    FAIL: 'failed',
    INCONCLUSIVE: 'inconclusive',
    PASS: hasLoadWarning ? 'survived the fault' : 'passed',
  };
  const resultWords = (one: Measured): string => {
    const result = assessFaultResult(one);
    return capitalised(result.status === 'WARN' ? (briefTroubleOf(result) ?? 'warning') : words[result.status]);
  };
  const order: readonly RunStatus[] = ['FAIL', 'INCONCLUSIVE', 'WARN', 'PASS'];
  const sorted = order.flatMap((status) => measured.filter((one) => statusIn(one) === status));
  return [...Map.groupBy(sorted, resultWords)]
    .map(([text, of]) => `${text} with ${statusIn(of[0]) === 'PASS' ? valuesText(of, drawbacksOf) : valuesText(of)}.`)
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
  const tailRuns = tails.map(({ run }) => run);
  const tiedTails = tails.length === 0 ? [] : (tiedWith(tailRuns[0], tailRuns, 'p99') ?? []);
  const withTies = (tied: readonly RunResult[]): string =>
    tied.length === 0 ? '' : `, but this run cannot tell that from ${valuesOf(tied)}`;
  const lowest = tails
    .slice(0, 1)
    .map(({ run, p99Us }) => `${formatUs(p99Us)} with ${winner(run)}${withTies(tiedTails)}`);
  const clauses = [...lowest, ...unrankedTexts(runs, valuesOf)].join('; ');
  // At one given rate, all values that keep up have the same throughput.
  const hasOneRate = runs.every(({ load }) => load.targetHz !== null && load.targetHz === runs[0].load.targetHz);
  const [fastest] = runs.toSorted((a, b) => (throughputOf(b) ?? 0) - (throughputOf(a) ?? 0));
  const highest = `${formatRate(throughputOf(fastest))} with ${winner(fastest)}`;
  const tied = tiedWith(fastest, runs, 'throughput') ?? [];
  const rateLead = tied.length === 0 ? 'Highest throughput in this run' : 'No throughput is clearly the highest';
  const throughput = hasOneRate ? [] : [`${rateLead}: ${highest}${withTies(tied)}.`];
  const tailLead = tiedTails.length === 0 ? 'Lowest p99 in this run' : 'No p99 is clearly the lowest';
  if (tails.length > 0) return [`${tailLead}: ${clauses}.`, ...throughput];
  const lacksSamples = runs.every(({ waitUs }) => waitUs.p99 === null);
  return [
    ...throughput,
    lacksSamples ? 'Too few samples for a p99: use a longer --duration.' : `The p99 was ${clauses}.`,
  ];
}

/** Ranks the application tests of each run, because the question is which design wins at which load. */
function rankingsOf(sweep: Sweep, report: Pick<SubjectReport, 'ranking'>): readonly string[] {
  return resultsOf(sweep).flatMap(({ settings, result }) => {
    const texts = report.ranking?.(result) ?? [];
    return texts.length === 0 ? [] : `With ${settingsText(settings)}: ${texts.join(' ')}`;
  });
}

export interface SweepAnswer {
  /** Says which values passed. Empty if the sweep had no threshold, fault or failure. */
  readonly verdicts: readonly string[];
  readonly best: readonly string[];
  readonly missing: readonly string[];
}

export function sweepAnswer(sweep: Sweep, report: Pick<SubjectReport, 'ranking'> = {}): SweepAnswer {
  const locks = [...measuredLocks(sweep)];
  const runs = locks.flatMap(([, measured]) => measured.map(({ run }) => run));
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
  const bestValues = hasGoal(runs) ? [] : forEachLock(rankPassed);
  const missing = sweep.runs.filter(({ result }) => result === null);
  return {
    verdicts: hasGoal(runs) || !runs.every(hasPassed) ? forEachLock((measured) => [outcomeText(measured)]) : [],
    best: isAppComparison ? rankingsOf(sweep, report) : bestValues,
    missing: missing.length === 0 ? [] : [`Not measured: ${valuesText(missing)}.`],
  };
}
