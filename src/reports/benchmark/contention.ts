/** Shows where the wait went under the contended or custom load, and what that load cost the servers. */
import { formatCount, formatPercent, formatUs } from '../../base/units.js';
import type { RunResult, WaitBreakdown } from '../../contract/index.js';
import { isMetricLowerBound } from '../../measure/metrics/exported.js';
import { runsWithoutLock } from '../../measure/metrics/warnings/troubles.js';
import { numberCell, type Cell, type Column, type Table } from '../shared/page.js';
import { countText } from './further-tables.js';
import { countedApart } from './traffic.js';

type Part = Exclude<keyof WaitBreakdown, 'requests'> | 'otherUs';

const partHeads: readonly (readonly [part: Part, title: string])[] = [
  ['queuedUs', 'queued'],
  ['overtakenUs', 'overtaken'],
  ['noJobUs', 'no job running'],
  ['notSentUs', 'late'],
  ['otherUs', 'other'],
];

/**
 * Splits the mean wait of the main table. The stored breakdown covers only the successful requests, so its parts are
 * weighted with their share, and the rest of the mean belongs to the other requests.
 */
export function partsOfMeanWait({ waitBreakdown, waitUs, unsent }: RunResult): Record<Part, number> | null {
  if (waitBreakdown === undefined || waitUs.mean === null) return null;
  const share = Math.min(1, waitBreakdown.requests / (waitUs.count + (unsent?.count ?? 0)));
  const queuedUs = share * waitBreakdown.queuedUs;
  const overtakenUs = share * waitBreakdown.overtakenUs;
  const noJobUs = share * waitBreakdown.noJobUs;
  const notSentUs = share * waitBreakdown.notSentUs;
  const otherUs = share === 1 ? 0 : Math.max(0, waitUs.mean - queuedUs - overtakenUs - noJobUs - notSentUs);
  return { queuedUs, overtakenUs, noJobUs, notSentUs, otherUs };
}

function partCell(run: RunResult, part: Part): Cell {
  const cell = numberCell(partsOfMeanWait(run)?.[part] ?? null, formatUs);
  // The main table already shows the sign ≥ for the mean, and five parts have no room for it.
  return isMetricLowerBound('wait.mean', run) && cell.value !== undefined ? { ...cell, isLowerBound: true } : cell;
}

export function contentionTables(all: readonly RunResult[]): readonly Table[] {
  const runs = all.filter((run) => run.serverLoad !== undefined && !runsWithoutLock(run));
  if (runs.length === 0) return [];
  const cellsOf = (of: (run: RunResult) => number | null | undefined, format: typeof formatUs): Cell[] =>
    runs.map((run) => numberCell(of(run) ?? null, format));
  const hasRate = runs.some(({ load }) => load.targetHz !== null);
  const hasBreakdown = runs.some(({ waitBreakdown }) => waitBreakdown !== undefined);
  const hasOthers = runs.some((run) => (partsOfMeanWait(run)?.otherUs ?? 0) > 0);
  const parts = partHeads
    .filter(([part]) => hasBreakdown && (hasRate || part !== 'notSentUs') && (hasOthers || part !== 'otherUs'))
    .map(([part, title]): Column => ({
      title,
      // Five parts fit into 80 columns only with a shorter heading.
      ...(part === 'noJobUs' && hasRate && hasOthers && { head: ['', 'no job'] }),
      group: 'where the mean wait went',
      isStacked: true,
      cells: runs.map((run) => partCell(run, part)),
    }));
  const group = 'busiest server';
  const columns: Column[] = [
    ...parts,
    {
      title: 'commands per acquire',
      head: ['commands', hasRate ? '/acquire' : 'per acquire'],
      cells: cellsOf((run) => run.commandsPerGrant, countText),
    },
    {
      title: 'CPU',
      group,
      cells: cellsOf(
        ({ serverLoad }) => serverLoad?.cpuRatio,
        (ratio) => formatPercent(ratio, 2),
      ),
    },
    {
      title: 'peak connections',
      head: ['', 'peak conns'],
      group,
      cells: cellsOf(({ serverLoad }) => serverLoad?.peakConnections, formatCount),
    },
  ];
  const remarks = [
    'queued, overtaken: waiting behind an earlier request, or behind a later one.',
    'no job running: retry delays, round trips, or a key that was not released.',
    ...(hasRate ? ['late: sent after its scheduled start, because of busy clients or a late timer.'] : []),
    ...(hasOthers ? ['other: requests that failed, were unfinished, or were added for an outage.'] : []),
  ];
  const rows = runs.map(({ strategy }) => ({ label: strategy }));
  return [
    {
      kind: 'table',
      isLeading: true,
      label: 'under load',
      rows,
      columns,
      remarks: [...(hasBreakdown ? remarks : []), ...countedApart(runs)],
    },
  ];
}
