import { formatCount, formatNumber, formatPercent, formatRate, formatSettingMs, formatUs } from '../../base/units.js';
import { calibrationOf, floorsOf } from '../../measure/compare/calibration.js';
import type { CompareDocument } from '../../measure/compare/document.js';
import type { SideCounts } from '../../measure/compare/exact.js';
import { decidingMetrics, ratioOf, slowdownOf, type Metric, type MetricName } from '../../measure/compare/judge.js';
import { contended, sides, type Side } from '../../measure/compare/plan.js';
import { highestRate } from '../shared/evidence.js';
import { inWords, plural } from '../shared/text.js';
import { costKinds, type CostName } from '../../contract/index.js';
import { verdictOf } from '../../measure/compare/cost-changes.js';
import { notCounted, type ChangeRow } from '../shared/changes.js';

export const metricTitles: Readonly<Record<MetricName, string>> = {
  throughput: 'throughput',
  acquireP50: 'acquire p50',
  acquireP99: 'acquire p99',
  cycleP50: 'acquire and release p50',
  cycleP99: 'acquire and release p99',
};

/**
 * The report adds a note if the candidate had fewer than half as many acquires as the baseline. Fewer acquires make the
 * safety check weaker.
 */
const fewerShare = 0.5;
/** Increases of more than 200 % are printed as a factor, such as "3.5 times". */
const multipleRatio = 2;

export function figureText({ unit }: Metric, value: number | null): string {
  return unit === 'hz' ? formatRate(value) : formatUs(value);
}

function signedPercent(ratio: number): string {
  if (ratio > multipleRatio) return `${formatNumber(ratio + 1)} times`;
  const text = formatPercent(Math.abs(ratio), 3);
  return ratio === 0 ? '0 %' : `${ratio < 0 ? '-' : '+'}${text}`;
}

export function changeText({ change }: Metric): string {
  if (change === null) return '-';
  return `${signedPercent(change.estimate)} [${signedPercent(change.low)}, ${signedPercent(change.high)}]`;
}

/** Returns a relative change as a factor: 0.5 becomes `1.5`. */
function factorText(ratio: number): string {
  return String(Number((1 + ratio).toPrecision(3)));
}

export function verdictText({ verdict, name, change, floor }: Metric): string {
  if (change === null) return 'too few samples';
  if (!name.endsWith('P99')) return verdict;
  return verdict === 'equivalent'
    ? `within ${factorText(floor)} times`
    : verdict === 'inconclusive'
      ? 'too noisy'
      : verdict;
}

export function labelOf({ plan }: CompareDocument, side: Side): string {
  const { label } = plan[side];
  return plan.baseline.label === plan.candidate.label ? `${label} (${side})` : label;
}

/** Returns text such as `throughput -12.3 %`, or `acquire p50 3.5 times as high`. */
function changeInWords({ name, change }: Metric): string {
  if (change === null) return `${metricTitles[name]} unknown`;
  return `${metricTitles[name]} ${signedPercent(change.estimate)}${change.estimate > multipleRatio ? ' as high' : ''}`;
}

/** Returns a sentence if the candidate violated mutual exclusion. The report shows it before any speed results. */
export function violatedSentence({ exact }: CompareDocument): string[] {
  const { violations, checked } = exact.candidate;
  if (violations === 0) return [];
  return [
    `violation: the candidate is not safe. Two clients held the same lock at the same time (${formatCount(violations)} ${plural(violations, 'time')} in ${formatCount(checked)} grants)`,
  ];
}

export function speedSentence(document: CompareDocument): string {
  if (document.kind === 'calibrate') return calibrationSentence(document);
  const { verdict, metrics, invalid, confirmation, partial } = document;
  const [baseline, candidate] = sides.map((side) => labelOf(document, side));
  const figures = decidingMetrics(metrics).map(changeInWords).join(', ');
  switch (verdict) {
    case 'invalid':
      return `invalid: this comparison has no result. Reason: ${invalid.join('; ')}`;
    case 'regression':
      return `regression: ${candidate} is slower than ${baseline}: ${gatedWords(metrics, 'regression')}. A second measurement confirmed this. Result of both measurements together: ${gatedWords(confirmation!.metrics, 'regression')}`;
    case 'improvement':
      return `improvement: ${candidate} is faster than ${baseline}: ${gatedWords(metrics, 'improvement')}`;
    case 'equivalent':
      if (document.floor.isStrict === true)
        return `equivalent: ${candidate} is not more than ${formatPercent(document.floor.throughput, 2)} slower than ${baseline}: ${figures}`;
      return `equivalent: ${candidate} and ${baseline} are about equally fast: ${figures}`;
    case 'inconclusive':
      if (partial)
        return `inconclusive: the comparison was interrupted before the result was clear. Result so far: ${figures}`;
      if (confirmation !== null)
        return `inconclusive: the candidate looked slower (${confirmation.alarmed.map((name) => metricTitles[name]).join(', ')}), but a second measurement did not confirm this. First result: ${figures}`;
      return `inconclusive: the measurements vary too much to say whether the speed has changed. Result so far: ${figures}. Repeat the comparison with a larger --budget`;
  }
}

