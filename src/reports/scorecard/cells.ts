/** Builds the cells of the scorecard, a table of locks and faults. A click on a cell shows its explanation. */
import { formatCount, noFigure } from '../../base/units.js';
import type { FaultOutcome } from '../../contract/index.js';
import type { ScorecardRow } from '../../scorecard/row.js';
import type { Cell, Table } from '../shared/page.js';
import { plural } from '../shared/text.js';
import { isGood, isOpen, type ScorecardCell } from '../../scorecard/cell.js';
import { eventOf, fullTitleOf, type ScorecardEvent } from '../../scorecard/events.js';
import { fencingAdvice } from '../shared/advice.js';

/** Label and explanation of each test outcome, from worst to best. Outcomes without a verdict come last. */
export const outcomeTexts: Readonly<Record<ScorecardCell['outcome'], readonly [word: string, meaning: string]>> = {
  BROKEN: ['BROKEN', 'Two clients had the lock at once, one got it after its lease, or a token did not grow.'],
  'late write': ['stale write', `A client wrote after its lease had ended. No lock can prevent this. ${fencingAdvice}`],
  'no lock': ['unavailable', 'No client could get the lock until the fault ended. It was never held twice.'],
  refused: [
    'data safe',
    'A client tried to write after its lease, and was rejected by storage that checks fencing tokens on reads and writes.',
  ],
  held: ['works', 'The lock was never held twice.'],
  'not decided': ['not decided', 'The test says nothing about the lock.'],
  'not tested': ['not tested', 'The test did not run.'],
};

export function isUnexpected(cell: ScorecardCell): boolean {
  const { outcome, prediction, simulated } = cell;
  // Simulations do not test availability. So a simulated pass is no surprise, even if an outage was predicted.
  if (simulated === true && outcome === 'held' && prediction?.outcome === 'no lock') return false;
  return prediction !== null && !isOpen(cell) && prediction.outcome !== outcome;
}

const ifJobStops = 'if job stops';
const endsSessions = /^(restart|reset|failover|promote-)/;

function heldText({ outageMs }: ScorecardCell): string {
  if (outageMs === null) return 'one holder';
  return outageMs === 0 ? 'no outage' : `after ${(outageMs / 1000).toFixed(1)}s`;
}

function stuckText({ event, outageMs, prediction }: ScorecardCell): string {
  if (event === undefined) return 'unavailable';
  return prediction?.outcome === 'no lock' || !outageMs ? 'no recovery' : `not within ${Math.floor(outageMs / 1000)}s`;
}

function textOf(row: ScorecardRow, cell: ScorecardCell): string {
  // A lease of a crashed holder may end after the run.
  const mayEnd = cell.event === 'holder crashes' && cell.prediction?.outcome !== 'no lock';
  const words = cell.words ?? eventOf(row, cell)?.words?.[cell.outcome as FaultOutcome];
  if (words !== undefined && !mayEnd) return words;
  if (cell.outcome === 'held') return heldText(cell);
  if (cell.outcome === 'no lock') return stuckText(cell);
  return cell.outcome === 'BROKEN' && (cell.rule ?? 'overlap') === 'overlap'
    ? 'HELD TWICE'
    : outcomeTexts[cell.outcome][0];
}

/** Returns the text and colour of a cell. A failure in repeated trials has a count, such as "HELD TWICE 2 of 5". */
export function wordsOf(row: ScorecardRow, cell: ScorecardCell, trials: number): Cell {
  const { outcome, outcomes, trials: decided } = cell;
  if (isGood(cell) && trials > 1 && outcomes?.['no lock'] !== undefined)
    return { text: `unavailable ${outcomes['no lock']} of ${decided}`, level: 'warning' };
  const endsWithSession = row.lockTest === undefined ? row.endsWithSession : row.lockTest.endsWithConnection;
  if (outcome === 'held' && endsWithSession && endsSessions.test(cell.fault))
    return { text: ifJobStops, level: 'warning' };
  if (cell.event === 'waiter' && isGood(cell)) return { text: textOf(row, cell) };
  if (isGood(cell)) return { text: textOf(row, cell), isGood: true };
  const count = outcomes?.[outcome as FaultOutcome];
  const text = trials > 1 && count !== undefined ? `${textOf(row, cell)} ${count} of ${decided}` : textOf(row, cell);
  return { text, level: outcome === 'BROKEN' ? 'violation' : 'warning' };
}

const meanings: Readonly<Record<string, string>> = {
  'HELD TWICE': 'Two jobs ran at the same time.',
  [ifJobStops]: 'The lock ends with its connection. A job that does not stop at once works beside the next holder.',
  'one side': 'Only one side of the split got locks.',
  after: 'The lock worked again after this time, and was not seen to be held twice.',
  ...Object.fromEntries(Object.values(outcomeTexts)),
  [noFigure]: 'This set-up cannot get the event.',
};

export function legendOf(cells: readonly Cell[]): NonNullable<Table['legend']> {
  return Object.entries(meanings).flatMap(([word, meaning]) => {
    const cell = cells.find(({ text }) => text.startsWith(word));
    return cell === undefined ? [] : { cell: { ...cell, text: word }, meaning };
  });
}

/** Explains the one word that a terminal, which has no legend, cannot leave to the reader. */
export function sessionNotes(tables: readonly Table[]): readonly string[] {
  return tables.some(({ legend = [] }) => legend.some(({ cell }) => cell.text === ifJobStops))
    ? [`${ifJobStops}: ${meanings[ifJobStops]}`]
    : [];
}

function methodOf(cell: ScorecardCell): readonly string[] {
  const { simulated, trials } = cell;
  if (isOpen(cell) || cell.fault === 'story') return [];
  if (simulated === true)
    return [
      `Tested in virtual time, so the result is the same on every machine${isGood(cell) ? `. The fault came at another step in each of ${formatCount(trials)} stories` : ''}.`,
    ];
  const doubt =
    isGood(cell) && trials < 10
      ? ' With so few trials, an unsafe lock can pass by chance. --trials 10 repeats each test.'
      : '';
  return [`Tested in ${trials} ${plural(trials, 'trial')} in real time.${doubt}`];
}

export function cellFor(row: ScorecardRow, event: ScorecardEvent, trials: number): Cell {
  const cell = event.cellOf(row);
  const title = `${row.strategy}: ${fullTitleOf(event)}`;
  if (cell === undefined)
    return event.canHappen?.(row)
      ? {
          text: 'not tested',
          level: 'warning',
          detail: {
            title,
            texts: [event.text, 'This can happen to the lock, but the scorecard has no such test for it.'],
          },
        }
      : { text: noFigure, detail: { title, texts: [event.text, meanings[noFigure]] } };
  const { outcome, prediction, why, story = [], command } = cell;
  const texts = [
    event.text,
    [
      cell.words === undefined ? outcomeTexts[outcome][1] : `Result: ${cell.words}.`,
      cell.symptom === undefined ? '' : `Seen: ${cell.symptom}.`,
      prediction?.outcome === outcome ? prediction.why : '',
      why === '' ? '' : `Reason: ${why}.`,
    ]
      .filter((text) => text !== '')
      .join(' '),
    ...methodOf(cell),
  ];
  return {
    ...wordsOf(row, cell, trials),
    ...(isUnexpected(cell) ? { remark: `predicted: ${outcomeTexts[prediction!.outcome][0]}` } : {}),
    detail: { title, texts, story, command },
  };
}
