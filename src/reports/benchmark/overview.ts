/** The first screen of a load test's HTML and Markdown reports: a title, the verdict and up to three conclusions. */
import { withFullStop } from '../../base/command-line.js';
import { formatRate } from '../../base/units.js';
import { countOf, firstFew, inWords, plural } from '../../base/words.js';
import { exitCodes, type Result, type RunResult } from '../../contract/index.js';
import { assess } from '../../measure/metrics/assessment.js';
import { longestOutage } from '../../measure/metrics/outage.js';
import { isRamp } from '../../measure/metrics/warnings/of-measurement.js';
import { runsWithoutLock } from '../../measure/metrics/warnings/troubles.js';
import type { PageContent } from '../shared/page.js';
import {
  controlNotes,
  failureAnswer,
  metAnswer,
  partialAnswer,
  replicaAnswer,
  summaryOfRun,
  thresholdAnswer,
} from './answer.js';
import { rampDetails } from './diagnosis.js';
import { untestedTexts } from './exit-line.js';
import { troubleAnswer } from './fault-answer.js';
import { faultTextsOf, leaseText, loadHeadingWith, retryHeading, sharedHeading } from './loads.js';
import { hotKeyTexts } from './hottest-keys.js';
import { metricCell } from './main-table.js';
import { hasFaults, hasPassed, shortNamesOf, wasHit } from './run-facts.js';
import { speedFindings } from './speed.js';
import { waitConclusions, waitsForJobs } from './wait-comparison.js';
import { subjectOf } from '../../rules/subject.js';
import { mostConclusions, type OverviewParts } from './load-test-verdict.js';
import { sum } from '../../base/sum.js';

const explainingLabels = new Set(['Fault', 'Trigger', 'Cause', 'Design', 'Fix', 'Advice']);

/** Returns a title such as "Benchmark of single and redlock, with the fault kill". */
export function titleOf(kind: string, runs: readonly RunResult[]): string {
  const all = [...new Set(runs.map(({ strategy, failover }) => failover?.lock ?? strategy))];
  if (all.length === 0) return 'Nothing was measured';
  const faults = [...new Set(runs.flatMap(faultTextsOf))];
  const ending = faults.length === 0 ? '' : `, with the ${plural(faults.length, 'fault')} ${inWords(faults)}`;
  return `${kind} ${inWords(firstFew(all))}${ending}`;
}

/** Says what a pass means for these locks. */
function passText(runs: readonly RunResult[]): string {
  const assessments = runs.map(assess);
  const [untested] = untestedTexts(runs);
  if (untested !== undefined) return `${untested}.`;
  if (assessments.some(({ violations }) => violations === null)) return 'Mutual exclusion was not checked.';
  if (assessments.some(({ hasTwoHolders }) => hasTwoHolders))
    return 'Holders overlapped, but no guarantee was violated.';
  const checked = sum(assessments, ({ checkedAcquires }) => checkedAcquires);
  return `No violations in ${countOf(checked, 'acquire')}.`;
}

/** Returns the sentence that explains the exit code of a lock's benchmark. */
export function verdictTexts(result: Result): readonly string[] {
  const { exitCode, runs } = result;
  if (exitCode === exitCodes.ok) return [[...metAnswer(result), passText(runs)].join(' ')];
  if (exitCode === exitCodes.threshold) return thresholdAnswer(runs);
  if (exitCode !== exitCodes.violation) return partialAnswer(result);
  // The answer starts with the violation of a lock, but ends with that of the strategy `none`.
  const failed = runs.filter((run) => assess(run).outcome === 'failed');
  return failed.every(runsWithoutLock) ? failureAnswer(failed).slice(0, 1) : [];
}

/** Returns the fault and the cause of a violation. Empty for several violations, which can have different causes. */
function causeTexts({ blocks }: PageContent): readonly string[] {
  const violations = blocks.filter((block) => block.kind === 'diagnostic').filter(({ level }) => level === 'violation');
  if (violations.length !== 1) return [];
  return violations[0].explanation
    .filter(({ label, text, code }) => text && !code && explainingLabels.has(label))
    .map(({ label, text = '' }) => withFullStop(`${label}: ${text.replace(/\.$/, '')}`));
}

/** Returns text such as "throughput 217/s, wait p50 1.31ms, wait p99 424ms". Empty if nothing was measured. */
function figuresText(run: RunResult, prefix = ''): string {
  const tail = metricCell(`${prefix}wait.p99`, run).value === undefined ? 'wait.max' : 'wait.p99';
  const waits = prefix === '' && waitsForJobs(run) ? ['wait.mean', 'wait.max'] : ['wait.p50', tail];
  return ['throughput', ...waits, 'failed']
    .map((name) => ({ name, cell: metricCell(prefix + name, run) }))
    .filter(({ cell }) => (cell.value ?? 0) > 0)
    .map(({ name, cell }) => `${name.replace('.', ' ')} ${cell.text}`)
    .join(', ');
}