/** Returns the worst case that the confidence intervals allow, such as "up to 40 % slower". */
export function mostSlowdownText(metrics: readonly Metric[]): string {
  const most = Math.max(...decidingMetrics(metrics).map((one) => slowdownOf(one).high));
  return Number.isFinite(most) && most > 0 ? `up to ${formatCount(Math.ceil(100 * ratioOf(most)))} % slower` : 'slower';
}

export function gatedWords(metrics: readonly Metric[], verdict: Metric['verdict']): string {
  return metrics
    .filter((one) => one.gated && one.verdict === verdict)
    .map(changeInWords)
    .join(', ');
}

export function methodSentences(document: CompareDocument): string[] {
  const { design, metrics, floor, plan, generations, sharedServers, earlyEnd } = document;
  const smallest = metrics
    .filter(({ name, smallest: seen }) => seen !== null && (name === 'throughput' || name === 'acquireP50'))
    .map(({ name, smallest: seen }) => `${formatPercent(seen)} (${metricTitles[name]})`);
  const p99 = metrics.find(({ name }) => name.endsWith('P99'));
  return [
    ranOnSentence(document),
    `lockbench started new workers ${generations.length} ${plural(generations.length, 'time')}. Each time, it measured baseline and candidate in random order, each of them ${design.slices} ${plural(design.slices, 'time')} for ${formatSettingMs(design.sliceMs)}`,
    ...(earlyEnd === undefined
      ? []
      : [
          `the measurement ended early, because ${earlyEnd === 'decided' ? 'it was decided' : 'the rest of the budget would probably not have decided it'}`,
        ]),
    `${plan.contenders} ${plural(plan.contenders, 'client')}, ${keysText(document)}; seed ${plan.seed}`,
    ...(sharedServers ? [] : ['baseline and candidate used separate servers']),
    smallest.length > 0
      ? `this comparison can detect changes of at least ${smallest.join(' and ')}`
      : 'this comparison had too few measurements to detect a change',
    `changes below this limit are ignored: ${floor.source}`,
    ...(p99 === undefined
      ? []
      : [
          `changes of the p99 latency are ignored below a factor of ${factorText(p99.floor)}, because it varies a lot between runs of the same code`,
        ]),
  ];
}

function ranOnSentence({ plan, clientOptions, environment, startedAt }: CompareDocument): string {
  const sideTexts = sides.map((side) => {
    const { package: published, library, version } = clientOptions[side];
    const { nodes, replicas } = plan[side].topology;
    const servers = nodes + replicas;
    const parts = [published, typeof library === 'string' ? `${library} ${String(version)}` : undefined];
    return `${side}: ${[...parts, `${servers} ${plural(servers, 'server')}`].filter((part) => typeof part === 'string').join(', ')}`;
  });
  const programs = [...new Set(environment.servers.map((server) => server.version))];
  return `lockbench ${environment.lockbench}, started at ${startedAt}; ${[...sideTexts, ...programs].join('; ')}; --ttl ${formatSettingMs(plan.ttlMs)} --hold ${formatSettingMs(plan.holdMs)} --think ${formatSettingMs(plan.thinkMs)}`;
}

function keysText({ plan }: CompareDocument): string {
  if (plan.keys === null) return 'each with its own lock';
  const verb = plural(plan.contenders, 'uses', 'share');
  return plan.keys === 1
    ? `which ${verb} one lock`
    : `which ${verb} ${plan.keys} locks (--key-choice ${plan.keyChoice})`;
}

