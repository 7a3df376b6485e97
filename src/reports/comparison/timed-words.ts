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
import type { Metric } from '../../measure/compare/judge.js';
import type { ChangeMark } from '../shared/changes.js';
import type { TestCase } from '../shared/page.js';
import type { MetricChange } from './metric-change.js';
import { figureText, gatedWords, metricTitles, mostSlowdownText, timedExcessText } from './words.js';

const loads = { free: 'uncontended', contended: 'contended' } as const;
export const twoHoldersText = 'two clients held the lock at the same time in the timed benchmark';

const slowerText = ({ keys, metrics }: RealTimePart): string =>
  `the ${loads[keys]} benchmark is slower: ${gatedWords(metrics, 'regression')}`;

function rowsOfPart(part: RealTimePart, { accepted }: AgainstDocument): readonly MetricChange[] {
  const { keys, metrics, verdict } = part;
  const changedMarks: Partial<Record<RealTimePart['verdict'], ChangeMark>> = {
    regression: accepted.includes(realTimeName) ? 'accepted' : 'worse',
    improvement: 'better',
  };
  const changedMark = changedMarks[verdict];
  const changed = metrics.filter((one) => changedMark !== undefined && one.gated && one.verdict === verdict);
  const unchangedMark = verdict === 'inconclusive' || verdict === 'invalid' ? 'inconclusive' : 'same';
  const rowOf = (name: Metric['name']): MetricChange => {
    const metric = metrics.find((one) => one.name === name);
    const hasChanged = metric !== undefined && changed.includes(metric);
    return {
      name: realTimeName,
      label: `${metricTitles[name]}, ${loads[keys]}`,
      before: metric === undefined ? '-' : figureText(metric, metric.baseline),
      now: metric === undefined ? '-' : figureText(metric, metric.candidate),
      mark: hasChanged && changedMark !== undefined ? changedMark : unchangedMark,
      text: slowerText(part),
      excess: metric && timedExcessText(metric),
      accept: realTimeName,
    };
  };
  return [...new Set(['throughput' as const, ...changed.map(({ name }) => name)])].map(rowOf);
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
    const reason = why || `the measurements vary too much. This change could be ${mostSlowdownText(metrics)}`;
    return `${loads[keys]} throughput, because ${reason}`;
  });
}

export function timedCases(document: AgainstDocument): readonly TestCase[] {
  return document.realTime.map((part) => {
    const common = { name: `${part.keys} keys`, group: 'real time' };
    if (slowerInRealTime(document).includes(part)) return { ...common, outcome: 'failure', message: slowerText(part) };
    const message = part.why || part.verdict;
    if (!undecidedInRealTime(document).includes(part)) return { ...common, outcome: 'passed', message };
    return { ...common, outcome: document.inconclusiveFails ? 'failure' : 'skipped', message };
  });
}
