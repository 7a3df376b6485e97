/** The columns and notes about waits. A failure is no quick success, and an unfinished wait is only a lower bound. */
import { formatCount, formatPercent, formatUs } from '../../base/units.js';
import type { FaultRecord, LatencySummary, RunResult } from '../../contract/index.js';
import { failedShare, sharesOf } from '../../measure/metrics/failed.js';
import { longestOutage } from '../../measure/metrics/outage.js';
import { noted } from '../shared/first-screen.js';
import { numberCell, type Cell, type Column, type Note } from '../shared/page.js';
import { plural } from '../shared/text.js';
import { distortingShare } from '../shared/timeline.js';
import { hasFaults, namesOf, shownFaults, shortNamesOf } from './contestant.js';

export type Statistic = 'mean' | 'p50' | 'p90' | 'p95' | 'p99';
export const phases = ['before', 'during', 'after'] as const;
export type Phase = (typeof phases)[number];

/** Failures get a sentence from this share of the requests. The table shows each share. */
const notableShare = 0.01;

export const hasManyFailures = (run: RunResult): boolean => (failedShare(run) ?? 0) >= notableShare;
export const shareText = (share: number | null): string => formatPercent(share, (share ?? 0) > 0.99 ? 3 : 2);

export function isLowerBound(latency: LatencySummary | null, statistic: string): boolean {
  return latency?.atLeast?.some((name) => name === statistic) === true;
}

/** Returns whether the value of a metric, such as `wait.p99`, is only a lower bound. */
export function isMetricLowerBound(metric: string, run: RunResult): boolean {
  if (metric === 'outage') return longestOutage(run)?.untilMs === null;
  const [latency, statistic] = metric.split('.');
  return latency === 'wait' && isLowerBound(run.waitUs, statistic);
}

export const atLeast = (cell: Cell): Cell => (cell.value === undefined ? cell : { ...cell, text: `≥${cell.text}` });
export const inProse = ({ text }: Cell): string => text.replace('≥', 'at least ');

export function latencyCell(latency: LatencySummary | null, statistic: Statistic): Cell {
  const cell = numberCell(latency?.[statistic] ?? null, formatUs);
  return isLowerBound(latency, statistic) ? atLeast(cell) : cell;
}

/** Returns the highest percentile that all latencies with a p90 have, because a p99 needs many samples. */
export function tailOf(latencies: readonly (LatencySummary | null)[]): Statistic {
  const known = latencies.filter((latency) => latency?.p90 != null);
  return (['p99', 'p95'] as const).find((which) => known.every((latency) => latency?.[which] != null)) ?? 'p90';
}

export function waitColumn(runs: readonly RunResult[], statistic = tailOf(runs.map(({ waitUs }) => waitUs))): Column {
  const cells = runs.map(({ waitUs }) => latencyCell(waitUs, statistic));
  return { title: `wait ${statistic}`, head: ['wait', statistic], cells };
}

/** Returns the share of failed requests in a phase, if it is so high that the median shows no speed. Otherwise null. */
export function failuresIn(fault: FaultRecord, phase: Phase): number | null {
  const share = fault.failedShare?.[phase] ?? 0;
  return share >= distortingShare ? share : null;
}

export function medianCell(fault: FaultRecord | undefined, phase: Phase): Cell {
  if (fault !== undefined && failuresIn(fault, phase) !== null) return { text: 'failing', level: 'warning' };
  const cell = numberCell(fault?.medianUs?.[phase] ?? null, formatUs);
  return (fault?.openShare?.[phase] ?? 0) >= distortingShare ? atLeast(cell) : cell;
}

/** Returns the median waits before and during the fault, or after it if it was short. Empty unless there is one fault. */
export function medianColumns(runs: readonly RunResult[]): readonly Column[] {
  const faults = runs.map(shownFaults);
  if (faults.some(({ length }) => length > 1)) return [];
  const known = phases
    .map((phase) => ({ title: phase, group: 'median wait', cells: faults.map(([fault]) => medianCell(fault, phase)) }))
    .filter(({ cells }) => cells.some(({ value, level }) => (value ?? level) !== undefined));
  return known.length < 2 ? [] : known.slice(0, 2);
}

/** Returns a column for each kind of loss that occurs. Unfinished requests get one only if they are many. */
export function failedColumns(runs: readonly RunResult[]): readonly Column[] {
  const cellsOf = (kind: keyof ReturnType<typeof sharesOf>, warnsFrom: number): Cell[] =>
    runs.map((run) => {
      const share = sharesOf(run)[kind];
      return { ...numberCell(share, shareText), ...((share ?? 0) >= warnsFrom && { level: 'warning' }) };
    });
  const columns: Column[] = [];
  const open = cellsOf('open', distortingShare);
  if (hasFaults(runs) || runs.some(failedShare))
    columns.push({ title: 'failed', cells: cellsOf('failed', notableShare) });
  if (open.some(({ level }) => level)) columns.push({ title: 'still open', head: ['still', 'open'], cells: open });
  if (runs.some(({ cutShortJobs }) => cutShortJobs))
    columns.push({ title: 'cut short', head: ['cut', 'short'], cells: cellsOf('cutShort', Number.MIN_VALUE) });
  return columns;
}

export function cutShortTexts(runs: readonly RunResult[]): readonly string[] {
  const worst = runs.toSorted((a, b) => (sharesOf(b).cutShort ?? 0) - (sharesOf(a).cutShort ?? 0)).at(0);
  if (!worst?.cutShortJobs || hasFaults(runs)) return [];
  return [
    `${worst.strategy}: in ${shareText(sharesOf(worst).cutShort)} of the requests, the lease ended before the job did.`,
  ];
}

function unsentTexts(runs: readonly RunResult[]): readonly string[] {
  const count = runs.reduce((sum, { unsent }) => sum + (unsent?.count ?? 0), 0);
  const hasSurplus = runs.some(({ unsent }) => (unsent?.surplus ?? 0) > 0);
  if (count === 0) return hasSurplus ? ['In an outage, failures count at the earlier pace of the clients.'] : [];
  return [
    `Waits and failures include ${formatCount(count)} ${plural(count, 'request')} that the clients would have sent in an outage, at their earlier pace.`,
  ];
}

function fewClientsTexts(runs: readonly RunResult[]): readonly string[] {
  const few = runs.filter(({ load }) => load.suggestedClients !== undefined);
  if (few.length === 0) return [];
  const clients = Math.max(...few.map(({ load }) => load.suggestedClients ?? 0));
  return [
    `${namesOf(few)}: this load needs more clients, so the waits can include a queue for them. Use -c ${clients}.`,
  ];
}

/** Returns the notes without which the waits in `columns` would mislead. */
export function waitNotes(runs: readonly RunResult[], columns: readonly Column[]): readonly Note[] {
  const hasBounds = columns.some(({ cells }) => cells.some(({ text }) => text.startsWith('≥')));
  const hasWaits = columns.some(({ title }) => title.startsWith('wait'));
  const texts = [...unsentTexts(runs), ...fewClientsTexts(runs)];
  const omitting = runs.filter(({ load, outages, unsent }) => load.targetHz === null && outages?.length && !unsent);
  if (hasWaits && omitting.length > 0)
    texts.push(
      `${shortNamesOf(omitting)}: clients stop asking in an outage, so the waits can be too short. Use --rate.`,
    );
  if (hasWaits && runs.some(hasManyFailures))
    texts.push('A wait also ends when its request fails, so a short one can be a failure.');
  if (hasBounds) texts.push('≥: at least, because some requests had not ended when the run did.');
  return noted('always', texts);
}
