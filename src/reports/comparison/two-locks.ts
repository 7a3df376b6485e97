/** The first line and the table for a comparison of two locks, and for a calibration. */
import { formatCount, formatNumber } from '../../base/units.js';
import type { CostName } from '../../contract/index.js';
import { calibrationOf } from '../../measure/compare/calibration.js';
import { ofKind, type Comparison, type State } from '../../measure/compare/checks/checks.js';
import type { TwoLocksCheck } from '../../measure/compare/checks/of-two-locks.js';
import { verdictOf } from '../../measure/compare/cost-changes.js';
import type { CompareDocument } from '../../measure/compare/document.js';
import type { Metric } from '../../measure/compare/evaluate.js';
import { looksTenfoldSlower } from '../../measure/compare/tenfold.js';
import { contended, sides } from '../../measure/compare/plan.js';
import {
  changeTable,
  notChecked,
  notCounted,
  type ChangeGroup,
  countMarked,
  type ChangeRow,
} from '../shared/changes.js';
import type { Cell, Table } from '../shared/page.js';
import { statusOf, type Status } from '../shared/status.js';
import { inconclusiveRemarks } from '../shared/gate-words.js';
import { bugGroup } from './bug-group.js';
import { worseRemarks } from './metric-change.js';
import { changeText, labelOf, metricTitles, timedExcessText, valueText, warningTexts } from './words.js';

/** Returns text such as `redlock against single`, or `single against itself`. */
export function titleOf(document: CompareDocument): string {
  if (document.kind === 'calibrate') return `${document.plan.baseline.label} against itself`;
  return `${labelOf(document, 'candidate')} against ${labelOf(document, 'baseline')}`;
}

type Compared = Comparison<TwoLocksCheck>;

function metricRow(metric: Metric, mark: State): ChangeRow {
  const cycleLabels: Partial<Record<Metric['name'], string>> = { cycleP50: 'cycle p50', cycleP99: 'cycle p99' };
  return {
    label: cycleLabels[metric.name] ?? metricTitles[metric.name],
    before: valueText(metric, 'baseline'),
    now: valueText(metric, 'candidate'),
    interval: changeText(metric),
    mark,
    excess: timedExcessText(metric),
  };
}

const metricRows = ({ checks }: Compared, isGated: boolean): readonly ChangeRow[] =>
  ofKind(checks, 'metric').flatMap(({ metric, state }) => (metric.gated === isGated ? metricRow(metric, state) : []));

export function countRows({ exact, plan }: CompareDocument): readonly ChangeRow[] {
  const row = (label: string, cost: CostName | null, field: 'commandsPerGrant' | 'roundTripsPerGrant'): ChangeRow => {
    const [before, now] = sides.map((side) => exact[side][field]);
    const figure = (count: number | null): string => (count === null ? notCounted : formatNumber(count));
    const verdict = exact.comparable && cost !== null ? verdictOf(cost, before, now) : 'unknown';
    return { label, before: figure(before), now: figure(now), mark: verdict === 'worse' ? 'warning' : verdict };
  };
  // For a user's own client, lockbench sees only socket writes, which can differ from round trips.
  const hasOwnClient = sides.some((side) => plan[side].file !== null && plan[side].client === null);
  return [
    row('commands per cycle', 'cost.commands', 'commandsPerGrant'),
    hasOwnClient
      ? row('socket writes per cycle', null, 'roundTripsPerGrant')
      : row('round trips per cycle', 'cost.roundTrips', 'roundTripsPerGrant'),
  ];
}

function exclusionResult({ exact: { candidate } }: CompareDocument): Cell {
  if (candidate.violations > 0) return { text: 'VIOLATED', level: 'violation' };
  return candidate.checked === 0 ? { text: 'inconclusive', level: 'warning' } : { text: 'none seen', isGood: true };
}

