/** The table that shows application tests side by side, and the table of what their calls returned. */
import { formatCount, formatNumber, formatPercent, formatSettingMs, noFigure } from '../../../base/units.js';
import { countOf, inWords, shortened } from '../../../base/words.js';
import type { AppServer, LockFinding, RunResult, Trouble } from '../../../contract/index.js';
import { assess } from '../../../measure/metrics/assessment.js';
import { numberCell, type Cell, type Column, type Table } from '../../../reports/shared/page.js';
import { faultTextsOf, groupsByHeading, type Heading } from '../../../reports/benchmark/loads.js';
import { metricCell } from '../../../reports/benchmark/main-table.js';
import { outageColumns } from '../../../reports/benchmark/outages.js';
import { keptFixedRate, throughputOf, namesOf } from '../../../reports/benchmark/run-facts.js';
import { lossColumns } from '../../../reports/benchmark/waits.js';

const serverNames = { redis: 'Redis', postgres: 'PostgreSQL' } as const;
const faultWords: Partial<Record<Trouble, string>> = {
  paused: 'a stall',
  'dead-process': 'a crash',
  'lost-answer': 'a lost reply',
  'server-errors': 'an error',
};
const mostShownResults = 3;
/** Apart from the most frequent one, a result is shown only from this share. */
const leastShownShare = 0.001;
const longestResult = 200;

/** Returns text such as "PostgreSQL and Redis". */
export function serverNamesOf(servers: readonly Pick<AppServer, 'backend'>[]): string {
  return inWords(servers.map(({ backend }) => serverNames[backend]).sort());
}

/** Returns the servers of an application test that `--latency` has delayed. */
function delayedServers({ calls, backend }: RunResult): readonly Pick<AppServer, 'backend'>[] {
  return calls?.servers?.filter(({ isDelayed }) => isDelayed) ?? [{ backend: backend as AppServer['backend'] }];
}

/** Returns text such as "latency 20ms to Redis and PostgreSQL". False without `--latency`. */
export function appLatencyText(run: RunResult): string | false {
  const { latencyMs } = run;
  return latencyMs.some(Boolean) && `latency ${formatSettingMs(latencyMs[0])} to ${serverNamesOf(delayedServers(run))}`;
}

function fsyncText({ calls, persistence }: RunResult): string {
  if (!calls?.servers) return persistence === 'always' ? 'fsync' : 'no fsync';
  const synced = calls.servers.filter(({ hasFsync }) => hasFsync);
  if (synced.length === 0) return 'no fsync';
  return `fsync ${synced.length < calls.servers.length ? 'only ' : ''}on ${serverNamesOf(synced)}`;
}

export function appHeading(run: RunResult): Heading {
  const { load, contenders, keys, keyChoice, thinkMs, backend } = run;
  const rates = [load.targetHz ?? [], load.rampToHz ?? []].flat().map((hz) => hz.toLocaleString('en-US'));
  const choice = keys > 1 && keyChoice !== 'uniform' ? ` (${keyChoice})` : '';
  const hit = serverNames[backend as AppServer['backend']];
  const settings = [
    rates.length > 0 && `${rates.join(' to ')} calls/s${load.shape === 'rate' ? '' : ` (${load.shape})`}`,
    countOf(contenders, 'client'),
    keyChoice === 'own' ? 'one id each' : countOf(keys, 'id') + choice,
    rates.length === 0 && (thinkMs === 0 ? 'no think time' : `think ${formatSettingMs(thinkMs)}`),
    appLatencyText(run),
    fsyncText(run),
    ...faultTextsOf(run).map((text) => `fault ${text} on ${hit}`),
  ];
  return { phase: null, settings: settings.filter((one) => one !== false) };
}

const faultOf = ({ story }: LockFinding): string | undefined => story && faultWords[story.trouble];

/** Returns the findings that go wrong only after a fault. They do not fail the run. */
export function faultRaces({ appTest }: RunResult): readonly LockFinding[] {
  return appTest?.findings.filter((one) => !one.isMistake && !one.isAccepted && faultOf(one) !== undefined) ?? [];
}

