/** Compares runs of different days: today's run with a stored baseline, and the trend of many stored runs. */
import type { CountChange, StoredBaseline } from '../../contract/baseline.js';
import { costKinds, type Result, type RunResult } from '../../contract/index.js';
import { formatRate, formatUs } from '../../base/units.js';
import { countChanges, freeCountOf } from '../../measure/compare/count-changes.js';
import type { Page, Table, TestCase, Trend } from '../shared/page.js';
import { groupBy, inWords } from '../shared/text.js';
import { throughputOf } from './contestant.js';
import { countText } from './further-tables.js';
import { acceptValue } from '../../rules/limits.js';
import { acceptSentence, changeTable, endSentence, notCounted, type ChangeRow } from '../shared/changes.js';
import { storedRunAnswer } from '../../measure/compare/gate-answer.js';
import { gateSentence, withGateAnswer } from '../shared/gate-words.js';
import { baselineLimits } from './baseline-limits.js';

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

/** Returns the baseline of each run, in the order of the runs. */
const baselinesOf = ({ baseline }: Result): readonly StoredBaseline[] =>
  baseline ? [baseline, ...(baseline.further ?? [])] : [];

export function withBaselineAnswer(page: Page, result: Result): Page {
  // The columns from `outcome` on are newer than those of the answer, which must keep their positions.
  const position = page.csvTable.columns.indexOf('outcome');
  return result.baseline ? withGateAnswer(page, storedRunAnswer(result, baselinesOf(result)), position) : page;
}

function whyUncounted({ counts }: StoredBaseline): readonly string[] {
  const unknown = counts.filter(({ verdict }) => verdict === 'unknown');
  if (unknown.length === counts.length)
    return ['Only a run without --keys, --rate or --fault counts the costs of a free lock'];
  if (unknown.length === 0) return [];
  return [
    unknown.some(({ candidate }) => candidate === null)
      ? 'The candidate lacks some counts'
      : 'The stored run lacks some counts, so store a new one',
  ];
}

function sentenceOf(result: Result, baseline: StoredBaseline, { strategy }: RunResult): string {
  const answer = storedRunAnswer(result, [baseline]);
  const [worse, accepted, better] = ['worse', 'accepted', 'better'].map((verdict) =>
    shownCounts(baseline.counts).filter((one) => one.verdict === verdict),
  );
  const needs = (changes: readonly CountChange[]): string => `a free lock needs ${inWords(changes.map(changeText))}`;
  const lines: string[] = [];
  if (answer.verdict !== 'worse') lines.push(gateSentence(answer, strategy, baselineName(baseline), null));
  if (worse.length > 0) lines.push(`${strategy} costs more than in ${baselineName(baseline)}: ${needs(worse)}`);
  if (accepted.length > 0) lines.push(`${strategy}: you have accepted that ${needs(accepted)}`);
  if (answer.verdict === 'no worse') lines.push('Only uncontended counts were checked, so a slower lock can pass');
  if (better.length > 0 && answer.verdict === 'worse') lines.push(`In return, ${needs(better)}`);
  lines.push(...whyUncounted(baseline));
  if (worse.length > 0)
    lines.push(acceptSentence(worse.map(({ cost, candidate }) => acceptValue(cost, costKinds[cost], candidate))));
  return lines.map(endSentence).join(' ');
}

export function baselineAnswer(result: Result): readonly string[] {
  const all = baselinesOf(result).map((one, at) => ({
    ...storedRunAnswer(result, [one]),
    text: sentenceOf(result, one, result.runs[at]),
  }));
  return ['worse', 'not compared', 'no worse'].flatMap((wanted) =>
    all.flatMap(({ verdict, text }) => (verdict === wanted && text !== '' ? text : [])),
  );
}

export const baselineTable = (result: Result): readonly Table[] =>
  baselinesOf(result).map((one, at) => tableOf(one, result.runs[at]));

function tableOf(baseline: StoredBaseline, run: RunResult): Table {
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
  return changeTable(`stored ${baseline.strategy}`, 'now', rows, baselineLimits(baseline, run));
}

export function baselineCases(result: Result, run = result.runs[0]): readonly TestCase[] {
  return (baselinesOf(result).at(result.runs.indexOf(run))?.counts ?? []).map((change) => ({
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
