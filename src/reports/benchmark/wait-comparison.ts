/**
 * Compares the mean wait, the worst wait and the failed requests of locks whose clients mostly wait for jobs. The jobs
 * then set the throughput and the mean wait, and there are too few requests for a p99.
 */
import { omit } from '../../base/omit.js';
import { formatPercent, formatSettingMs } from '../../base/units.js';
import { inWords, plural, rangeText } from '../../base/words.js';
import type { Result, RunResult } from '../../contract/index.js';
import { assess } from '../../measure/metrics/assessment.js';
import { isMetricLowerBound } from '../../measure/metrics/exported.js';
import { failedShare } from '../../measure/metrics/failed.js';
import { hasUnderstatedWaits, worstCaseOf } from '../../measure/metrics/open-requests.js';
import { isRamp } from '../../measure/metrics/warnings/of-measurement.js';
import { formatRetry } from '../../rules/retry-name.js';
import { subjectOf } from '../../rules/subject.js';
import { leastWaitingJobMs } from '../../rules/waiting-load.js';
import { highestOf, type Cell, type Page } from '../shared/page.js';
import { nameWithFlaw } from './flaws.js';
import { usesRetryPolicy } from './loads.js';
import { metricCell } from './main-table.js';
import { hasFaults, namesOf } from './run-facts.js';

/** A lower bound is compared only if its unfinished requests could raise it by at most this factor. */
const mostUnderstatement = 1.1;
/** Mean waits are "about the same" up to this ratio. A mean of 150 requests varies by about 10 % in each direction. */
const similarRatio = 1.25;
/** A worst wait is a single sample, so it sets locks apart only from this ratio. */
const distinctRatio = 2;
/** The bars of the shares are scaled to at least this share, so that a few failures do not fill the column. */
const leastFullShare = 0.25;

const meanUsOf = ({ waitUs }: RunResult): number => waitUs.mean ?? 0;
const worstUsOf = ({ waitUs }: RunResult): number => waitUs.max ?? 0;

/** Returns whether a lock ran long jobs under a steady load. */
export function waitsForJobs(run: RunResult): boolean {
  return subjectOf(run).recordsHolders && run.holdMs >= leastWaitingJobMs && !hasFaults([run]) && !isRamp(run);
}

function measuredLocks(runs: readonly RunResult[]): readonly RunResult[] {
  if (!runs.every(waitsForJobs)) return [];
  return runs.filter(({ claims, waitUs }) => claims.exclusion && waitUs.mean !== null);
}

/** Returns why the waits of a lock can be neither drawn nor compared. Null if they can. */
function whyLeftOut(run: RunResult): string | null {
  const couldRise = (metric: string, us: number): boolean => worstCaseOf(metric, us, run) > mostUnderstatement * us;
  if (hasUnderstatedWaits(run) || couldRise('wait.mean', meanUsOf(run)) || couldRise('wait.max', worstUsOf(run)))
    return 'requests were still waiting';
  return assess(run).whyInvalid.length > 0 ? 'inconclusive' : null;
}

const verbOf = (runs: readonly RunResult[]): string =>
  runs.some(({ requests }) => requests.failed > 0) ? 'failed' : 'gave up';

/** Returns the first chart of a load with long jobs. Empty for other loads. */
export function waitBarsOf(runs: readonly RunResult[]): Pick<Page, 'waitBars'> {
  const locks = measuredLocks(runs);
  if (locks.length === 0) return {};
  const verb = verbOf(locks);
  const cellsOf = (metric: string): readonly Cell[] =>
    locks.map((run) => {
      const cell = metricCell(metric, run);
      return whyLeftOut(run) === null
        ? cell
        : { ...omit(cell, 'value'), ...(metric === 'failed' && { text: 'unknown' }) };
    });
  const [means, worst, failed] = ['wait.mean', 'wait.max', 'failed'].map(cellsOf);
  const hints = [`Shorter is better. The waits include the requests that ${verb}.`];
  if ([...means, ...worst].some(({ isLowerBound }) => isLowerBound)) hints.push('≥ marks a lower bound.');
  for (const [why, of] of Map.groupBy(locks, (run) => whyLeftOut(run) ?? ''))
    if (why !== '') hints.push(`No bars for ${namesOf(of)}: ${why}.`);
  // Both waits have one scale, which shows how far the worst is above the mean.
  const columns = [
    { title: 'mean wait', cells: means, full: highestOf(worst) },
    { title: 'worst wait', cells: worst, full: highestOf(worst) },
    { title: verb, cells: failed, full: Math.max(leastFullShare, highestOf(failed)) },
  ];
  const labels = locks.map(({ strategy }) => strategy);
  return { waitBars: { title: 'How long requests waited for the lock', hint: hints.join(' '), labels, columns } };
}

/** Rounds to two digits, so that timeouts after 5.01 s and 5.02 s do not become a range. */
const roundedTime = (us: number | null): string => formatSettingMs(Number(((us ?? NaN) / 1000).toPrecision(2)));

