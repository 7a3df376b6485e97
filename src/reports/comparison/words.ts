/** The sentences and values of a timed comparison. */
import { formatCount, formatNumber, formatPercent, formatRate, formatSettingMs, formatUs } from '../../base/units.js';
import { countOf, inWords, plural } from '../../base/words.js';
import { calibrationOf, floorsOf } from '../../measure/compare/calibration.js';
import type { CompareDocument } from '../../measure/compare/document.js';
import type { SideCounts } from '../../measure/compare/exact.js';
import { decidingMetrics, ratioOf, slowdownOf, type Metric, type MetricName } from '../../measure/compare/evaluate.js';
import { contended, sides, type Side } from '../../measure/compare/plan.js';
import { shortNumber } from '../shared/changes.js';
import { highestRate } from '../shared/evidence.js';
import { serverProgramsOf } from '../shared/tested-on.js';

/** These are also the names of the test cases in JUnit. */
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

/**
 * Returns the value of one lock. A lock without an acquire in most windows has no median throughput, so its value is
 * estimated from the change, and marked with `~`.
 */
export function valueText(metric: Metric, side: Side): string {
  const { change, [side]: value } = metric;
  const other = side === 'baseline' ? metric.candidate : metric.baseline;
  if (value !== null || other === null || change === null) return figureText(metric, value);
  const ratio = 1 + change.estimate;
  return `~${figureText(metric, side === 'baseline' ? other / ratio : other * ratio)}`;
}

function percentText(ratio: number): string {
  const text = formatPercent(Math.abs(ratio), 3);
  return ratio === 0 ? '0 %' : `${ratio < 0 ? '-' : '+'}${text}`;
}

function signedPercent(ratio: number): string {
  return ratio > multipleRatio ? `${formatNumber(ratio + 1)} times` : percentText(ratio);
}

/** Returns a change with its confidence interval, such as "+12 % [+10, +15]" or "3.5x [3.2, 3.9]". */
export function changeText({ change }: Metric): string {
  if (change === null) return '-';
  const isFactor = change.estimate > multipleRatio;
  const [estimate, low, high] = [change.estimate, change.low, change.high].map((ratio) => {
    if (isFactor) return shortNumber(1 + ratio);
    const needsDecimal = Math.abs(ratio) < 0.1 || ratio < -0.9;
    const percent = needsDecimal ? Math.round(1000 * ratio) / 10 : Math.round(100 * ratio);
    return `${percent > 0 ? '+' : ''}${percent}`;
  });
  return `${estimate}${isFactor ? 'x' : ' %'} [${low}, ${high}]`;
}

/** A limit of 25 % more time is 20 % less throughput. */
function limitText({ name, floor }: Metric): string {
  return `limit ${percentText(name === 'throughput' ? 1 / (1 + floor) - 1 : floor)}`;
}

/** Returns text such as "Change -50.0 %, limit -20.0 %". */
export function timedExcessText(metric: Metric): string | undefined {
  return metric.change === null ? undefined : `Change ${percentText(metric.change.estimate)}, ${limitText(metric)}`;
}

/** Returns text such as "Change -50 % [-75, +10] (95 % CI), limit -20.0 %". */
export function timedIntervalText(metric: Metric): string | undefined {
  return metric.change === null ? undefined : `Change ${changeText(metric)} (95 % CI), ${limitText(metric)}`;
}

/** Returns a relative change as a factor: 0.5 becomes `1.5`. */
function factorText(ratio: number): string {
  return String(Number((1 + ratio).toPrecision(3)));
}

