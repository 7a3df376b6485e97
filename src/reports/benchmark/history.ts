/** Shows how the counts and times of a lock have changed over many stored runs. */
import { documentPath } from '../../base/documents.js';
import { formatUs } from '../../base/units.js';
import { countOf, inWords, rangeText } from '../../base/words.js';
import type { CountChange } from '../../contract/baseline.js';
import type { Result, RunResult } from '../../contract/index.js';
import { freeCountOf } from '../../measure/compare/count-changes.js';
import {
  comparableSeries,
  countedPoints,
  countSteps,
  hasChanged,
  timingHistories,
  timings,
  type CountStep,
  type Doubt,
  type Point,
  type TimingChange,
  type TimingHistory,
  type TimingName,
} from '../../measure/compare/history.js';
import { leastRuns } from '../../measure/compare/lasting-change.js';
import { envOptionsText } from '../../rules/env-values.js';
import type { Trend } from '../shared/page.js';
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

/** Returns the runs of each lock that was measured more than once, the oldest first. */
function seriesOf(results: readonly Result[]): readonly (readonly [label: string, points: readonly Point[]])[] {
  const byDate = results.toSorted((a, b) => a.startedAt.localeCompare(b.startedAt));
  const points = byDate.flatMap((result) => result.runs.map((run) => ({ result, run })));
  return [...Map.groupBy(points, ({ run }) => run.strategy)].filter(([, { length }]) => length > 1);
}

function runName({ result: { environment, startedAt } }: Point): string {
  const day = startedAt.slice(0, 10);
  return environment.projectCommit === undefined ? day : `${shortCommit(environment.projectCommit)} (${day})`;
}

const whenText = (point: Point): string =>
  `${point.result.environment.projectCommit === undefined ? 'on' : 'at'} ${runName(point)}`;

function countStepText({ from, to, isDrift, counts }: CountStep): string {
  const changed = inWords(shownCounts(counts).filter(hasChanged).map(changeText));
  const servers = to.run.nodes === from.run.nodes ? '' : `, on ${to.run.nodes} servers instead of ${from.run.nodes}`;
  const [now, before] = [to, from].map(({ run }) => envOptionsText({ envValues: run.envValues }) || ' no --env value');
  const values = now === before ? '' : `, with${now} instead of${before}`;
  const origin = isDrift ? 'The change built up after the run' : 'The previous run was';
  return `${whenText(to)}, it needs ${changed}${servers}${values}. ${origin} ${whenText(from)}.`;
}

const timingLabels: Readonly<Record<TimingName, string>> = {
  p50: 'wait p50',
  oneClientP50: 'p50 of 1 client',
  clientCpu: 'client CPU time',
};

const doubtTexts: Readonly<Record<Doubt, string>> = {
  'same-commit': 'the runs measured the same commit',
  'server-too': "the server's CPU time changed too, as it does when the machine's speed changes",
  'only-under-load': 'neither the CPU time nor the p50 of 1 client confirms it',
  'no-control': "the server's CPU time, which would show a change in the machine's speed, is unknown",
};

function timingChangeText(name: TimingName, change: TimingChange, series: readonly Point[]): string {
  const { shape, from, to, beforeUs, afterUs } = change;
  const verb = `${afterUs > beforeUs ? 'rose' : 'fell'}${shape === 'drift' ? ' gradually' : ''}`;
  const size = `from ${formatUs(beforeUs)} to ${formatUs(afterUs)} (${(afterUs / beforeUs).toFixed(2)}x)`;
  const isAtOneRun = series.indexOf(to) === series.indexOf(from) + 1;
  const when = isAtOneRun
    ? `${whenText(to)}, after the run ${whenText(from)}`
    : `between ${runName(from)} and ${runName(to)}`;
  return `${timingLabels[name]} ${verb} ${size} ${when}`;
}

/** The sentences about one lock, by their order in the report. */
interface Statements {
  readonly changes: readonly string[];
  readonly others: readonly string[];
}