export function countRows({ exact, plan }: CompareDocument): readonly ChangeRow[] {
  const row = (title: string, cost: CostName | null, field: 'commandsPerGrant' | 'roundTripsPerGrant'): ChangeRow => {
    // In results from older lockbench versions, 0 means "not counted".
    const [before, now] = sides.map((side) => exact[side][field] || null);
    const figure = (count: number | null): string => (count === null ? notCounted : formatNumber(count));
    return [
      title,
      figure(before),
      figure(now),
      exact.comparable && cost !== null ? verdictOf(cost, before, now) : 'unknown',
    ];
  };
  const hasOwnClient = sides.some((side) => plan[side].file !== null && plan[side].client === null);
  return [
    row(costKinds['cost.commands'].title, 'cost.commands', 'commandsPerGrant'),
    hasOwnClient
      ? row('batches of commands for each job', null, 'roundTripsPerGrant')
      : row('round trips to lock and unlock', 'cost.roundTrips', 'roundTripsPerGrant'),
  ];
}

export function failureSentences({ exact }: CompareDocument): string[] {
  return sides.flatMap((side) => {
    const { errors, unsettled } = exact[side];
    const codes = Object.entries(errors).map(
      ([code, count]) => `${code} (${formatCount(count)} ${plural(count, 'time')})`,
    );
    return [
      ...(codes.length > 0 ? [`attempts to get a lock from the ${side} failed with errors: ${codes.join(', ')}`] : []),
      ...(unsettled > 0
        ? [
            `when the measurement ended, ${formatCount(unsettled)} ${plural(unsettled, 'lock')} of the ${side} had not been released completely`,
          ]
        : []),
    ];
  });
}

export function violationSentence({ exact, plan }: CompareDocument): string {
  if (!contended(plan))
    return 'mutual exclusion was not checked, because no two clients wanted the same lock. To check it, use --keys 1';
  const { baseline, candidate } = exact;
  const found = sides
    .filter((side) => exact[side].violations > 0)
    .map(
      (side) => `${formatCount(exact[side].violations)} in ${formatCount(exact[side].checked)} grants of the ${side}`,
    );
  if (found.length > 0)
    return `two clients held the same lock at the same time. Number of violations: ${found.join(', ')}`;
  const unchecked = sides.filter((side) => exact[side].checked === 0);
  if (unchecked.length > 0)
    return `not decided: whether two clients can hold the same lock of the ${unchecked.join(' or the ')} at the same time`;
  const fewer =
    candidate.checked < fewerShare * baseline.checked
      ? `. The candidate got only ${formatPercent(candidate.checked / baseline.checked)} as many locks as the baseline, so this result is less certain for the candidate`
      : '';
  return `no violation seen: two clients never held the same lock at the same time. Checked grants: baseline ${boundText(baseline)}, candidate ${boundText(candidate)}${fewer}`;
}

function boundText({ checked }: SideCounts): string {
  return `${formatCount(checked)} (violation rate below ${formatPercent(highestRate(checked))})`;
}

/** Describes how much other programs disturbed the comparison. Leaves out values that are unknown. */
export function noiseSentence({ noise }: CompareDocument): string {
  const { stealRatio, pressureRatio, baselineVariation } = noise;
  const percent = (ratio: number): string => (ratio === 0 ? '0 %' : formatPercent(ratio, 2));
  const known = [
    ...(stealRatio === null
      ? []
      : [`other virtual machines on the same computer used ${percent(stealRatio)} of the CPU time`]),
    ...(pressureRatio === null ? [] : [`processes waited for a CPU core ${percent(pressureRatio)} of the time`]),
    ...(baselineVariation === null ? [] : [`the throughput of the baseline varied by ${percent(baselineVariation)}`]),
  ];
  return known.length === 0 ? 'it is not known whether other programs disturbed the comparison' : inWords(known);
}

function calibrationSentence(document: CompareDocument): string {
  const { metrics, verdict, invalid } = document;
  if (verdict === 'invalid')
    return `invalid: the calibration failed, and nothing was stored. Reason: ${invalid.join('; ')}`;
  const changes = metrics.filter(({ gated }) => gated).map(changeInWords);
  const text = `${document.plan.baseline.label} was compared with itself. These differences are only noise: ${changes.join(', ')}`;
  const calibration = calibrationOf(document);
  if (calibration === null) return text;
  const { throughput, p50 } = floorsOf(calibration);
  return `${text}. From now on, lockbench compare ignores changes on this machine if they are smaller than these limits: throughput ${formatPercent(throughput)}, p50 ${formatPercent(p50)}, p99 a factor of 1.5`;
}
