/** Shows what a user's lock sent: its commands by kind, and an excerpt where something went wrong. */
import { sum } from '../../base/sum.js';
import { formatCount, formatMs, formatNumber, formatPercent, formatUs } from '../../base/units.js';
import { countOf, inWords } from '../../base/words.js';
import type { CommandKind, CommandProfile, Excerpt, ExcerptLine, RunResult } from '../../contract/index.js';
import { isExclusion, isViolation } from '../../verify/checks/shared/run-checks.js';
import { shortNumber } from '../shared/changes.js';
import type { LabelledLines, Trace } from '../shared/diagnostic-blocks.js';
import { numberCell, type Column, type Table } from '../shared/page.js';
import { hungRequestOf } from '../../measure/metrics/symptoms.js';

const mostRows = 5;
/** A kind has a row if it has at least this share of all commands, or of the time until their replies. */
const leastShare = 0.05;
/** A rare kind has a row too if its replies take this many times as long as the mean of all commands. */
const slowFactor = 3;
/** A key is named if at least this share of the jobs use it. */
const commonShare = 0.9;
const longestCommand = 56;

const cut = (text: string, length: number): string => (text.length > length ? `${text.slice(0, length - 1)}…` : text);

function shownKinds({ kinds }: CommandProfile): readonly CommandKind[] {
  const matters = (kind: CommandKind, field: 'count' | 'replyUs'): boolean =>
    kind[field] >= leastShare * sum(kinds, (one) => one[field]);
  const main = kinds.filter((kind) => matters(kind, 'count') || matters(kind, 'replyUs')).slice(0, mostRows);
  const meanUs = sum(kinds, ({ replyUs }) => replyUs) / sum(kinds, ({ count }) => count);
  const slow = kinds.filter((kind) => !main.includes(kind) && kind.replyUs / kind.count >= slowFactor * meanUs);
  return [...main, ...slow.slice(0, mostRows)];
}

function hiddenKindsTexts({ strategy, profile }: RunResult): readonly string[] {
  const hidden = profile?.kinds.filter((kind) => !shownKinds(profile).includes(kind)) ?? [];
  const names = hidden
    .slice(0, mostRows)
    .map(({ command, count }) => `${cut(command, longestCommand)} (${formatCount(count)})`);
  const more = hidden.length > mostRows ? [`${hidden.length - mostRows} more`] : [];
  return hidden.length === 0 ? [] : [`${strategy} also sent ${inWords([...names, ...more])}.`];
}

/** If nearly all releases send nothing, that is the design of the lock. */
function silentReleaseTexts({ strategy, profile }: RunResult): readonly string[] {
  const { silentReleases = 0, jobs = 0 } = profile ?? {};
  if (silentReleases === 0 || silentReleases >= commonShare * jobs) return [];
  return [`${strategy}: ${formatCount(silentReleases)} of ${countOf(jobs, 'release')} sent no command.`];
}

function commonKeyTexts({ strategy, keys, profile }: RunResult): readonly string[] {
  if (profile === undefined || keys < 2 || profile.jobs < 10) return [];
  const common = profile.kinds
    .flatMap(({ commonKey }) => commonKey ?? [])
    .filter(({ count }) => count >= commonShare * profile.jobs);
  const nameOf = (key: string): string => (key === '?' ? 'one hidden value' : `"${cut(key, longestCommand)}"`);
  return [
    ...new Set(common.map(({ key }) => `${strategy}: nearly every job uses ${nameOf(key)}, whichever key it locks.`)),
  ];
}

