/** Shows where the wait went under the contended or custom load, and what that load cost the servers. */
import { formatCount, formatPercent, formatUs } from '../../base/units.js';
import type { RunResult, WaitBreakdown } from '../../contract/index.js';
import { requestsOf } from '../../measure/metrics/capacity.js';
import { numberCell, type Cell, type Column, type Table } from '../shared/page.js';
import { countOf } from '../shared/text.js';
import { runsWithoutLock, shortNamesOf } from './contestant.js';
import { countText } from './further-tables.js';
import { notableShare } from './waits.js';

const partHeads: readonly (readonly [part: keyof WaitBreakdown, title: string])[] = [
  ['queuedUs', 'queued'],
  ['overtakenUs', 'overtaken'],
  ['noJobUs', 'no job running'],
  ['notSentUs', 'not sent'],
];

/** Returns the share of requests that the breakdown omits, because they did not succeed. */
function omittedShare(run: RunResult): number {
  const all = requestsOf(run).asked + (run.unsent?.count ?? 0);
  return 1 - (run.waitBreakdown?.requests ?? all) / all;
}

function omittedRemarks(all: readonly RunResult[]): readonly string[] {
  const runs = all.filter((run) => omittedShare(run) >= notableShare);
  if (runs.length === 0) return [];
  const requests =
    runs.length === 1 ? countOf(runs[0].waitBreakdown?.requests ?? 0, 'successful request') : 'successful requests';
  return [
    `${shortNamesOf(runs)}: the breakdown covers only the ${requests}, so its sum can differ from the mean wait.`,
  ];
}

export function contentionTables(all: readonly RunResult[]): readonly Table[] {
  const runs = all.filter((run) => run.serverLoad !== undefined && !runsWithoutLock(run));
  if (runs.length === 0) return [];
  const cellsOf = (of: (run: RunResult) => number | null | undefined, format = formatUs): Cell[] =>
    runs.map((run) => numberCell(of(run) ?? null, format));
  const hasRate = runs.some(({ load }) => load.targetHz !== null);
  const hasBreakdown = runs.some(({ waitBreakdown }) => waitBreakdown !== undefined);
  const parts = partHeads
    .filter(([part]) => hasBreakdown && (hasRate || part !== 'notSentUs'))
    .map(([part, title]): Column => ({
      title,
      group: 'where the mean wait went',
      isStacked: true,
      cells: cellsOf(({ waitBreakdown }) => waitBreakdown?.[part]),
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
    ...(hasRate ? ['not sent: the request was due, but no client had sent it yet.'] : []),
    ...omittedRemarks(runs),
  ];
  const rows = runs.map(({ strategy }) => ({ label: strategy }));
  return [{ kind: 'table', isLeading: true, label: 'under load', rows, columns, remarks: hasBreakdown ? remarks : [] }];
}