function timesText(runs: readonly RunResult[], statistic: 'mean' | 'max'): string {
  const isBound = runs.some((run) => isMetricLowerBound(`wait.${statistic}`, run));
  const valuesUs = runs.map(({ waitUs }) => waitUs[statistic]);
  return `${isBound ? 'at least ' : ''}${rangeText(valuesUs, roundedTime)}`;
}

const hasFailures = (runs: readonly RunResult[]): boolean => runs.some((run) => (failedShare(run) ?? 0) > 0);
const sharesText = (runs: readonly RunResult[]): string =>
  rangeText(runs.map(failedShare), (share) => formatPercent(share, share === 1 ? 3 : 2));

/** Returns text such as "worst wait is 5s and 12 % of requests gave up". */
function worstText(runs: readonly RunResult[], verb: string): string {
  const requests = hasFailures(runs) ? `${sharesText(runs)} of requests` : 'no request';
  return `worst wait is ${timesText(runs, 'max')} and ${requests} ${verb}`;
}

function haveSimilarMeans(runs: readonly RunResult[]): boolean {
  const meansUs = runs.map(meanUsOf);
  return Math.max(...meansUs) <= similarRatio * Math.min(...meansUs);
}

const waitAlike = (one: RunResult, other: RunResult): boolean =>
  usesRetryPolicy(one) && usesRetryPolicy(other) && formatRetry(one.retry) === formatRetry(other.retry);

/**
 * Returns the locks whose worst wait is clearly shorter than that of all others. Locks with the same retry policy stay
 * together, because luck decides which of them has the shortest.
 */
function leadersOf(runs: readonly RunResult[]): readonly RunResult[] {
  for (const last of runs.toSorted((one, other) => worstUsOf(one) - worstUsOf(other))) {
    const leaders = runs.filter((run) => worstUsOf(run) <= worstUsOf(last));
    const others = runs.filter((run) => !leaders.includes(run));
    const isBehind = (run: RunResult): boolean =>
      worstUsOf(run) >= distinctRatio * worstUsOf(last) && !leaders.some((leader) => waitAlike(leader, run));
    if (others.length > 0 && others.every(isBehind)) return leaders;
  }
  return [];
}

function leadText(leaders: readonly RunResult[], others: readonly RunResult[]): string {
  const all = [...leaders, ...others];
  const subject = `${inWords(leaders.map(nameWithFlaw))} ${plural(leaders.length, 'has', 'have')}`;
  const [own, theirs] = [timesText(leaders, 'mean'), timesText(others, 'mean')];
  const mean = haveSimilarMeans(all)
    ? `about the same mean wait as ${namesOf(others)} (${own}, against ${theirs}), but`
    : `a mean wait of ${own}, against ${theirs} for ${namesOf(others)}, and`;
  const worst = `${plural(leaders.length, 'its', 'their')} worst wait is ${timesText(leaders, 'max')}`;
  const failed = hasFailures(all)
    ? `${sharesText(leaders)} of ${plural(leaders.length, 'its', 'their')} requests ${verbOf(all)}, against ${sharesText(others)}`
    : `No request ${verbOf(all)}`;
  return `${subject} ${mean} ${worst}, against ${timesText(others, 'max')}. ${failed}.`;
}

function comparisonText(runs: readonly RunResult[]): string {
  const leaders = leadersOf(runs);
  const others = runs.filter((run) => !leaders.includes(run));
  if (leaders.length > 0) return leadText(leaders, others);
  const verb = verbOf(runs);
  if (haveSimilarMeans(runs))
    return `${namesOf(runs)} have about the same mean wait (${timesText(runs, 'mean')}). Their ${worstText(runs, verb)}.`;
  const textOf = (run: RunResult): string =>
    `With ${nameWithFlaw(run)}, the mean wait is ${timesText([run], 'mean')}, the ${worstText([run], verb)}.`;
  return runs.map(textOf).join(' ');
}

/** Returns the locks whose worst wait is clearly the shortest, with a load of long jobs. */
export const waitLeaders = (runs: readonly RunResult[]): readonly RunResult[] =>
  leadersOf(measuredLocks(runs).filter((run) => whyLeftOut(run) === null));

/** Returns the conclusion about the waits of a load with long jobs. Empty unless two locks can be compared. */
export function waitConclusions({ runs, comparisons }: Result): readonly string[] {
  const locks = measuredLocks(runs);
  const compared = locks.filter((run) => whyLeftOut(run) === null);
  // Without comparisons, the locks come from separate runs.
  if (compared.length < 2 || comparisons.length === 0) return [];
  const leftOut = locks.filter((run) => !compared.includes(run)).map((run) => `${run.strategy} (${whyLeftOut(run)})`);
  return [comparisonText(compared) + (leftOut.length === 0 ? '' : ` Not compared: ${leftOut.join(', ')}.`)];
}