/** Returns the main figures of each load, for runs that have no ratios. */
export function figureTexts(runs: readonly RunResult[]): readonly string[] {
  if (runs.length > mostConclusions) return [];
  const rows = runs.flatMap((run) => {
    if (isRamp(run)) return [[run.strategy, run.capacityHz ? `capacity ${formatRate(run.capacityHz)}` : '']];
    if (runs.length > 1 || run.freeKey === null) return [[run.strategy, figuresText(run)]];
    return [
      ['Uncontended', figuresText(run, 'uncontended.')],
      ['Contended', figuresText(run)],
    ];
  });
  return rows.filter(([, figures]) => figures !== '').map(([name, figures]) => `${name}: ${figures}.`);
}

/** Warns of a lock without an expiry, which is often the fastest in a run without faults. */
function expiryRisks(runs: readonly RunResult[]): readonly string[] {
  const lasting = runs.filter((run) => subjectOf(run).recordsHolders && run.claims.exclusion && !run.claims.expires);
  const designs = [...new Set(lasting.map(({ design }) => design))].join(', ');
  return designs === ''
    ? []
    : [`${designs}: by design, the lock never expires, so a crashed holder blocks it permanently.`];
}

export const designRisks = (runs: readonly RunResult[]): string[] => [...expiryRisks(runs), ...replicaAnswer(runs)];

export function untriedCaveats(runs: readonly RunResult[]): readonly string[] {
  if (runs.length === 0 || hasFaults(runs)) return [];
  return ['No faults were injected under load, so these figures do not show what happens when something breaks.'];
}

/** Describes the main load. The title has its faults. */
export function loadTexts(runs: readonly RunResult[], retryOf = retryHeading): readonly string[] {
  if (!runs.some((run) => subjectOf(run).recordsHolders)) return [];
  const { settings } = sharedHeading(runs.map((run) => loadHeadingWith(run, [])));
  const leases = runs.flatMap((run) =>
    run.givenTtlMs === undefined || settings.includes(leaseText(run)) ? [] : `${leaseText(run)} (${run.design})`,
  );
  const parts = [...settings, ...new Set(leases)].join(', ');
  return [`${runs.some(({ freeKey }) => freeKey) ? 'Contended load' : 'Load'}: ${parts}${retryOf(runs)}.`];
}

/** Names the locks that a fault left working, if it caused an outage of others. */
function unaffectedTexts(hit: readonly RunResult[]): readonly string[] {
  const working = hit.filter((run) => hasPassed(run) && metricCell('outage', run).value === 0);
  return working.length > 0 && hit.some((run) => longestOutage(run) !== null)
    ? [`${shortNamesOf(working)} had no outage.`]
    : [];
}

export function lockOverview(page: PageContent, result: Result): OverviewParts {
  const { runs } = result;
  const { failovers } = page;
  const speed = speedFindings(result);
  const recoveries = failovers?.labels.map(
    (label, at) => `Time to recover, ${label}: ${failovers.columns[1].cells[at].text}.`,
  );
  const hasViolation = result.exitCode === exitCodes.violation;
  const comparison = recoveries === undefined ? speed.conclusions : [];
  const figures = recoveries ?? (comparison.length > 0 || hasViolation ? [] : figureTexts(runs));
  const whyUntested = controlNotes(runs).flatMap(({ text, isMethod }) => (isMethod ? [] : text));
  const verdict = verdictTexts(result);
  // In a run that passes, the comparison of the waits answers the question, so it precedes what went wrong.
  const waits = result.exitCode === exitCodes.ok ? waitConclusions(result) : [];
  const omitsFailedShare = !result.partial && !hasViolation && waitConclusions(result).length > 0;
  const stated = omitsFailedShare ? summaryOfRun(result, { omitsFailedShare }).answer : page.answer;
  const problems = stated.filter((text) => !metAnswer(result).includes(text));
  const hit = runs.filter((run) => wasHit(run) && !runsWithoutLock(run));
  const answer = [...new Set([...verdict, ...waits, ...problems, ...(recoveries ? [] : unaffectedTexts(hit))])];
  const [faultResult] = troubleAnswer(hit, runs);
  // The diagnostics, tables and notes have these too, so they only fill the places that the answer leaves.
  // The diagram of a violation needs the room of one conclusion.
  const places = mostConclusions + (hasViolation ? 0 : 1) - answer.length;
  const reasons = [...causeTexts(page), ...whyUntested];
  // The figures of only some locks would look like a choice.
  const fitting = runs.length === 1 || reasons.length + figures.length <= places || recoveries ? figures : [];
  return {
    title: titleOf('Benchmark of', runs),
    statements: [
      ...answer,
      ...(hasViolation ? [] : hotKeyTexts(runs)),
      ...[...reasons, ...fitting, ...rampDetails(runs)].slice(0, Math.max(0, places)),
      ...comparison,
    ],
    risks: designRisks(runs),
    load: loadTexts(runs),
    caveats: [...untriedCaveats(runs), ...speed.caveats],
    faultResult,
  };
}
