/** Builds the parts of a scorecard that are about a user's lock: its diagnostics, its problems and its coverage. */
import type { LockFinding, LockFindingName } from '../../contract/index.js';
import { hasUnknownLease } from '../../rules/own-lease.js';
import { isGood, isOpen, type ScorecardCell } from '../../scorecard/cell.js';
import { eventOf, faultCell, titleOf } from '../../scorecard/events.js';
import { bugsOf, type ScorecardRow } from '../../scorecard/row.js';
import type { Scorecard } from '../../scorecard/scorecard.js';
import { serverUseText } from '../../user-code/server-use.js';
import { coverageLines } from '../shared/coverage.js';
import type { Diagnostic, LabelledLine, LabelledLines } from '../shared/diagnostic-blocks.js';
import { diagnosticOf } from '../shared/diagnostic.js';
import { codeHint, explainsTtl, graveNotes, warningsOf } from '../shared/lock-findings.js';
import type { Block } from '../shared/page.js';
import { resultOf } from './cells.js';
import { hasEvents } from './events.js';
import { cellOf } from './vocabulary.js';
import { capitalised } from '../shared/text.js';

/** The warnings that a row of the table already shows, or that only describe the method. */
const minorWithTable: ReadonlySet<LockFindingName> = new Set([
  'no-renewal',
  'never-reconnects',
  'works-after-disconnect',
  'kept-after-failure',
  'no-signal',
  'no-stories',
]);

export const hasBug = ({ lockTest }: ScorecardRow): boolean => bugsOf(lockTest).length > 0;

/** Returns the lock's name for its diagnostics, if the scorecard has findings for several locks. */
function subjectOf({ strategy }: ScorecardRow, rows: readonly ScorecardRow[]): { subject?: string } {
  return rows.filter(({ lockTest }) => lockTest).length > 1 ? { subject: strategy } : {};
}

/** Returns a diagnostic for each bug, and how to generate a replacement for the first buggy lock. */
export function bugBlocks(rows: readonly ScorecardRow[]): readonly Block[] {
  const first = rows.find(hasBug);
  if (first === undefined) return [];
  const diagnostics = rows.flatMap((row) =>
    bugsOf(row.lockTest).map((bug, at) =>
      diagnosticOf(bug, {
        ...subjectOf(row, rows),
        time: row.lockTest?.coverage?.time,
        trace: at === 0 ? 'shown' : 'detail',
      }),
    ),
  );
  const lines = codeHint(first.backend, first.isSharded ? 'single' : first.topology).map((text) => ({
    label: 'Hint',
    text,
  }));
  return lines.length === 0 ? diagnostics : [...diagnostics, { kind: 'lines', lines }];
}

function isMinor(warning: LockFinding, row: ScorecardRow): boolean {
  if (hasBug(row)) return !explainsTtl(warning) && serverUseText(warning) === null;
  return hasEvents(row) && minorWithTable.has(warning.name);
}

export function warningBlocks(rows: readonly ScorecardRow[]): readonly Diagnostic[] {
  return rows.flatMap((row) => {
    const { lockTest } = row;
    if (lockTest === undefined) return [];
    return warningsOf(lockTest).map((warning) =>
      diagnosticOf(warning, {
        ...subjectOf(row, rows),
        label: graveNotes(lockTest.findings).includes(warning) ? 'serious warning' : undefined,
        time: lockTest.coverage?.time,
        trace: 'detail',
        isDetail: isMinor(warning, row),
      }),
    );
  });
}

/** Says how thoroughly each user's lock without a bug was simulated. */
export function coverageBlocks(rows: readonly ScorecardRow[]): readonly LabelledLines[] {
  return rows.flatMap((row) => {
    const coverage = row.lockTest?.coverage;
    if (!coverage || hasBug(row)) return [];
    // The scorecard's own tests cover failovers.
    const leftOut = coverage.leftOut.filter((name) => name !== 'sentinel' || !hasEvents(row));
    return { kind: 'lines', title: `Simulation of ${row.strategy}`, lines: coverageLines({ ...coverage, leftOut }) };
  });
}

/** A test in which the user's lock was unsafe or unavailable. */
export interface Problem {
  readonly cell: ScorecardCell;
  /** How the generated lock did in the same test, or `single` if the generated lock skipped it. */
  readonly reference: 'same' | 'better' | 'unknown';
}

const bestFirst: readonly ScorecardCell['outcome'][] = ['held', 'refused', 'no lock', 'late write', 'BROKEN'];

function isBetter(cell: ScorecardCell, than: ScorecardCell): boolean {
  return !isOpen(cell) && bestFirst.indexOf(cell.outcome) < bestFirst.indexOf(than.outcome);
}

/** Returns whether a test may have ended before the lock's own, longer lease did. */
function mayBeLease({ lockTest }: ScorecardRow, { outcome, outageMs }: ScorecardCell): boolean {
  if (lockTest?.leases === undefined || outcome !== 'no lock' || outageMs === null) return false;
  return hasUnknownLease(lockTest) || outageMs <= lockTest.leases[0].ms;
}

export function problemsOf(own: ScorecardRow, { known, rows }: Pick<Scorecard, 'known' | 'rows'>): readonly Problem[] {
  const references = [known, rows.find(({ strategy }) => strategy === 'single')].filter((row) => row !== undefined);
  return own.cells
    .filter((cell) => !isGood(cell) && !isOpen(cell))
    .map((cell) => {
      const event = eventOf(own, cell);
      const other = references.flatMap((row) => (event ? event.cellOf(row) : faultCell(row, cell.fault)) ?? []).at(0);
      if (other?.outcome === cell.outcome) return { cell, reference: 'same' };
      return {
        cell,
        reference: other !== undefined && isBetter(other, cell) && !mayBeLease(own, cell) ? 'better' : 'unknown',
      };
    });
}

function problemLines(own: ScorecardRow, { cell }: Problem, trials: number): readonly LabelledLine[] {
  const heading = `${capitalised(titleOf(own, cell))}: ${cellOf(resultOf(own, cell, trials)).text}`;
  const observed = cell.symptom === undefined ? [] : [{ heading, label: 'Observed', text: cell.symptom }];
  return [...observed, { heading, label: 'Reproduce', code: cell.command }];
}

/** Returns a command for each problem. The short report omits the problems that lockbench's own locks share. */
export function problemBlocks(
  own: ScorecardRow,
  card: Pick<Scorecard, 'known' | 'rows' | 'trials'>,
): readonly LabelledLines[] {
  const problems = problemsOf(own, card);
  const linesOf = (isShared: boolean): LabelledLine[] =>
    problems
      .filter(({ reference }) => (reference === 'same') === isShared)
      .flatMap((problem) => problemLines(own, problem, card.trials));
  const blocks: LabelledLines[] = [
    { kind: 'lines', title: 'Problems to investigate', lines: linesOf(false) },
    { kind: 'lines', title: "Problems that lockbench's own locks share", lines: linesOf(true), isDetail: true },
  ];
  return blocks.filter(({ lines }) => lines.length > 0);
}