function exclusionGroups(document: CompareDocument): readonly ChangeGroup[] {
  const { exact, plan } = document;
  if (!contended(plan) && exact.candidate.violations === 0) return [];
  const [before, now] = sides.map((side) => exact[side]);
  const rows: readonly ChangeRow[] = [
    {
      label: 'two holders',
      before: before.checked + before.violations === 0 ? '-' : formatCount(before.violations),
      now: now.checked + now.violations === 0 ? '-' : formatCount(now.violations),
      mark: 'same',
    },
    { label: 'acquires checked', before: formatCount(before.checked), now: formatCount(now.checked), mark: 'same' },
  ];
  return [{ heading: 'Mutual exclusion violations', rows, result: exclusionResult(document) }];
}

function timedResult({ kind, verdict }: CompareDocument): Pick<ChangeGroup, 'result'> {
  if (verdict === 'invalid') return { result: { text: 'inconclusive', level: 'warning' } };
  if (kind === 'calibrate') return { result: { text: 'noise only' } };
  return verdict === 'inconclusive' ? { result: { text: 'inconclusive', level: 'warning' } } : {};
}

export function twoLocksTable(document: CompareDocument, comparison: Compared): Table {
  const { metrics, exact, bugs } = document;
  const found = {
    checks: ofKind(comparison.checks, 'bug'),
    hasBaseline: true,
    isConclusive: bugs?.whyUndecided === null,
  };
  const remarks = ['cycle: one acquire + release. CI: confidence interval of the change.'];
  if (metrics.some(({ change }) => change === null)) remarks.push('-: too few samples. A larger --budget gives more.');
  if (!exact.comparable) remarks.push('Counts are not compared under contention, because retries make them random.');
  const groups = [
    ...(bugs === undefined ? [] : [bugGroup(found)]),
    ...exclusionGroups(document),
    { heading: 'Timed on this machine', rows: metricRows(comparison, true), ...timedResult(document) },
    {
      heading: 'For information',
      rows: [...metricRows(comparison, false), ...countRows(document)],
      result: notChecked,
    },
  ];
  return changeTable('baseline', 'candidate', groups, remarks);
}

function resultOf(document: CompareDocument): string | undefined {
  const { verdict, partial, kind, exact, bugs, metrics } = document;
  if (exact.candidate.violations > 0) return 'two clients held the lock at the same time';
  if (partial) return 'interrupted';
  if (bugs?.newMistakes.length && verdict !== 'regression') return undefined;
  if (verdict === 'inconclusive' && looksTenfoldSlower(metrics)) return 'at least 10 times slower, but not confirmed';
  if (kind === 'calibrate') return calibrationOf(document) === null ? 'not calibrated' : 'this machine is calibrated';
  const results = {
    regression: 'slower',
    improvement: 'faster',
    equivalent: 'no regression',
    inconclusive: 'too noisy to tell which is faster',
    invalid: 'no valid measurement',
  } as const;
  return results[verdict];
}

export function twoLocksStatus(document: CompareDocument, comparison: Compared): Status {
  const { exitCode, verdict, kind, exact, plan, bugs } = document;
  const common = { exitCode, subject: titleOf(document), result: resultOf(document) };
  const warning = warningTexts(document).length;
  if (kind === 'calibrate')
    return statusOf({ ...common, counts: { warning }, isConclusive: calibrationOf(document) !== null });
  const rows = metricRows(comparison, true);
  const inconclusive = rows.flatMap(({ label, mark }) => (mark === 'inconclusive' ? label : []));
  if (contended(plan) && exact.candidate.checked + exact.candidate.violations === 0)
    inconclusive.push('mutual exclusion');
  const isSearchOpen = bugs?.whyUndecided != null;
  if (isSearchOpen) inconclusive.unshift('bug check');
  const remarks = [...worseRemarks(countRows(document))];
  if (exact.baseline.violations > 0) remarks.push('The baseline violated mutual exclusion');
  return statusOf({
    ...common,
    isConclusive: verdict !== 'inconclusive',
    counts: {
      'new bug': bugs?.newMistakes.length ?? 0,
      regression: countMarked(rows, 'worse'),
      'existing bug': bugs?.oldMistakes.length ?? 0,
      warning,
    },
    hasWarning: isSearchOpen,
    skipped: contended(plan) || bugs !== undefined ? [] : ['mutual exclusion (add --keys 1)'],
    inconclusive,
    remarks: [...remarks, ...inconclusiveRemarks(comparison)],
  });
}
