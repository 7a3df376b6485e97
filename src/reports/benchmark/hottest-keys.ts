/** The table that compares the hottest keys of a skewed load with all other keys. */
import { sum } from '../../base/sum.js';
import { printable } from '../../base/terminal-text.js';
import { formatCount, formatPercent, formatUs } from '../../base/units.js';
import { plural } from '../../base/words.js';
import type { KeyResult, RunResult } from '../../contract/index.js';
import { failedShareOfKey } from '../../measure/metrics/failed.js';
import { notableShare, runsWithoutLock } from '../../measure/metrics/warnings/troubles.js';
import { subjectOf } from '../../rules/subject.js';
import { numberCell, type Cell, type Column, type Table } from '../shared/page.js';
import { partsOfMeanWait } from './contention.js';
import { atLeast } from './waits.js';

const statistics = ['mean', 'p50', 'p90', 'p99', 'max'] as const;
const longestName = 24;

/** Returns a recorded name as one short line, without characters that a terminal would obey. */
function shortName(name: string): string {
  const characters = Array.from(printable(name));
  if (characters.length <= longestName) return characters.join('');
  // Keys often share a long prefix, so keep both ends.
  return `${characters.slice(0, longestName / 2 - 1).join('')}…${characters.slice(-longestName / 2).join('')}`;
}

function labelOf({ key }: KeyResult, run: RunResult): string {
  const { load, keys, hottestKeys = [] } = run;
  if (key !== null) return shortName(load.keyNames?.at(key) ?? `${subjectOf(run).words.key} ${key + 1}`);
  const others = keys - (hottestKeys.length - 1);
  return `${formatCount(others)} ${plural(others, 'other')}`;
}

function failedCell(figures: KeyResult): Cell {
  const share = failedShareOfKey(figures);
  return { ...numberCell(share, formatPercent), ...((share ?? 0) >= notableShare && { level: 'warning' }) };
}

function waitCell({ waitUs }: KeyResult, statistic: (typeof statistics)[number]): Cell {
  const cell = numberCell(waitUs[statistic], formatUs);
  return waitUs.atLeast?.includes(statistic) ? atLeast(cell) : cell;
}

/** Says where the waiting is, for the lock with the longest mean wait, if one key causes most of it. */
export function hotKeyTexts(runs: readonly RunResult[]): readonly string[] {
  const run = runs
    .filter((one) => !runsWithoutLock(one))
    .toSorted((a, b) => (b.waitUs.mean ?? 0) - (a.waitUs.mean ?? 0))
    .at(0);
  const all = run?.hottestKeys ?? [];
  const waitOf = ({ waitUs }: KeyResult): number => (waitUs.mean ?? 0) * waitUs.count;
  const hot = all.find((one) => one.key !== null && waitOf(one) > sum(all, waitOf) / 2);
  if (run === undefined || hot === undefined || run.faults.length > 0) return [];
  const [requests, waiting] = [hot.requests / sum(all, (one) => one.requests), waitOf(hot) / sum(all, waitOf)];
  const shares = `${labelOf(hot, run)} has ${formatPercent(requests, 2)} of the requests and ${formatPercent(waiting, 2)} of the waiting.`;
  const parts = partsOfMeanWait(run);
  const idle =
    parts && ` For ${formatPercent(parts.noJobUs / (run.waitUs.mean ?? NaN), 2)} of all waiting, no job was running.`;
  return [`${runs.length > 1 ? `With ${run.strategy}, ` : ''}${shares}${idle ?? ''}`];
}

/** Returns the table, or nothing if no run has a key that stands out. */
export function hottestKeyTables(runs: readonly RunResult[]): readonly Table[] {
  const rows = runs
    .filter((run) => !runsWithoutLock(run))
    .flatMap((run) => {
      const { hottestKeys = [] } = run;
      const all = sum(hottestKeys, ({ requests }) => requests);
      return hottestKeys.map((figures) => ({ run, figures, share: figures.requests / all }));
    });
  if (rows.length === 0) return [];
  const { words } = subjectOf(rows[0].run);
  const unfinished = rows.map(({ figures }) => (figures.unfinished ?? 0) / Math.max(1, figures.requests));
  const waits = statistics.map((title): Column => {
    return { title, group: words.latency, cells: rows.map(({ figures }) => waitCell(figures, title)) };
  });
  const columns: Column[] = [
    { title: `${words.request}s`, cells: rows.map(({ share }) => numberCell(share, formatPercent)) },
    { title: 'failed', cells: rows.map(({ figures }) => failedCell(figures)) },
    ...(unfinished.some((share) => share >= notableShare)
      ? [{ title: 'unfinished', cells: unfinished.map((share) => numberCell(share, formatPercent)) }]
      : []),
    ...waits.filter(({ cells }) => cells.some(({ value }) => value !== undefined)),
  ];
  return [
    {
      kind: 'table',
      label: `hottest ${words.key}s`,
      isLeading: true,
      rows: rows.map(({ run, figures }) => ({
        label: labelOf(figures, run),
        ...(runs.length > 1 && { heading: run.strategy }),
      })),
      columns,
      remarks: [],
    },
  ];
}