export function profileTables(runs: readonly RunResult[]): readonly Table[] {
  const rows = runs.flatMap(({ strategy, profile }) =>
    profile ? shownKinds(profile).map((kind) => ({ ...kind, strategy, jobs: profile.jobs })) : [],
  );
  if (rows.length === 0) return [];
  const columnOf = (
    title: string,
    of: (row: (typeof rows)[number]) => number | null,
    format: (value: number | null) => string,
  ): Column => ({
    title,
    cells: rows.map((row) => numberCell(of(row), format)),
  });
  const percent = (share: number | null): string => formatPercent(share, 2);
  const columns = [
    rows.every(({ jobs }) => jobs > 0)
      ? columnOf(
          'per job',
          ({ count, jobs }) => count / jobs,
          (value) => shortNumber(value ?? 0),
        )
      : columnOf('in all', ({ count }) => count, formatNumber),
    columnOf('refused', ({ refused, count }) => refused / count, percent),
    columnOf('failed', ({ failed, count }) => failed / count, percent),
    columnOf('mean reply', ({ replyUs, count }) => replyUs / count, formatUs),
  ];
  return [
    {
      kind: 'table',
      label: 'command',
      rows: rows.map(({ command, strategy, jobs }) => ({
        label: cut(command, longestCommand),
        heading: `commands of ${strategy} under load, counted in ${countOf(jobs, 'job')}`,
      })),
      columns,
      remarks: [
        'refused: the reply said no, such as nil, 0, false or no row. mean reply: for one command.',
        ...runs.flatMap(hiddenKindsTexts),
        ...runs.flatMap(silentReleaseTexts),
        ...runs.flatMap(commonKeyTexts),
      ],
    },
  ];
}

/** Says why a lock has neither a profile nor an excerpt. */
export function unseenCommands(runs: readonly RunResult[]): readonly LabelledLines[] {
  const unseen = runs.filter(({ profile, excerpts }) => profile?.kinds.length === 0 && excerpts === undefined);
  const names = inWords([...new Set(unseen.map(({ strategy }) => strategy))]);
  const text = `lockbench saw no commands of ${names}, so it cannot list them. It cannot read HTTP, or what another process, thread or native add-on sends.`;
  return unseen.length === 0 ? [] : [{ kind: 'lines', lines: [{ label: 'Commands', text }] }];
}

export function serialAnswer({ strategy, serialJobs }: RunResult): readonly string[] {
  if (serialJobs === undefined) return [];
  return [
    `${strategy}: jobs on different keys never ran at the same time, although the load asks for that. All ${countOf(serialJobs, 'job')} ran one after the other.`,
  ];
}

const mostNames = 3;

const secondsText = (ms: number, digits = 4): string => `${(ms / 1000).toFixed(digits)}s`;

function eventOf({ atMs, who, text, count, lastAtMs, isDecisive = false }: ExcerptLine): Trace['events'][number] {
  const names =
    who.length > mostNames
      ? `${who.slice(0, mostNames - 1).join(', ')} and ${who.length - mostNames + 1} more`
      : who.join(', ');
  const repeats = count === 1 ? '' : ` (${formatCount(count)} times, until ${secondsText(lastAtMs)})`;
  return { time: secondsText(atMs), text: `${names}: ${text}${repeats}`, place: '', isDecisive };
}

function traceOf(strategy: string, { kind, fromMs, untilMs, lines, omitted }: Excerpt): Trace {
  const what =
    kind === 'overlap'
      ? 'the calls that led to two holders'
      : `no job started for ${formatMs(untilMs - fromMs)}, from ${secondsText(fromMs, 2)}`;
  const gap =
    omitted === 0 ? [] : [{ time: '', text: `… ${countOf(omitted, 'line')} in between not stored`, place: '' }];
  const events = [...lines.map(eventOf), ...gap];
  return { kind: 'trace', title: `${strategy}: ${what} (w0.1: a client of worker w0)`, events };
}

/** The short report has only the first excerpt. An overlap that broke no guarantee has none. */
export function excerptTraces(runs: readonly RunResult[]): readonly Trace[] {
  const traces = runs.flatMap((run) => {
    const { strategy, excerpts = [], verdicts } = run;
    const hung = hungRequestOf(run);
    const isShown = {
      overlap: verdicts.filter(isExclusion).some(isViolation),
      outage: hung === undefined || hung.hasUnknownClient === true,
    };
    return excerpts.filter(({ kind }) => isShown[kind]).map((one) => traceOf(strategy, one));
  });
  return traces.map((trace, at) => ({ ...trace, ...(at === 0 ? { isLeading: true } : { isDetail: true }) }));
}

/** Returns the remark for a table with the commands of rounds that were not watched. */
export function countedApart(phases: readonly (Pick<RunResult, 'isWatched'> | null)[]): readonly string[] {
  const isApart = phases.some((phase) => phase?.isWatched === false);
  return isApart ? ['Commands and round trips are counted in a short round of their own.'] : [];
}
