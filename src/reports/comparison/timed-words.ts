/** The parts of the report of `compare --against` about the timed benchmarks. */
import { formatCount } from '../../base/units.js';
import {
  hasNewViolation,
  realTimeName,
  slowerInRealTime,
  undecidedInRealTime,
  type AgainstDocument,
  type RealTimePart,
} from '../../measure/compare/against-document.js';
import { decidingMetrics, type Metric } from '../../measure/compare/evaluate.js';
import type { ChangeMark } from '../shared/changes.js';
import type { JunitCase } from '../shared/page.js';
import type { MetricChange } from './metric-change.js';
import { gatedWords, metricTitles, mostSlowdownText, timedExcessText, timedIntervalText, valueText } from './words.js';

const loads = { free: 'uncontended', contended: 'contended' } as const;
export const twoHoldersText = 'two clients held the lock at the same time in the timed benchmark';

const slowerText = ({ keys, metrics }: RealTimePart): string =>
  `the ${loads[keys]} benchmark is slower: ${gatedWords(metrics, 'regression')}`;

function markOf(part: RealTimePart, metric: Metric | undefined, { accepted }: AgainstDocument): ChangeMark {
  const { verdict, metrics } = part;
  if (verdict === 'invalid' || metric === undefined) return verdict === 'equivalent' ? 'same' : 'inconclusive';
  if (!metric.gated) return 'same';
  if (metric.verdict === 'regression') {
    if (verdict !== 'regression') return 'inconclusive';
    return accepted.includes(realTimeName) ? 'accepted' : 'worse';
  }
  // The first line names an inconclusive benchmark by its throughput.
  if (verdict === 'inconclusive' && metric.name === 'throughput') return 'inconclusive';
  if (metric.verdict === 'improvement' && verdict === 'improvement') return 'better';
  return metric.verdict === 'inconclusive' && decidingMetrics(metrics).includes(metric) ? 'inconclusive' : 'same';
}

/** Returns a row for the throughput, and one for each other metric that has a mark. */
function rowsOfPart(part: RealTimePart, document: AgainstDocument): readonly MetricChange[] {
  const rowOf = (name: Metric['name'], metric?: Metric): MetricChange => ({
    name: realTimeName,
    label: `${metricTitles[name]}, ${loads[part.keys]}`,
    before: metric === undefined ? '-' : valueText(metric, 'baseline'),
    now: metric === undefined ? '-' : valueText(metric, 'candidate'),
    mark: markOf(part, metric, document),
    text: slowerText(part),
    excess: metric && timedExcessText(metric),
    unconfirmed: metric && timedIntervalText(metric),
    accept: realTimeName,
  });
  const throughput = part.metrics.find(({ name }) => name === 'throughput');
  const others = part.metrics.filter((one) => one !== throughput && one.gated && one.change !== null);
  return [
    rowOf('throughput', throughput),
    ...others.map((one) => rowOf(one.name, one)).filter(({ mark }) => mark !== 'same'),
  ];
}

/** Shows violations only if there are any. They do not fail the comparison if a bug of both versions may explain them. */
function violationRows(document: AgainstDocument): readonly MetricChange[] {
  const seen = document.realTime.filter(({ violations }) => violations.baseline + violations.candidate > 0);
  const newMark = hasNewViolation(document) ? 'newBug' : 'warning';
  return seen.map(({ keys, violations: { baseline, candidate } }) => ({
    name: 'two holders',
    label: `two holders, ${loads[keys]}`,
    before: formatCount(baseline),
    now: formatCount(candidate),
    mark: baseline === 0 ? newMark : 'same',
    text: twoHoldersText,
  }));
}

export function timedRows(document: AgainstDocument): readonly MetricChange[] {
  return [...document.realTime.flatMap((part) => rowsOfPart(part, document)), ...violationRows(document)];
}

/** Says why each inconclusive benchmark has no result. */
export function timedGaps(document: AgainstDocument): readonly string[] {
  return undecidedInRealTime(document).map(({ keys, why, metrics }) => {
    const reason =
      why || `this run is too noisy to confirm the measured change. The lock could be ${mostSlowdownText(metrics)}`;
    return `${loads[keys]} throughput, because ${reason}`;
  });
}

/** Returns sentences for the first line about slowdowns that were measured, but do not fail the comparison. */
export function unconfirmedRemarks(document: AgainstDocument): readonly string[] {
  return undecidedInRealTime(document).flatMap(({ keys, metrics }) => {
    const slowdown = gatedWords(metrics, 'regression');
    return slowdown === '' ? [] : `The ${loads[keys]} benchmark looks slower (${slowdown}), but that is not confirmed`;
  });
}

export function timedCases(document: AgainstDocument): readonly JunitCase[] {
  return document.realTime.map((part) => {
    const common = { name: `${part.keys} keys`, group: 'real time' };
    if (slowerInRealTime(document).includes(part)) return { ...common, outcome: 'failure', message: slowerText(part) };
    if (!undecidedInRealTime(document).includes(part)) return { ...common, outcome: 'passed', message: part.verdict };
    const message = part.why || 'inconclusive';
    return { ...common, outcome: document.inconclusiveFails ? 'failure' : 'skipped', message };
  });
}