/** @param place Outside the table, the text must name what the column's title says. */
export function raceCell(run: RunResult, place: 'in the table' | 'outside the table' = 'in the table'): Cell {
  const [topic, forTopic] = place === 'in the table' ? ['', ''] : ['race condition ', ' for race conditions'];
  const { appTest } = run;
  const bugs = [...new Set(appTest?.findings.filter(({ isMistake }) => isMistake).map(({ name }) => name))];
  if (bugs.length > 0) return { text: `bug [${bugs.join(', ')}]`, level: 'violation' };
  if (assess(run).failures.length > 0) return { text: 'check() failed', level: 'violation' };
  if (appTest?.whyUntested !== null) return { text: `not tested${forTopic}`, level: 'warning' };
  const faults = [...new Set(faultRaces(run).flatMap((one) => faultOf(one) ?? []))];
  const open = [
    ...(appTest.findings.some(({ isAccepted }) => isAccepted) ? ['accepted bug'] : []),
    ...(appTest.findings.some(({ isQuestion, isAccepted }) => isQuestion && !isAccepted) ? ['open question'] : []),
    ...(faults.length > 0 ? [`${topic}after ${inWords(faults, 'or')}`] : []),
  ];
  if (open.length > 0) return { text: open.join(', '), level: 'warning' };
  return { text: appTest.skipped.length > 0 ? 'none found (partial)' : 'none found' };
}

function errorsCell({ calls }: RunResult): Cell {
  const cell = numberCell(calls?.calls.reduce((sum, { errors }) => sum + errors, 0) ?? null, formatCount);
  return cell.value ? { ...cell, level: 'warning' } : cell;
}

/** @param isSweep True gives all rows one heading, without the settings that vary. */
export function appsTable(given: readonly RunResult[], isSweep = false): Table {
  const groups = groupsByHeading(given, appHeading, isSweep);
  const runs = groups.flatMap(([, of]) => of);
  const cellsOf = (metric: string): Cell[] => runs.map((run) => metricCell(metric, run));
  const high = runs.some(({ waitUs }) => waitUs.p99 !== null) ? 'p99' : 'max';
  const failed = cellsOf('failed');
  const errors = runs.map(errorsCell);
  const columns: Column[] = [
    {
      title: 'calls/s',
      hasBars: !runs.every(keptFixedRate),
      cells: runs.map((run) => numberCell(throughputOf(run), formatNumber)),
    },
    ...['mean', 'p50', high].map((title) => ({ title, group: 'call duration', cells: cellsOf(`wait.${title}`) })),
    { title: 'errors', cells: errors },
    ...(failed.some(({ value }) => value) ? [{ title: 'failed', cells: failed }] : []),
    ...outageColumns(runs),
    ...lossColumns(runs),
  ];
  if (!isSweep || runs.some(({ appTest }) => appTest !== undefined))
    columns.push({ title: 'race conditions', isLeftAligned: true, cells: runs.map((run) => raceCell(run)) });
  const lacksTail = columns[3].cells.some(({ text }) => text === noFigure);
  return {
    kind: 'table',
    label: 'strategy',
    isLeading: true,
    rows: groups.flatMap(([heading, of]) =>
      of.map(({ strategy }) => ({ label: strategy, heading, ...(groups.length === 1 && { shortHeading: '' }) })),
    ),
    columns,
    remarks: lacksTail ? ['-: too few calls for this percentile. Use a longer --duration.'] : [],
  };
}

function resultTexts({ calls }: RunResult): readonly (readonly [share: string, text: string])[] {
  const frequent = calls?.results?.frequent.slice(0, mostShownResults) ?? [];
  return frequent
    .filter(({ ratio }, at) => at === 0 || ratio >= leastShownShare)
    .map(({ text, ratio }) => [formatPercent(ratio), shortened(text, longestResult)]);
}

/** Returns the sentence that replaces the table if all files have the same results. */
export function sameResultsText(runs: readonly RunResult[]): string | null {
  const [first = [], ...others] = runs.map(resultTexts);
  if (first.length !== 1 || others.some((texts) => texts.join() !== first.join())) return null;
  return `Most frequent result in every file: ${first[0][1]} (${first[0][0]}).`;
}

/** Returns the table of results, in which files with the same results share their rows. */
export function resultsTables(runs: readonly RunResult[]): readonly Table[] {
  const rows = [...Map.groupBy(runs, (run) => resultTexts(run).join())].flatMap(([, of]) =>
    resultTexts(of[0]).map(([label, text]) => ({ heading: namesOf(of), label, text })),
  );
  if (rows.length === 0 || sameResultsText(runs) !== null) return [];
  return [
    {
      kind: 'table',
      title: 'Most frequent results',
      label: 'share',
      isWide: true,
      rows: rows.map(({ heading, label }) => ({ heading, label })),
      columns: [{ title: 'result', isLeftAligned: true, isWrapped: true, cells: rows.map(({ text }) => ({ text })) }],
      remarks: ['The shares come from a sample of the calls. N, TOKEN and … stand for values that vary.'],
    },
  ];
}
