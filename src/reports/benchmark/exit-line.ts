/** The last line of a benchmark in a terminal. It says whether a CI job passes, which the tables do not show. */
import { exitCodes, type ResultAssessment, type RunResult, type Warning } from '../../contract/index.js';
import { assessAlone, causesWarn } from '../../measure/metrics/status.js';
import { groupedByCode, sentenceOf, wordings } from '../../measure/metrics/warnings/sentences.js';
import { hasThreshold, runsWithoutLock, thresholdsOfWarnings } from '../../measure/metrics/warnings/troubles.js';
import { formatRetry, hasDefaultRetries } from '../../rules/retry-name.js';
import { shortNamesOf } from './run-facts.js';
import { durationAdvice, unconfirmedText } from './starvation.js';

type Warnings = Pick<ResultAssessment, 'warnings'>;

/** Says what went wrong, with the names of the locks if there are several. Null if nothing causes a WARN. */
export function troubleText({ warnings }: Warnings, all: readonly RunResult[]): string | null {
  const runs = all.filter((run) => !runsWithoutLock(run));
  const texts = groupedByCode(warnings.filter(causesWarn)).map((same) => {
    const names = shortNamesOf(runs.filter(({ strategy }) => same.some(({ lock }) => lock === strategy)));
    if (same[0].code === 'not-recovered') return `${names} ${sentenceOf(same)}`;
    return runs.length > 1 ? `${sentenceOf(same)} (${names})` : sentenceOf(same);
  });
  return texts.length === 0 ? null : texts.join('; ');
}

/** Returns the worst reason for a WARN in a few words. Null if there is none. */
export function briefTroubleOf({ warnings }: Warnings): string | null {
  const worst = warnings.find(causesWarn);
  return worst === undefined ? null : (wordings[worst.code].brief ?? null);
}

function thresholdAdvice({ warnings }: Warnings, runs: readonly RunResult[]): readonly string[] {
  const texts = warnings.filter(causesWarn).flatMap(({ code }) => thresholdsOfWarnings[code]?.text ?? []);
  const options = [...new Set(texts)].map((text) => `--threshold '${text}'`);
  // A threshold on `failed` is refused until the user has chosen the retries.
  const retried = warnings.some(({ code }) => code === 'requests-failed') ? runs.find(hasDefaultRetries) : undefined;
  if (retried !== undefined) options.push(`--retry ${formatRetry(retried.retry)}`);
  return options.length === 0 ? [] : [`To fail on that, add ${options.join(' ')}`];
}

function warningsWith(code: Warning['code'], runs: readonly RunResult[]): readonly Warning[] {
  return runs.flatMap((run) => assessAlone(run, false).warnings.filter((one) => one.code === code));
}

export function untestedTexts(runs: readonly RunResult[]): readonly string[] {
  const untested = warningsWith('exclusion-untested', runs);
  const where = untested.length === runs.length ? '' : ` in ${untested.length} of ${runs.length} runs`;
  return untested.length === 0 ? [] : [sentenceOf(untested) + where];
}

/** Says which application tests had neither a `check()` nor a simulation. */
export function uncheckedDataTexts(runs: readonly RunResult[]): readonly string[] {
  const unchecked = warningsWith('data-unchecked', runs);
  return unchecked.length === 0 ? [] : [sentenceOf(unchecked)];
}

function outageTexts(runs: readonly RunResult[]): readonly string[] {
  const unrecovered = warningsWith('recovery-untested', runs);
  if (unrecovered.length > 0) return [sentenceOf(unrecovered)];
  const hasOutage = runs.some((run) => (run.course?.outages.length ?? 0) > 0 && !hasThreshold(run, 'outage'));
  if (hasOutage) return ["To fail on an outage, add --threshold 'outage<1s'"];
  return runs.some(({ cutOff }) => cutOff !== undefined) ? ['Some clients were cut off from the servers'] : [];
}

const inSentences = (texts: readonly string[]): string => `${texts.join('. ')}.`;

/** Returns the end of the line for a run that fails only because its thresholds cannot be confirmed. */
function unconfirmedEnding(runs: readonly RunResult[]): string {
  const failed = runs.filter(({ thresholds }) => thresholds.some(({ ok }) => !ok));
  const areUnconfirmed = failed.every(({ thresholds }) => thresholds.every((one) => one.ok || one.isUnconfirmed));
  if (failed.length === 0 || !areUnconfirmed) return '';
  return `: ${inSentences([unconfirmedText(failed), ...durationAdvice(failed)])}`;
}

export function exitLineOf(assessment: ResultAssessment, exitCode: number, all: readonly RunResult[]): string {
  const verdict = `${assessment.status} (exit ${exitCode})`;
  if (exitCode === exitCodes.threshold) return verdict + unconfirmedEnding(all);
  if (exitCode !== exitCodes.ok) return verdict;
  const runs = all.filter((run) => !runsWithoutLock(run));
  const trouble = troubleText(assessment, runs);
  const untested = [...untestedTexts(runs), ...uncheckedDataTexts(runs)];
  if (trouble !== null)
    return `${verdict}: ${inSentences([trouble, ...thresholdAdvice(assessment, runs), ...untested])}`;
  const caveats = [...untested, ...outageTexts(runs)];
  return caveats.length === 0 ? verdict : inSentences([verdict, ...caveats]);
}
