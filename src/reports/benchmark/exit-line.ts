/** The last line of a benchmark in a terminal. It says whether a CI job passes, which the tables do not show. */
import { formatPercent } from '../../base/units.js';
import { exitCodes, type RunResult } from '../../contract/index.js';
import { isSafetyInconclusive, assess } from '../../measure/metrics/assessment.js';
import { exportedAssessment } from '../../measure/metrics/exported.js';
import { failedShare } from '../../measure/metrics/failed.js';
import { hasUnderstatedWaits } from '../../measure/metrics/open-requests.js';
import { verdictOf } from '../shared/status.js';
import { rangeText } from '../shared/text.js';
import { runsWithoutLock, shortNamesOf } from './run-facts.js';
import { durationAdvice, unconfirmedText } from './starvation.js';
import { notableShare } from './waits.js';
import { starvedClients, starvedText } from './warnings.js';
import { programmingErrorsOf, programmingErrorsText } from './errors.js';
import { subjectOf } from '../../rules/subject.js';
import { outlastedText, outlastsLease } from './long-jobs.js';

/** Something that went wrong, but changes the exit code only if a threshold says so. */
interface Trouble {
  /** A threshold on this metric decides whether the trouble is acceptable. Missing if no threshold can. */
  readonly metric?: string;
  /** A threshold that fails on this trouble. Missing if there is none. */
  readonly threshold?: string;
  /** The trouble in a few words, for the result of one value of a sweep. */
  readonly brief: string;
  applies(run: RunResult): boolean;
  text(runs: readonly RunResult[]): string;
}

const uncontendedFailures = ({ freeKey }: RunResult): number => freeKey?.failedShare ?? 0;

const troubles: readonly Trouble[] = [
  {
    metric: 'outage',
    threshold: 'outage<1s',
    brief: 'did not recover',
    applies: (run) => exportedAssessment(run).neverRecovered,
    text: (runs) => `${shortNamesOf(runs)} did not recover`,
  },
  {
    brief: 'jobs outlasted their lease',
    applies: (run) => run.faults.length === 0 && outlastsLease(run),
    text: outlastedText,
  },
  {
    metric: 'failed',
    threshold: 'failed<1%',
    brief: 'requests failed',
    applies: (run) => (failedShare(run) ?? 0) >= notableShare,
    text: (runs) => `${rangeText(runs.map(failedShare), formatPercent)} of requests failed`,
  },
  {
    metric: 'uncontended.failed',
    threshold: 'uncontended.failed<1%',
    brief: 'uncontended requests failed',
    applies: (run) => uncontendedFailures(run) >= notableShare,
    text: (runs) => `${rangeText(runs.map(uncontendedFailures), formatPercent)} of uncontended requests failed`,
  },
  {
    metric: 'starved',
    threshold: 'starved==0',
    brief: 'clients starved',
    applies: (run) => starvedClients(run) > 0,
    text: starvedText,
  },
  {
    brief: 'too many requests were unfinished',
    // The warning about starved clients says the same, unless a threshold has removed it.
    applies: (run) => hasUnderstatedWaits(run) && (starvedClients(run) === 0 || hasThreshold(run, 'starved')),
    text: () => `the waits are only lower bounds`,
  },
  {
    brief: 'the code threw errors',
    applies: (run) => programmingErrorsOf(run).length > 0,
    text: programmingErrorsText,
  },
];

const hasThreshold = ({ thresholds }: RunResult, metric: string | undefined): boolean =>
  thresholds.some((one) => one.metric === metric && one.call === undefined);

/** Returns what went wrong without a threshold that allows it, and how to fail on it. Null if nothing did. */
function warningOf(runs: readonly RunResult[]): { readonly facts: string; readonly advice: readonly string[] } | null {
  const facts: string[] = [];
  const options: string[] = [];
  for (const { metric, threshold, applies, text } of troubles) {
    const affected = runs.filter((run) => applies(run) && !hasThreshold(run, metric));
    if (affected.length === 0) continue;
    const needsNames = runs.length > 1 && metric !== 'outage';
    facts.push(needsNames ? `${text(affected)} (${shortNamesOf(affected)})` : text(affected));
    if (threshold !== undefined) options.push(`--threshold '${threshold}'`);
  }
  if (facts.length === 0) return null;
  return { facts: facts.join('; '), advice: options.length === 0 ? [] : [`To fail on that, add ${options.join(' ')}`] };
}

