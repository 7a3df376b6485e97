/** Summarises a comparison of locks: how many were unsafe, and under which faults they differ. */
import { countOf, inWords, plural } from '../../base/words.js';
import { isOpen } from '../../scorecard/cell.js';
import { untestedOf } from '../../scorecard/choice.js';
import type { RowName } from '../../scorecard/event-names.js';
import { events, fullTitleOf, type ScorecardEvent } from '../../scorecard/events.js';
import type { ScorecardRow } from '../../scorecard/row.js';
import { capitalised } from '../shared/text.js';
import { resultOf } from './cells.js';
import { isUnsafe } from './vocabulary.js';

const decisive: readonly RowName[] = ['server dies', 'servers split'];
const decisiveFirst = events
  .filter(({ tables }) => tables.includes('designs'))
  .toSorted((a, b) => Number(decisive.includes(b.name)) - Number(decisive.includes(a.name)));
const mostDifferences = 2;
const mostNames = 3;

/** The verbs for one lock and for several, the worst outcome first. */
const failures = {
  BROKEN: ['is unsafe', 'are unsafe'],
  'late write': ['allows a stale write', 'allow a stale write'],
  'no lock': ['is unavailable', 'are unavailable'],
};

export const unsafeCount = (row: ScorecardRow): number =>
  row.cells.filter((cell) => isUnsafe(resultOf(row, cell))).length;

function subjectOf(some: readonly ScorecardRow[], all: readonly ScorecardRow[]): string {
  if (some.length > 2 && some.length === all.length) return `All ${all.length} locks`;
  if (some.length > mostNames) return `${some.length} of ${all.length} locks`;
  return inWords(some.map(({ strategy }) => strategy));
}

/** Describes the worst result under a fault. Undefined unless another lock did better. */
function differenceIn(event: ScorecardEvent, rows: readonly ScorecardRow[]): string | undefined {
  const next = events.at(events.indexOf(event) + 1);
  for (const [outcome, [one, many]] of Object.entries(failures)) {
    const failed = rows.filter((row) => event.cellOf(row)?.outcome === outcome);
    if (failed.length === 0) continue;
    // A lock is not better if it fails in the same way under the condition in the next row.
    const isBetter = (row: ScorecardRow): boolean => {
      const cell = event.cellOf(row);
      if (cell === undefined || isOpen(cell) || cell.outcome === outcome) return false;
      return !next?.isCondition || next.cellOf(row)?.outcome !== outcome;
    };
    if (!rows.some(isBetter)) return undefined;
    return `${capitalised(fullTitleOf(event))}: ${subjectOf(failed, rows)} ${plural(failed.length, one, many)}.`;
  }
  return undefined;
}

function cleanText(clean: readonly ScorecardRow[], rows: readonly ScorecardRow[]): string {
  const missing = clean.flatMap(untestedOf).length;
  const subject = clean.length === rows.length ? '' : ` for ${subjectOf(clean, rows)}`;
  const caveat = missing === 0 ? '' : `, but ${countOf(missing, 'test')} ${plural(missing, 'has', 'have')} no result`;
  return `No violation was seen${subject}${caveat}.`;
}

/** Returns the verdict, followed by the main differences. */
export function designAnswer(rows: readonly ScorecardRow[]): readonly string[] {
  const tested = rows.filter(({ cells }) => !cells.every(isOpen));
  if (tested.length === 0) return ['Inconclusive: no test has a result.'];
  const unsafe = tested.filter((row) => unsafeCount(row) > 0);
  const clean = tested.filter((row) => !unsafe.includes(row));
  const texts: string[] = [];
  if (unsafe.length > 0)
    texts.push(`${subjectOf(unsafe, rows)} ${plural(unsafe.length, 'is', 'are')} unsafe under at least one fault.`);
  if (clean.length > 0) texts.push(cleanText(clean, rows));
  const differences = decisiveFirst.flatMap((event) => differenceIn(event, rows) ?? []);
  if (differences.length > 0) texts.push('Main differences:');
  return [...texts, ...differences.slice(0, mostDifferences)];
}