export function verdictText({ verdict, name, change, floor }: Metric): string {
  if (change === null) return 'too few samples';
  if (!name.endsWith('P99')) return verdict;
  if (verdict === 'equivalent') return `within ${factorText(floor)} times`;
  return verdict === 'inconclusive' ? 'too noisy' : verdict;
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

/** Gives the ratio of the first deciding metric that is inconclusive, because too little data does not show equality. */
function noisyReason(document: CompareDocument): string {
  const metric = decidingMetrics(document.metrics).find(({ verdict }) => verdict === 'inconclusive');
  if (metric?.change == null) return 'there are too few samples. Use a larger --budget';
  const { estimate, low, high } = metric.change;
  const ratio =
    `${labelOf(document, 'candidate')} had ${factorText(estimate)} times the ${metricTitles[metric.name]} of ` +
    `${labelOf(document, 'baseline')} (95 % interval: ${factorText(low)} to ${factorText(high)})`;
  const isDifferent = low > 0 || high < 0;
  const doubt = isDifferent ? `tell whether the difference exceeds ${formatPercent(metric.floor, 2)}` : 'confirm it';
  return `${ratio}, but this run is too noisy to ${doubt}. Use a larger --budget`;
}

/** Names the limits within which the confidence intervals lie. A calibration can make them wide. */
function equivalenceText(metrics: readonly Metric[]): string {
  const limits = decidingMetrics(metrics).map(
    ({ name, floor }) => `${formatPercent(floor, 2)} in ${metricTitles[name]}`,
  );
  return `The locks differ by less than ${inWords(limits)}`;
}

function inconclusiveReason(document: CompareDocument): string {
  const { partial, confirmation } = document;
  if (partial) return 'the comparison was interrupted before the result was clear';
  if (confirmation === null) return noisyReason(document);
  const alarmed = confirmation.alarmed.map((name) => metricTitles[name]).join(', ');
  return `the candidate looked slower (${alarmed}), but a second measurement did not confirm this`;
}

/** Returns the sentence below the first line. */
export function speedSentence(document: CompareDocument): string {
  const { verdict, metrics, invalid, floor } = document;
  if (verdict === 'invalid') return `Reason: ${invalid.join('; ')}`;
  if (document.kind === 'calibrate') return calibrationSentence(document);
  const figures = decidingMetrics(metrics).map(changeInWords).join(', ');
  switch (verdict) {
    case 'regression':
      return 'A second measurement confirmed the slowdown';
    case 'improvement':
      return `The candidate is faster: ${gatedWords(metrics, 'improvement')}`;
    case 'equivalent':
      if (floor.isStrict === true)
        return `The candidate is at most ${formatPercent(floor.throughput, 2)} slower: ${figures}`;
      return equivalenceText(metrics);
    case 'inconclusive':
      return `Reason: ${inconclusiveReason(document)}`;
  }
}

/** Gives the result of both measurements together, because the table shows only the first one. */
export function confirmationSentences({ confirmation }: CompareDocument): readonly string[] {
  if (confirmation?.confirmed !== true) return [];
  return [`both measurements together show ${gatedWords(confirmation.metrics, 'regression')}`];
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
    `${countOf(generations.length, 'round')} with fresh workers. A round times each lock ${countOf(design.slices, 'time')} for ${formatSettingMs(design.sliceMs)}, in random order`,
    ...(earlyEnd === undefined
      ? []
      : [
          `the measurement ended early, because ${earlyEnd === 'decided' ? 'the result was clear' : 'the rest of the budget could not have made it conclusive'}`,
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
  const programs = serverProgramsOf(environment);
  return `lockbench ${environment.lockbench}, started at ${startedAt}; ${[...sideTexts, ...programs].join('; ')}; --ttl ${formatSettingMs(plan.ttlMs)} --hold ${formatSettingMs(plan.holdMs)} --think ${formatSettingMs(plan.thinkMs)}`;
}

function keysText({ plan }: CompareDocument): string {
  if (plan.keys === null) return 'one key each';
  const verb = plural(plan.contenders, 'uses', 'share');
  return plan.keys === 1 ? `which ${verb} one key` : `which ${verb} ${plan.keys} keys (--key-choice ${plan.keyChoice})`;
}

/** Returns the failed acquires, the unfinished releases and the warnings of the run. */
export function warningTexts({ exact, warnings }: CompareDocument): readonly string[] {
  const failures = sides.flatMap((side) => {
    const { errors, unsettled } = exact[side];
    const codes = Object.entries(errors).map(([code, count]) => `${code} (${countOf(count, 'time')})`);
    const texts = codes.length > 0 ? [`acquires of the ${side} failed with errors: ${codes.join(', ')}`] : [];
    if (unsettled > 0)
      texts.push(`${countOf(unsettled, 'lock')} of the ${side} had not been fully released when the measurement ended`);
    return texts;
  });
  return [...failures, ...warnings];
}

export function violationSentence({ exact, plan }: CompareDocument): string {
  if (!contended(plan))
    return 'the timed runs did not check mutual exclusion, because each client had its own key. To check it there, use --keys 1';
  const { baseline, candidate } = exact;
  const found = sides
    .filter((side) => exact[side].violations > 0)
    .map(
      (side) => `${formatCount(exact[side].violations)} in ${formatCount(exact[side].checked)} acquires of the ${side}`,
    );
  if (found.length > 0) return `two clients held the lock at the same time. Violations: ${found.join(', ')}`;
  const unchecked = sides.filter((side) => exact[side].checked === 0);
  if (unchecked.length > 0) return `mutual exclusion is inconclusive for the ${unchecked.join(' and the ')}`;
  const fewer =
    candidate.checked < fewerShare * baseline.checked
      ? `. The candidate made only ${formatPercent(candidate.checked / baseline.checked)} as many acquires as the baseline, so this result is less certain for the candidate`
      : '';
  return `no violation of mutual exclusion was seen. Acquires checked: baseline ${boundText(baseline)}, candidate ${boundText(candidate)}${fewer}`;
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
      : [`other virtual machines on the same host used ${percent(stealRatio)} of the CPU time`]),
    ...(pressureRatio === null ? [] : [`processes waited for a CPU core ${percent(pressureRatio)} of the time`]),
    ...(baselineVariation === null ? [] : [`the throughput of the baseline varied by ${percent(baselineVariation)}`]),
  ];
  return known.length === 0 ? 'it is not known whether other programs disturbed the comparison' : inWords(known);
}

function calibrationSentence(document: CompareDocument): string {
  const calibration = calibrationOf(document);
  if (calibration === null) return 'Reason: too few measurements were made, so nothing was stored';
  const { throughput, p50 } = floorsOf(calibration);
  return `On this machine, compare now ignores changes below ${formatPercent(throughput)} in throughput, ${formatPercent(p50)} in p50 and a factor of 1.5 in p99`;
}
