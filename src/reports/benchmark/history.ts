/** Shows how the counts and times of a lock have changed over many stored runs. */
import { inWords } from '../../base/words.js';
import type { CountChange } from '../../contract/baseline.js';
import type { Result, RunResult } from '../../contract/index.js';
import { countChanges, freeCountOf } from '../../measure/compare/count-changes.js';
import type { Trend } from '../shared/page.js';
import { groupBy } from '../shared/text.js';
import { throughputOf } from './run-facts.js';
import { runTags, shortCommit } from './run-names.js';
import { countText } from './further-tables.js';

export const labels: Readonly<Record<CountChange['name'], string>> = {
  acquireRoundTrips: 'round trips per acquire',
  releaseRoundTrips: 'round trips per release',
  roundTripsPerGrant: 'round trips per acquire + release',
  commandsPerGrant: 'commands per acquire + release',
};

export const changeText = ({ name, baseline, candidate }: CountChange): string =>
  `${countText(candidate)} ${labels[name]} instead of ${countText(baseline)}`;

/** Sorts the counts. Leaves out the sum of the round trips, unless it is known and its parts are not. */
export function shownCounts(counts: readonly CountChange[]): readonly CountChange[] {
  const isKnown = (name: CountChange['name']): boolean =>
    counts.some((one) => one.name === name && one.verdict !== 'unknown');
  const hidden =
    isKnown('roundTripsPerGrant') && !isKnown('releaseRoundTrips') ? 'releaseRoundTrips' : 'roundTripsPerGrant';
  return Object.keys(labels).flatMap((name) => counts.filter((one) => one.name === name && name !== hidden));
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
        : `${label}: ${whenText(result)}, it needs ${inWords(changed.map(changeText))}${servers}. The previous run was ${whenText(before.result)}.`;
    });
    return changes.length > 0 || points.length < 2
      ? changes
      : `${label}: uncontended round trips and commands did not change significantly over ${points.length} runs.`;
  });
}

export function historyTrends(results: readonly Result[]): readonly Trend[] {
  const series = seriesOf(results);
  const byDate = results.toSorted((a, b) => a.startedAt.localeCompare(b.startedAt));
  const tagOf = runTags(results);
  const xAxis = byDate.map((result) => {
    const tag = result.runs.map(({ strategy }) => tagOf(result, strategy)).find((one) => one !== '');
    // An axis has no room for the year.
    return (tag ?? result.startedAt.slice(0, 10)).replace(/\b\d{4}-(?=\d\d-)/, '');
  });
  const times = 'The runs were separate, so other load on the machine can cause differences.';
  const charts = [
    [
      'Commands per uncontended acquire + release',
      'number',
      'Counts are the same on any machine.',
      (run: RunResult) => freeCountOf(run, 'commandsPerGrant'),
    ],
    ['Uncontended wait p50', 'us', times, (run: RunResult) => run.freeKey?.acquireUs.p50],
    ['Throughput', 'hz', times, throughputOf],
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
