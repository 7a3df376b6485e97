/** The first sentence of a scorecard: where the designs differ, or the worst fact about a user's lock. */
import { isGood, isOpen, type ScorecardCell } from '../../scorecard/cell.js';
import { events, fullTitleOf, titleOf, type ScorecardEvent } from '../../scorecard/events.js';
import type { ScorecardRow } from '../../scorecard/row.js';
import { inWords } from '../shared/text.js';

const isBad = (cell: ScorecardCell | undefined): cell is ScorecardCell =>
  cell !== undefined && !isGood(cell) && !isOpen(cell);

/** Returns the events of a table. Those with the given titles come first. */
function inOrder(table: 'designs' | 'own', titles: readonly string[]): readonly ScorecardEvent[] {
  const first = titles.flatMap((title) => events.filter((event) => event.title === title));
  return [...new Set([...first, ...events.filter(({ tables }) => tables.includes(table))])];
}

const decisiveFirst = inOrder('designs', ['server dies', 'network splits']);
const commonFirst = inOrder('own', [
  'connection breaks',
  'job throws',
  'restart with data',
  'holder crashes',
  'server dies',
  'planned switch',
  'server falls silent',
]);

/** The words for one lock and for several, the gravest outcome first. */
const failures = {
  BROKEN: ['breaks', 'break'],
  'late write': ['allows a stale write', 'allow a stale write'],
  'no lock': ['gives no lock', 'give no lock'],
};

function subjectOf(some: readonly ScorecardRow[], all: readonly ScorecardRow[]): string {
  if (some.length > 2 && some.length === all.length) return `all ${all.length} locks`;
  return some.length > 3 ? `${some.length} of ${all.length} locks` : inWords(some.map(({ strategy }) => strategy));
}

/** Returns the worst result of an event, and whether another lock did better. */
function worstIn(
  event: ScorecardEvent,
  rows: readonly ScorecardRow[],
): { text: string; differs: boolean; isShared: boolean }[] {
  const next = events.at(events.indexOf(event) + 1);
  for (const [outcome, words] of Object.entries(failures)) {
    const failed = rows.filter((row) => event.cellOf(row)?.outcome === outcome);
    // A lock is not better if it fails in the same way under the condition in the next row.
    const isBetter = (row: ScorecardRow): boolean => {
      const cell = event.cellOf(row);
      if (cell === undefined || isOpen(cell) || cell.outcome === outcome) return false;
      return !next?.isCondition || next.cellOf(row)?.outcome !== outcome;
    };
    const when = event.when.replace('its holder', 'a holder');
    if (failed.length > 0)
      return [
        {
          text: `${when}, ${subjectOf(failed, rows)} ${words[Number(failed.length > 1)]}`,
          differs: rows.some(isBetter),
          isShared: failed.length === rows.length,
        },
      ];
  }
  return [];
}

export function designAnswer(rows: readonly ScorecardRow[]): string {
  if (rows.every(({ cells }) => cells.every(isOpen)))
    return 'Not decided: whether two clients can have the lock at once, because no test has a result.';
  const worst = decisiveFirst.flatMap((event) => worstIn(event, rows));
  const different = worst.filter(({ differs }) => differs);
  const told = (some: typeof worst): string =>
    some
      .slice(0, 2)
      .map(({ text }) => text)
      .join('; ');
  if (different.length > 0) return `The locks differ: ${told(different)}.`;
  const shared = worst.filter(({ isShared }) => isShared);
  if (shared.length > 0)
    return `${rows.length > 1 ? 'The locks have the same limits' : 'The lock has limits'}: ${told(shared)}.`;
  const broken = rows.filter(({ cells }) => cells.some(({ outcome }) => outcome === 'BROKEN'));
  return broken.length > 0 ? `A fault broke ${subjectOf(broken, rows)}.` : 'No test showed two holders.';
}

function failureOf({ outcome, event }: ScorecardCell): string {
  if (event === 'lock lost') return outcome === 'no lock' ? 'ends its process' : 'lets a job go on';
  if (outcome !== 'no lock') return 'lets two jobs run at once';
  return event === 'job throws' || event === 'acquire times out' ? 'stays locked' : 'does not work again';
}

/** Returns the worst fact about a user's lock, and then what was seen and a command for each bad row. */
export function ownAnswer(own: ScorecardRow, known: ScorecardRow | undefined): readonly string[] {
  const bad = commonFirst.flatMap((event) => {
    const [cell, other] = [own, known].map((row) => row && event.cellOf(row));
    return isBad(cell) ? { event, cell, isShared: other?.outcome === cell.outcome } : [];
  });
  const worst = bad.find(({ isShared }) => !isShared) ?? bad.at(0);
  if (worst === undefined) {
    const open = own.cells.filter((cell) => cell.event && isOpen(cell)).map((cell) => titleOf(own, cell));
    return [
      open.length > 0
        ? `${own.strategy}: not decided: ${inWords(open)}.`
        : `${own.strategy} worked again after each event.`,
    ];
  }
  const { event, cell, isShared } = worst;
  const symptom = cell.symptom === undefined ? '' : `: ${cell.symptom}`;
  return [
    `${own.strategy} ${failureOf(cell)} ${event.when}${isShared ? ', like the known lock' : ''}${symptom}.`,
    ...bad.filter((one) => one !== worst && one.cell.symptom).map((one) => `${one.event.title}: ${one.cell.symptom}.`),
    ...bad.map((one) => `To repeat "${fullTitleOf(one.event)}": ${one.cell.command}`),
    "For CI, add --threshold 'outage<10s' to a command with --strategy. Two holders give exit code 5.",
  ];
}
