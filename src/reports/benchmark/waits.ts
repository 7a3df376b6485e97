/** The columns and notes about waits. A failure is no quick success, and an unfinished wait is only a lower bound. */
import { plural } from '../../base/words.js';
import { notableShare } from '../../measure/metrics/warnings/troubles.js';
import { formatCount, formatPercent, formatUs } from '../../base/units.js';
import type { FaultRecord, RunResult } from '../../contract/index.js';
import { percentileNames, percentiles } from '../../contract/latency.js';
import { hasUnderstatedWaits } from '../../measure/metrics/open-requests.js';
import { failedShare, sharesOf, sharesText } from '../../measure/metrics/failed.js';
import { noted } from '../shared/first-screen.js';
import { numberCell, type Cell, type Column, type Note } from '../shared/page.js';
import { distortingShare } from '../shared/timeline.js';
import { namesOf, sentencesOf, shownFaults, shortNamesOf } from './run-facts.js';
import { subjectOf } from '../../rules/subject.js';

export const phases = ['before', 'during', 'after'] as const;
export type Phase = (typeof phases)[number];

export const hasManyFailures = (run: RunResult): boolean => (failedShare(run) ?? 0) >= notableShare;

export const atLeast = (cell: Cell): Cell =>
  cell.value === undefined ? cell : { ...cell, text: `≥${cell.text}`, isLowerBound: true };
export const inProse = ({ value, isLowerBound }: Cell): string =>
  `${isLowerBound ? 'at least ' : ''}${formatUs(value ?? null)}`;

/** Returns the highest percentile that is no lower bound, for each lock that has lower bounds. */
export function exactWaitsUpTo(runs: readonly RunResult[]): ReadonlyMap<string, number> {
  const limits = new Map<string, number>();
  for (const run of runs) {
    const bounded = run.waitUs.atLeast;
    const highest = percentileNames.findLast((name) => !bounded?.includes(name));
    if (hasUnderstatedWaits(run) || highest === undefined) limits.set(run.strategy, 0);
    else if (bounded !== undefined) limits.set(run.strategy, percentiles[highest]);
  }
  return limits;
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
    .map((phase) => ({
      title: `${phase} fault`,
      group: 'wait p50',
      cells: faults.map(([fault]) => medianCell(fault, phase)),
    }))
    .filter(({ cells }) => cells.some(({ value, level }) => (value ?? level) !== undefined));
  return known.length < 2 ? [] : known.slice(0, 2);
}

/** Explains the column, and names the denominators of `unfinished` and `failed` with the worst run as the example. */
function unfinishedMeaning(runs: readonly RunResult[]): string {
  const openShare = (run: RunResult): number => sharesOf(run).open ?? 0;
  const worst = runs.toSorted((one, other) => openShare(other) - openShare(one)).at(0);
  const meaning = 'unfinished: requests that were still waiting at the end';
  const failed = worst && failedShare(worst);
  if (!worst || !failed) return `${meaning}.`;
  return `${meaning} (${runs.length > 1 ? `${worst.strategy}: ` : ''}${sharesText(openShare(worst), failed)}).`;
}

/** Returns a column for unfinished requests if they are many, and one for jobs that their lease has cut short. */
export function lossColumns(runs: readonly RunResult[]): readonly Column[] {
  const cellsOf = (kind: keyof ReturnType<typeof sharesOf>, warnsFrom: number): Cell[] =>
    runs.map((run) => {
      const share = sharesOf(run)[kind];
      return { ...numberCell(share, formatPercent), ...((share ?? 0) >= warnsFrom && { level: 'warning' }) };
    });
  const columns: Column[] = [
    {
      title: 'unfinished',
      meaning: unfinishedMeaning(runs),
      cells: cellsOf('open', distortingShare),
    },
    {
      title: 'cut short',
      head: ['cut', 'short'],
      meaning: 'cut short: jobs that had to stop early because their lease expired.',
      cells: cellsOf('cutShort', Number.MIN_VALUE),
    },
  ];
  return columns.filter(({ cells }) => cells.some(({ level }) => level));
}

function unsentTexts(runs: readonly RunResult[]): readonly string[] {
  const count = runs.reduce((sum, { unsent }) => sum + (unsent?.count ?? 0), 0);
  const hasSurplus = runs.some(({ unsent }) => (unsent?.surplus ?? 0) > 0);
  if (count === 0)
    return hasSurplus
      ? [
          'Failures during an outage are counted at the request rate from before it, so that fast errors do not inflate their share.',
        ]
      : [];
  return [
    `To correct for coordinated omission, the results add ${formatCount(count)} ${plural(count, 'request')} that the clients would have sent if an outage had not blocked them.`,
  ];
}

function starvedTexts(runs: readonly RunResult[]): readonly string[] {
  return sentencesOf(runs, (run) => {
    const { starvedRequests: count = 0, repeats } = run;
    if (count === 0 || !subjectOf(run).recordsHolders || hasUnderstatedWaits(run)) return [];
    const period = repeats.length > 1 ? 'a whole round' : 'the whole measurement';
    return [
      `${formatCount(count)} warm-up ${plural(count, 'request')} kept waiting for ${period}. Only the max wait includes ${plural(count, 'it', 'them')}`,
    ];
  });
}

function fewClientsTexts(runs: readonly RunResult[]): readonly string[] {
  const few = runs.filter(({ load }) => load.suggestedClients !== undefined);
  if (few.length === 0) return [];
  const clients = Math.max(...few.map(({ load }) => load.suggestedClients ?? 0));
  return [
    `${namesOf(few)}: there are too few clients for this rate, so the waits can include time spent waiting for an idle client. Use -c ${clients}.`,
  ];
}

/** Returns the notes without which the waits in `columns` would mislead. */
export function waitNotes(runs: readonly RunResult[], columns: readonly Column[]): readonly Note[] {
  const hasBounds = columns.some(({ cells }) => cells.some(({ isLowerBound }) => isLowerBound));
  const hasWaits = columns.length > 0;
  const texts = [...unsentTexts(runs), ...starvedTexts(runs), ...fewClientsTexts(runs)];
  const omitting = runs.filter(({ load, outages, unsent }) => load.targetHz === null && outages?.length && !unsent);
  if (hasWaits && omitting.length > 0)
    texts.push(
      `${shortNamesOf(omitting)}: blocked clients send no requests during an outage, so the waits may be understated. Use --rate.`,
    );
  if (hasWaits && runs.some(hasManyFailures))
    texts.push('The waits include failed requests, so fast failures can make them look short.');
  if (hasBounds) texts.push('≥: a lower bound, because some requests were still waiting at the end.');
  return noted('always', texts);
}
