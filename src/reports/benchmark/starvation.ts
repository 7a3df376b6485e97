/** The sentences about requests that waited so long that the measured waits do not show them. */
import { formatSettingMs, formatUs } from '../../base/units.js';
import { countsViolations } from '../../measure/metrics/thresholds.js';
import { inWords, rangeText } from '../../base/words.js';
import type { RunResult } from '../../contract/index.js';
import { hasUnderstatedWaits, stillWaitingText } from '../../measure/metrics/open-requests.js';
import { hasOutageExcerpt } from '../../measure/metrics/symptoms.js';
import { shortNamesOf } from './run-facts.js';

/**
 * Returns the mean wait by Little's law: all waiting time, divided by the requests that began in that time. Null if it
 * exceeds the longest wait, because the run then had too few requests for that law.
 */
function impliedMeanUs(run: RunResult): number | null {
  if (run.waitCheck === null) return null;
  const meanMs = run.waitCheck.waitingMs / (run.requests.asked + (run.unsent?.count ?? 0));
  return meanMs <= run.waitCheck.longestCarriedOverMs ? 1000 * meanMs : null;
}

/** Says how long to run, in a sentence without its full stop. Empty if a longer run would not help. */
export function durationAdvice(all: readonly RunResult[]): readonly string[] {
  const runs = all.filter((run) => run.lastActivity === undefined && !hasOutageExcerpt(run));
  if (runs.some((run) => hasUnderstatedWaits(run) && run.operations !== null)) return ['Use more --operations'];
  const durationMs = Math.max(0, ...runs.map(({ waitCheck }) => waitCheck?.suggestedDurationMs ?? 0));
  if (durationMs === 0) return [];
  const option = `--duration ${formatSettingMs(durationMs)}`;
  // Locks that take turns get short rounds however long the run is.
  return [
    runs.some(({ repeats }) => repeats.length > 1) ? `Measure one lock at a time, with ${option}` : `Use ${option}`,
  ];
}

export function understatedAnswer(all: readonly RunResult[]): readonly string[] {
  const runs = all.filter(hasUnderstatedWaits);
  if (runs.length === 0) return [];
  const who = runs.length === 1 ? stillWaitingText(runs[0]) : 'clients were still waiting from the warm-up';
  const sentences = [`${shortNamesOf(runs)}: the waits are only lower bounds, because ${who}`];
  const means = runs.flatMap((run) => impliedMeanUs(run) ?? []);
  if (means.length === runs.length) sentences.push(`By Little's law, the mean is about ${rangeText(means, formatUs)}`);
  return [`${[...sentences, ...durationAdvice(runs)].join('. ')}.`];
}

/** Names the thresholds that the run cannot confirm, in a sentence without its full stop. */
export function unconfirmedText(runs: readonly RunResult[]): string {
  const all = runs.flatMap(({ thresholds }) => thresholds.filter(({ isUnconfirmed }) => isUnconfirmed));
  const waiting =
    new Set(runs.map(stillWaitingText)).size === 1 ? stillWaitingText(runs[0]) : 'requests were still waiting';
  const reasons = new Set(all.map((one) => (countsViolations(one) ? one.why : waiting)));
  return `${inWords([...new Set(all.map(({ text }) => text))])} cannot be confirmed, because ${inWords([...reasons])}`;
}
