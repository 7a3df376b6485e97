/** The parts of the report of `compare --against` about the timed benchmarks. */
import { formatCount } from '../../base/units.js';
import { realTimeName, type RealTimePart } from '../../measure/compare/against-document.js';
import type { State } from '../../measure/compare/checks/checks.js';
import type { Metric } from '../../measure/compare/evaluate.js';
import type { MetricChange } from './metric-change.js';
import { gatedWords, metricTitles, mostSlowdownText, timedExcessText, timedIntervalText, valueText } from './words.js';

const loads = { free: 'uncontended', contended: 'contended' } as const;
const twoHoldersText = 'two clients held the lock at the same time in the timed benchmark';

export const slowerText = ({ keys, metrics }: RealTimePart): string =>
  `the ${loads[keys]} benchmark is slower: ${gatedWords(metrics, 'regression')}`;

/** @param metric Undefined if the throughput was not measured. */
export function timedChange(part: RealTimePart, metric: Metric | undefined, mark: State): MetricChange {
  return {
    name: realTimeName,
    label: `${metricTitles[metric?.name ?? 'throughput']}, ${loads[part.keys]}`,
    before: metric === undefined ? '-' : valueText(metric, 'baseline'),
    now: metric === undefined ? '-' : valueText(metric, 'candidate'),
    mark,
    text: slowerText(part),
    excess: metric && timedExcessText(metric),
    unconfirmed: metric && timedIntervalText(metric),
    accept: realTimeName,
  };
}

export function twoHoldersChange({ keys, violations }: RealTimePart, mark: State): MetricChange {
  const [before, now] = [violations.baseline, violations.candidate].map(formatCount);
  return { name: 'two holders', label: `two holders, ${loads[keys]}`, before, now, mark, text: twoHoldersText };
}

/** Says why each inconclusive benchmark has no result. */
export function timedGaps(inconclusive: readonly RealTimePart[]): readonly string[] {
  return inconclusive.map(({ keys, why, metrics }) => {
    const reason =
      why || `this run is too noisy to confirm the measured change. The lock could be ${mostSlowdownText(metrics)}`;
    return `${loads[keys]} throughput, because ${reason}`;
  });
}

/** Returns sentences for the first line about slowdowns that were measured, but do not fail the comparison. */
export function unconfirmedRemarks(inconclusive: readonly RealTimePart[]): readonly string[] {
  return inconclusive.flatMap(({ keys, metrics }) => {
    const slowdown = gatedWords(metrics, 'regression');
    return slowdown === '' ? [] : `The ${loads[keys]} benchmark looks slower (${slowdown}), but that is not confirmed`;
  });
}
