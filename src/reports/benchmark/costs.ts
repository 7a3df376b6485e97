/** The figures of a free lock that carry over to other machines: round trips, commands and CPU time. */
import { formatNumber, formatUs } from '../../base/units.js';
import type { FreeKey, RunResult } from '../../contract/index.js';
import { estimateUs, freeLockUsOf, serversWaitForEachOther, tripsToLock } from '../../measure/metrics/estimate.js';
import { numberCell, type Cell, type Column, type Table } from '../shared/page.js';
import { groupBy } from '../shared/text.js';
import { namesOf, runsWithoutLock } from './contestant.js';

export const countText = (count: number | null): string =>
  count === null ? formatNumber(null) : String(Number(count.toFixed(1)));
export const tripsText = (count: number): string =>
  count === 1 ? 'one round trip' : `${countText(count)} round trips`;
export const estimateText = (us: number | null): string =>
  us === null ? formatUs(null) : `${(us / 1000).toFixed(1)}ms`;

export const freeLockCell = (run: RunResult): Cell => numberCell(freeLockUsOf(run), formatUs);

export const hasCosts = (run: RunResult): boolean =>
  run.freeKey?.isLocal !== undefined && run.freeKey.grants > 0 && !runsWithoutLock(run);

export function costColumns(runs: readonly (RunResult | null)[]): readonly Column[] {
  const cellsOf = (
    of: (free: FreeKey, run: RunResult) => number | null | undefined,
    format = formatUs,
  ): Column['cells'] => runs.map((run) => numberCell((run?.freeKey && of(run.freeKey, run)) ?? null, format));
  const estimates = cellsOf((_, run) => estimateUs(run), estimateText);
  const group = 'to lock and unlock';
  return [
    {
      title: 'round trips to lock',
      head: ['round trips', 'to lock'],
      cells: cellsOf((_, run) => tripsToLock(run), countText),
    },
    { title: 'commands', group, cells: cellsOf((free) => free.commandsPerGrant, countText) },
    { title: 'client CPU', group, cells: cellsOf((free) => free.clientCpuUs) },
    { title: 'busiest server CPU', head: ['', 'server CPU'], group, cells: cellsOf((free) => free.busiestServerCpuUs) },
    ...(estimates.some(({ value }) => value)
      ? [{ title: '1 ms away (estimate)', head: ['1 ms away', '(estimate)'] as const, cells: estimates }]
      : []),
  ];
}

export function costsOf(all: readonly RunResult[]): readonly Table[] {
  const runs = all.filter(hasCosts);
  const rows = runs.map(({ strategy }) => ({ label: strategy }));
  const light: Column = { title: 'free lock, light load', head: ['free', 'lock'], cells: runs.map(freeLockCell) };
  const columns = [...(runs.some(({ freeLockUs }) => freeLockUs) ? [light] : []), ...costColumns(runs)];
  // The conclusion about several locks rests on this table.
  const isLeading = runs.length > 1;
  return runs.length === 0 ? [] : [{ kind: 'table', isLeading, label: 'strategy', rows, columns, remarks: [] }];
}

/** Returns the runs with the lowest and the highest value, and their ratio. Null unless two have a value. */
function spanOf(
  runs: readonly RunResult[],
  of: (run: RunResult) => number | null,
): { low: string; high: string; ratio: number } | null {
  const known = runs.filter(of).sort((a, b) => of(a)! - of(b)!);
  return known.length < 2
    ? null
    : { low: known[0]!.strategy, high: known.at(-1)!.strategy, ratio: of(known.at(-1)!)! / of(known[0]!)! };
}

function tripsSentence(runs: readonly RunResult[]): string {
  const groups = groupBy(runs, (run) => tripsText(tripsToLock(run)!));
  const needs = groups.map(([trips, of]) => `${namesOf(of)} ${of.length === 1 ? 'needs' : 'need'} ${trips}`).join('; ');
  const span = spanOf(runs, estimateUs);
  if (span === null) return `${needs} for a free lock.`;
  const who = runs.every(estimateUs) ? 'they' : namesOf(runs.filter(estimateUs));
  const percent = 10 * Math.round(10 * (span.ratio - 1));
  const gap =
    percent >= 100
      ? `a factor of about ${span.ratio.toFixed(1)}`
      : percent === 0
        ? 'less than 10 %'
        : `about ${percent} %`;
  return `${needs}, so 1 ms away ${who} differ by ${gap} (estimate).`;
}

/** Compares what several locks cost on any machine. */
export function costsAnswer(all: readonly RunResult[]): readonly string[] {
  const runs = all.filter((run) => hasCosts(run) && tripsToLock(run));
  if (runs.length < 2) return [];
  const commands = spanOf(runs, ({ freeKey }) => freeKey!.commandsPerGrant);
  const waiting = runs.filter(
    (run) => serversWaitForEachOther(run) && run.freeKey!.isLocal && run.latencyMs.length === 0 && !run.zones,
  );
  const sentences = [
    tripsSentence(runs),
    commands !== null &&
      commands.ratio >= 1.2 &&
      `For each lock, ${commands.high} sends ${countText(commands.ratio)} times the commands of ${commands.low}.`,
    waiting.length > 0 && `There is no estimate for ${namesOf(waiting)}, whose servers can also wait for each other.`,
  ];
  return sentences.filter((text) => text !== false);
}