/** Returns the worst reason why a run that exits with 0 ends in WARN, in a few words. Null if it ends in PASS. */
export function briefWarningOf(run: RunResult): string | null {
  if (runsWithoutLock(run)) return null;
  return troubles.find(({ applies, metric }) => applies(run) && !hasThreshold(run, metric))?.brief ?? null;
}

export function untestedTexts(runs: readonly RunResult[]): readonly string[] {
  const untested = runs.filter(isSafetyInconclusive).length;
  const where = untested === runs.length ? '' : ` in ${untested} of ${runs.length} runs`;
  return untested === 0 ? [] : [`Mutual exclusion was not tested${where}`];
}

/** Says which application tests had neither a `check()` nor a simulation. */
export function uncheckedDataTexts(runs: readonly RunResult[]): readonly string[] {
  const unchecked = runs.filter(
    (run) =>
      subjectOf(run).hasOwnCheck && assess(run).whyUntested === 'not-checked' && run.appTest?.whyUntested !== null,
  );
  if (unchecked.length === 0) return [];
  if (unchecked.some(({ appTest }) => appTest !== undefined))
    return [`Nothing checked the data of ${[...new Set(unchecked.map(({ design }) => design))].join(', ')}`];
  return ['Nothing checked the data: add a check() to the file, or search for race conditions with simulate'];
}

function outageTexts(runs: readonly RunResult[]): readonly string[] {
  const hasOutage = runs.some((run) => (run.course?.outages.length ?? 0) > 0 && !hasThreshold(run, 'outage'));
  if (hasOutage) return ["To fail on an outage, add --threshold 'outage<1s'"];
  return runs.some(({ cutOff }) => cutOff !== undefined) ? ['Some clients were cut off from the servers'] : [];
}

const inSentences = (texts: readonly string[]): string => `${texts.join('. ')}.`;

/** Returns the end of the line for a run that fails only because open requests could exceed its thresholds. */
function unconfirmedEnding(runs: readonly RunResult[]): string {
  const failed = runs.filter(({ thresholds }) => thresholds.some(({ ok }) => !ok));
  const areUnconfirmed = failed.every(({ thresholds }) => thresholds.every((one) => one.ok || one.isUnconfirmed));
  if (failed.length === 0 || !areUnconfirmed) return '';
  return `: ${inSentences([unconfirmedText(failed), ...durationAdvice(failed)])}`;
}

export interface ExitLine {
  readonly exitLine: string;
  /** The problem to show as `WARN (exit 0)`. Null if there is none. */
  readonly warning: string | null;
}

/** @param overloadsOnPurpose True for a search for the highest rate, in which failed requests are expected. */
export function exitLineOf(exitCode: number, all: readonly RunResult[], overloadsOnPurpose = false): ExitLine {
  const runs = all.filter((run) => !runsWithoutLock(run));
  const verdict = `${verdictOf({ exitCode })} (exit ${exitCode})`;
  if (exitCode === exitCodes.threshold) return { exitLine: verdict + unconfirmedEnding(all), warning: null };
  if (exitCode !== exitCodes.ok) return { exitLine: verdict, warning: null };
  const warning = overloadsOnPurpose ? null : warningOf(runs);
  const untested = [...untestedTexts(runs), ...uncheckedDataTexts(runs)];
  if (warning !== null) {
    const sentences = inSentences([warning.facts, ...warning.advice, ...untested]);
    return { exitLine: `${verdictOf({ exitCode, hasWarning: true })}: ${sentences}`, warning: warning.facts };
  }
  const caveats = [...untested, ...outageTexts(runs)];
  return { exitLine: caveats.length === 0 ? verdict : inSentences([verdict, ...caveats]), warning: null };
}