/** A timing without a lasting change is given with its range, so that the sentence agrees with the table. */
function timingStatements(series: readonly Point[]): Statements {
  const histories = timingHistories(series);
  const latestFirst = histories
    .flatMap(({ name, changes }) => (changes ?? []).map((change) => ({ name, ...change })))
    .sort((a, b) => series.indexOf(b.to) - series.indexOf(a.to));
  const changeTexts = (doubt: string | null): string[] =>
    latestFirst.filter((one) => one.doubt === doubt).map((one) => timingChangeText(one.name, one, series));
  const inconclusive = Object.entries(doubtTexts).flatMap(([doubt, reason]) => {
    const texts = changeTexts(doubt);
    if (texts.length === 0) return [];
    return `a change in timing cannot be attributed to the code, because ${reason}. The uncontended ${texts.join('; the ')}.`;
  });
  const ranges = (of: readonly TimingHistory[], sentence: (list: string) => string): string[] => {
    const texts = of.map(({ name, valuesUs }) => `${timingLabels[name]} (${rangeText(valuesUs, formatUs)})`);
    return texts.length === 0 ? [] : [sentence(inWords(texts))];
  };
  return {
    changes: changeTexts(null).map((text) => `the uncontended ${text}.`),
    others: [
      ...inconclusive,
      ...ranges(
        histories.filter(({ changes }) => changes?.length === 0),
        (list) => `over ${series.length} runs, no lasting change stands out from the noise in the uncontended ${list}.`,
      ),
      ...ranges(
        histories.filter(({ changes }) => changes === null),
        (list) =>
          `it takes ${leastRuns} comparable runs to tell a lasting change from noise in the uncontended ${list}.`,
      ),
    ],
  };
}

function statementsAbout(label: string, points: readonly Point[]): Statements {
  const all = comparableSeries(points);
  const timed = all.map((series) => {
    const { changes, others } = timingStatements(series);
    const name =
      all.length === 1
        ? label
        : `${label}${envOptionsText({ envValues: series[0].run.envValues })}, ${countOf(series.length, 'run')} since ${runName(series[0])}`;
    return { changes: changes.map((text) => `${name}: ${text}`), others: others.map((text) => `${name}: ${text}`) };
  });
  const steps = countSteps(points).map((step) => `${label}: ${countStepText(step)}`);
  const others = timed.flatMap((one) => one.others);
  if (all.length > 1)
    others.push(
      `${label}: the runs form ${all.length} series that differ in machine, software, options or method of timing. Timings are compared only within a series.`,
    );
  const counted = countedPoints(points).length;
  if (steps.length === 0 && counted > 1)
    others.push(`${label}: uncontended round trips and commands did not change significantly over ${counted} runs.`);
  return { changes: [...steps, ...timed.flatMap(({ changes }) => changes)], others };
}

/** Names the changes of all locks first, and then what is inconclusive or has not changed. */
export function historyAnswer(results: readonly Result[]): readonly string[] {
  const all = seriesOf(results).map(([label, points]) => statementsAbout(label, points));
  const limit = `This history does not judge contended waits. To find the commit that changed them: ${documentPath('history.md')}`;
  return [
    ...all.flatMap(({ changes }) => changes),
    ...all.flatMap(({ others }) => others),
    ...(all.some(({ changes, others }) => changes.length + others.length > 0) ? [limit] : []),
  ];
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
    ['Uncontended wait p50', 'us', times, timings.p50],
    ['Client CPU time per uncontended acquire + release', 'us', times, timings.clientCpu],
    ['Throughput', 'hz', times, throughputOf],
  ] as const;
  return charts.flatMap(([title, unit, hint, valueOf]) => {
    // A curve of times must not fall just because lockbench has stopped watching the lock.
    const isUnwatched = (run: RunResult): boolean =>
      unit !== 'number' && (unit === 'hz' ? run : run.freeKey)?.isWatched === false;
    const curves = series.map(([label, points]) => ({
      label,
      detail: '',
      points: points.flatMap(({ result, run }) =>
        valueOf(run) && isUnwatched(run) === isUnwatched(points.at(-1)!.run)
          ? { x: byDate.indexOf(result), value: valueOf(run)! }
          : [],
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
