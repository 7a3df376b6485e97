/** Compares runs of different days: today's run with a stored baseline, and the trend of many stored runs. */
import type { CountChange, StoredBaseline } from '../../contract/baseline.js';
import { costKinds, type Result, type RunResult } from '../../contract/index.js';
import { formatRate, formatUs } from '../../base/units.js';
import { countChanges, freeCountOf } from '../../measure/compare/count-changes.js';
import type { Table, TestCase, Trend } from '../shared/page.js';
import { groupBy, inWords } from '../shared/text.js';
import { throughputOf } from './contestant.js';
import { countText } from './further-tables.js';
import { acceptValue } from '../../rules/limits.js';
import { acceptSentence, changeTable, endSentence, notCounted, type ChangeRow } from '../shared/changes.js';

const titles: Readonly<Record<CountChange['name'], string>> = {
  acquireRoundTrips: 'round trips to lock',
  releaseRoundTrips: 'round trips to unlock',
  roundTripsPerGrant: 'round trips to lock and unlock',
  commandsPerGrant: 'commands to lock and unlock',
};

const changeText = ({ name, baseline, candidate }: CountChange): string =>
  `${countText(candidate)} ${titles[name]} instead of ${countText(baseline)}`;

export const shortCommit = (commit: string): string => commit.replace(/^(\w{7})\w*/, '$1');

function baselineName({ projectCommit, startedAt }: StoredBaseline): string {
  return `the stored run (${projectCommit === null ? '' : `${shortCommit(projectCommit)}, `}${startedAt.slice(0, 10)})`;
}

/** Sorts the counts. Leaves out the sum of the round trips, unless it is known and its parts are not. */
function shownCounts(counts: readonly CountChange[]): readonly CountChange[] {
  const isKnown = (name: CountChange['name']): boolean =>
    counts.some((one) => one.name === name && one.verdict !== 'unknown');
  const hidden =
    isKnown('roundTripsPerGrant') && !isKnown('releaseRoundTrips') ? 'releaseRoundTrips' : 'roundTripsPerGrant';
  return Object.keys(titles).flatMap((name) => counts.filter((one) => one.name === name && name !== hidden));
}

export function baselineAnswer({ baseline, runs }: Result): readonly string[] {
  if (baseline === undefined) return [];
  const [{ strategy }] = runs;
  const counts = shownCounts(baseline.counts);
  const [worse, accepted, better, same, unknown] = ['worse', 'accepted', 'better', 'same', 'unknown'].map((verdict) =>
    counts.filter((one) => one.verdict === verdict),
  );
  if (unknown.length === counts.length)
    return [
      `${strategy}: not decided, because the two runs have not both counted the costs of a free lock. A run without --keys, --rate or --fault does that.`,
    ];
  const than = `than in ${baselineName(baseline)}`;
  const needs = (changes: readonly CountChange[]): string => `a free lock needs ${inWords(changes.map(changeText))}`;
  const lines: string[] = [];
  if (worse.length > 0) lines.push(`${strategy} costs more ${than}: ${needs(worse)}`);
  if (accepted.length > 0) lines.push(`${strategy}: you have accepted that ${needs(accepted)}`);
  if (better.length > 0)
    lines.push(lines.length > 0 ? `In return, ${needs(better)}` : `${strategy} costs less ${than}: ${needs(better)}`);
  const units = new Set(same.map(({ name }) => titles[name].replace(/ to .*/, '')));
  // A count is `same` also if it has risen by less than its limit.
  const hasRisen = same.some((one) => Number(countText(one.candidate)) > Number(countText(one.baseline)));
  const noMore = hasRisen ? 'does not need clearly more' : 'needs no more';
  if (lines.length === 0) lines.push(`${strategy} ${noMore} ${[...units].join(' or ')} for a free lock ${than}`);
  // A run may show only its first sentence above the tables.
  if (unknown.length > 0) lines[0] += `, but ${inWords(unknown.map(({ name }) => titles[name]))} were not judged`;
  const lacksToday = unknown.some(({ candidate }) => candidate === null);
  if (unknown.length > 0)
    lines.push(
      lacksToday ? "Today's run lacks counts for that" : 'The stored run lacks these counts, so store a new one',
    );
  const values = worse.map(({ cost, candidate }) => acceptValue(cost, costKinds[cost], candidate));
  if (values.length > 0) lines.push(acceptSentence(values));
  return [lines.map(endSentence).join(' ')];
}

