/** Compares runs of different days: today's run with a stored baseline, and the trend of many stored runs. */
import type { CountChange, StoredBaseline } from '../../contract/baseline.js';
import type { Result, RunResult } from '../../contract/index.js';
import { formatNumber, formatUs } from '../../base/units.js';
import { countChanges, freeCountOf } from '../../measure/compare/count-changes.js';
import { numberCell, type Cell, type Table, type TestCase, type Trend } from '../shared/page.js';
import { groupBy, inWords } from '../shared/text.js';
import { throughputOf } from './contestant.js';
import { countText } from './costs.js';

const titles: Readonly<Record<CountChange['name'], string>> = {
  acquireRoundTrips: 'round trips to lock',
  roundTripsPerGrant: 'round trips to lock and unlock',
  commandsPerGrant: 'commands to lock and unlock',
};

const changeText = ({ name, baseline, candidate }: CountChange): string =>
  `${countText(candidate)} ${titles[name]} instead of ${countText(baseline)}`;

export const shortCommit = (commit: string): string => commit.replace(/^(\w{7})\w*/, '$1');

function baselineName({ projectCommit, startedAt }: StoredBaseline): string {
  return `the stored run (${projectCommit === null ? '' : `${shortCommit(projectCommit)}, `}${startedAt.slice(0, 10)})`;
}

export function baselineAnswer({ baseline, runs }: Result): readonly string[] {
  if (baseline === undefined) return [];
  const [{ strategy }] = runs;
  const those = (verdict: CountChange['verdict']): CountChange[] =>
    baseline.counts.filter((one) => one.verdict === verdict);
  const than = `than in ${baselineName(baseline)}`;
  const times = 'Times from another run are shown, and never judged.';
  if (those('worse').length > 0)
    return [
      `${strategy} costs more ${than}: a free lock needs ${inWords(those('worse').map(changeText))}.`,
      `If you want this, add --accept ${those('worse')
        .map(({ cost }) => cost)
        .join()}. ${times}`,
    ];
  if (those('unknown').length === baseline.counts.length)
    return [
      `${strategy}: not decided, because the two runs have not both counted the costs of a free lock. A run without --keys, --rate or --fault does that. ${times}`,
    ];
  if (those('accepted').length > 0)
    return [
      `${strategy}: you have accepted that a free lock needs ${inWords(those('accepted').map(changeText))}. ${times}`,
    ];
  const gains = those('better').length === 0 ? '' : ` It needs ${inWords(those('better').map(changeText))}.`;
  const counted = baseline.counts
    .filter(({ verdict }) => verdict !== 'unknown')
    .map(({ name }) => titles[name].replace(/ to .*/, ''));
  return [`${strategy} needs no more ${[...new Set(counted)].join(' or ')} for a free lock ${than}.${gains} ${times}`];
}

export function baselineTable({ baseline, runs: [run] }: Result): readonly Table[] {
  if (baseline === undefined) return [];
  const { counts, times } = baseline;
  const marks: Partial<Record<CountChange['verdict'], Cell>> = {
    worse: { text: '✗ worse', level: 'violation' },
    better: { text: '✓ better', isGood: true },
    accepted: { text: 'accepted' },
    unknown: { text: 'not counted' },
  };
  const shown = { text: 'not judged' };
  const rows: readonly (readonly [string, number | null, number | null, (value: number | null) => string, Cell])[] = [
    ...counts.map(
      (one) => [titles[one.name], one.baseline, one.candidate, countText, marks[one.verdict] ?? { text: '' }] as const,
    ),
    ['time for a free lock, p50', times.freeLockUs, run.freeKey?.acquireUs.p50 ?? null, formatUs, shown],
    ['mean wait', times.meanWaitUs, run.waitUs.mean, formatUs, shown],
    ['locks/s', times.throughputHz, throughputOf(run), formatNumber, shown],
  ];
  const columns = [
    { title: `stored ${baseline.strategy}`, cells: rows.map(([, value, , format]) => numberCell(value, format)) },
    { title: 'now', cells: rows.map(([, , value, format]) => numberCell(value, format)) },
    { title: 'verdict', cells: rows.map((row) => row[4]) },
  ];
  return [{ kind: 'table', label: 'figure', rows: rows.map(([label]) => ({ label })), columns, remarks: [] }];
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
      const changed = countChanges(before.run, run).filter(
        ({ verdict }) => verdict === 'worse' || verdict === 'better',
      );
      const servers = run.nodes === before.run.nodes ? '' : `, on ${run.nodes} servers instead of ${before.run.nodes}`;
      return changed.length === 0
        ? []
        : `${label}: ${whenText(result)}, a free lock needs ${inWords(changed.map(changeText))}${servers}. The run before was ${whenText(before.result)}.`;
    });
    return changes.length > 0 || points.length < 2
      ? changes
      : `${label}: the counts for a free lock are the same in all ${points.length} runs.`;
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
    ['Time for a free lock', 'us', times, (run: RunResult) => run.freeKey?.acquireUs.p50],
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
