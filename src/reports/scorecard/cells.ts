/** Builds the cells of the scorecard, a table of locks and faults. A click on a cell shows its explanation. */
import { formatCount, noFigure } from '../../base/units.js';
import type { FaultOutcome } from '../../contract/index.js';
import type { ScorecardCell } from '../../scorecard/cell.js';
import { cellOf, isOpen, isOutOfReach } from '../../scorecard/choice.js';
import type { ScorecardRow } from '../../scorecard/row.js';
import type { Situation } from '../../scorecard/tests.js';
import type { Cell } from '../shared/page.js';
import { plural } from '../shared/text.js';

/** Label and explanation of each test outcome, from worst to best. Outcomes without a verdict come last. */
export const outcomeTexts: Readonly<Record<ScorecardCell['outcome'], readonly [word: string, meaning: string]>> = {
  BROKEN: ['BROKEN', 'Two clients had the lock at the same time, or a client got it after its lease had ended.'],
  'late write': [
    'stale write',
    'A client wrote after its lease had ended. No lock can prevent this, but storage that rejects old fencing tokens can.',
  ],
  'no lock': ['unavailable', 'No client could get the lock until the fault ended. It was never held twice.'],
  refused: ['data safe', 'A client tried to write after its lease, and the storage rejected its old fencing token.'],
  held: ['works', 'The lock was never held twice.'],
  'not decided': ['not decided', 'The test says nothing about the lock.'],
  'not tested': ['not tested', 'The test did not run.'],
};

export function isGood({ outcome }: ScorecardCell): boolean {
  return outcome === 'held' || outcome === 'refused';
}

export function isUnexpected(cell: ScorecardCell): boolean {
  const { outcome, prediction, simulated } = cell;
  // Simulations do not test availability. So a simulated pass is no surprise, even if an outage was predicted.
  if (simulated === true && outcome === 'held' && prediction?.outcome === 'no lock') return false;
  return prediction !== null && !isOpen(cell) && prediction.outcome !== outcome;
}

/** Returns the text and colour of a test outcome. A failure in repeated trials has a count, such as "BROKEN 2 of 5". */
export function wordsOf(cell: ScorecardCell, trials: number): Cell {
  const { outcome, outcomes, trials: decided } = cell;
  const [word] = outcomeTexts[outcome];
  if (isGood(cell)) return { text: word, isGood: true };
  const count = outcomes?.[outcome as FaultOutcome];
  const text = trials > 1 && count !== undefined ? `${word} ${count} of ${decided}` : word;
  return { text, level: outcome === 'BROKEN' ? 'violation' : 'warning' };
}

function methodOf(cell: ScorecardCell): readonly string[] {
  const { simulated, trials } = cell;
  if (isOpen(cell)) return [];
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

export function cellFor(row: ScorecardRow, situation: Situation, trials: number): Cell {
  const title = `${row.strategy}: ${situation.title}`;
  const cell = cellOf(row, situation);
  if (cell === undefined)
    return isOutOfReach(row, situation)
      ? {
          text: 'not tested',
          level: 'warning',
          detail: {
            title,
            texts: [situation.text, 'This can happen to the lock, but lockbench cannot cause it on its servers.'],
          },
        }
      : { text: noFigure, detail: { title, texts: [situation.text, 'This cannot happen to the lock.'] } };
  const { outcome, prediction, why, story = [], command } = cell;
  const texts = [
    situation.text,
    [
      outcomeTexts[outcome][1],
      prediction?.outcome === outcome ? prediction.why : '',
      why === '' ? '' : `Reason: ${why}.`,
    ]
      .join(' ')
      .trim(),
    ...methodOf(cell),
  ];
  return {
    ...wordsOf(cell, trials),
    ...(isUnexpected(cell) ? { remark: `predicted: ${outcomeTexts[prediction!.outcome][0]}` } : {}),
    detail: { title, texts, story, command },
  };
}