export function baselineTable({ baseline, runs: [run] }: Result): readonly Table[] {
  if (baseline === undefined) return [];
  const { counts, times } = baseline;
  const figure = (count: number | null): string => (count === null ? notCounted : countText(count));
  const rows: readonly ChangeRow[] = [
    ...shownCounts(counts).map((one): ChangeRow => {
      const title = one.name === 'roundTripsPerGrant' ? titles[one.name] : costKinds[one.cost].title;
      return [title, figure(one.baseline), figure(one.candidate), one.verdict];
    }),
    ['uncontended.wait.p50', formatUs(times.freeLockUs), formatUs(run.freeKey?.acquireUs.p50 ?? null), 'unknown'],
    ['wait.mean', formatUs(times.meanWaitUs), formatUs(run.waitUs.mean), 'unknown'],
    ['throughput', formatRate(times.throughputHz), formatRate(throughputOf(run)), 'unknown'],
  ];
  return [
    changeTable(`stored ${baseline.strategy}`, 'now', rows, ['Times from another run are shown, and never judged.']),
  ];
}

export function baselineCases({ baseline }: Result): readonly TestCase[] {
  return (baseline?.counts ?? []).map((change) => ({
    name: titles[change.name],
    group: 'baseline',
    outcome: change.verdict === 'worse' ? 'failure' : change.verdict === 'unknown' ? 'skipped' : 'passed',
    message: changeText(change),
  }));
}

interface Point {
  readonly result: Result;
  readonly run: RunResult;
}

/** Returns the runs of each lock that was measured more than once, the oldest first. */
function seriesOf(results: readonly Result[]): readonly (readonly [label: string, points: readonly Point[]])[] {
  const byDate = results.toSorted((a, b) => a.startedAt.localeCompare(b.startedAt));
  const points = byDate.flatMap((result) => result.runs.map((run) => ({ result, run })));
  return groupBy(points, ({ run }) => run.strategy).filter(([, { length }]) => length > 1);
}

function whenText({ environment: { projectCommit }, startedAt }: Result): string {
  const day = startedAt.slice(0, 10);
  return projectCommit === undefined ? `on ${day}` : `at ${shortCommit(projectCommit)} (${day})`;
}

/** Names each commit at which a count has changed. A run without that count is skipped. */
export function historyAnswer(results: readonly Result[]): readonly string[] {
  return seriesOf(results).flatMap(([label, all]) => {
    const points = all.filter(({ run }) => freeCountOf(run, 'commandsPerGrant') !== null);
    const changes = points.slice(1).flatMap(({ result, run }, at) => {
      const before = points[at];
      const changed = shownCounts(countChanges(before.run, run)).filter(
        ({ verdict }) => verdict === 'worse' || verdict === 'better',
      );
      const servers = run.nodes === before.run.nodes ? '' : `, on ${run.nodes} servers instead of ${before.run.nodes}`;
      return changed.length === 0
        ? []
        : `${label}: ${whenText(result)}, a free lock needs ${inWords(changed.map(changeText))}${servers}. The run before was ${whenText(before.result)}.`;
    });
    return changes.length > 0 || points.length < 2
      ? changes
      : `${label}: no count for a free lock changes clearly from one of the ${points.length} runs to the next.`;
  });
}

export function historyTrends(results: readonly Result[]): readonly Trend[] {
  const series = seriesOf(results);
  const byDate = results.toSorted((a, b) => a.startedAt.localeCompare(b.startedAt));
  const xAxis = byDate.map(
    ({ environment, startedAt }) => environment.projectCommit?.slice(0, 7) ?? startedAt.slice(5, 10),
  );
  const times = 'The runs were separate, so the load of the machine can cause a difference.';
  const charts = [
    [
      'Commands for a free lock',
      'number',
      'Counts hold on any machine.',
      (run: RunResult) => freeCountOf(run, 'commandsPerGrant'),
    ],
    ['Uncontended wait p50', 'us', times, (run: RunResult) => run.freeKey?.acquireUs.p50],
    ['Locks per second', 'hz', times, throughputOf],
  ] as const;
  return charts.flatMap(([title, unit, hint, valueOf]) => {
    const curves = series.map(([label, points]) => ({
      label,
      detail: '',
      points: points.flatMap(({ result, run }) =>
        valueOf(run) ? { x: byDate.indexOf(result), value: valueOf(run)! } : [],
      ),
    }));
    const drawn = curves.filter(({ points }) => points.length > 1);
    return drawn.length === 0
      ? []
      : {
          title: `${title}, run by run`,
          unit,
          hint: `The oldest run is on the left. ${hint}`,
          others: '',
          xAxis,
          curves: drawn,
        };
  });
}
