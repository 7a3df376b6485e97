/** The first group in the table of a comparison: which bugs each version has. */
import { countOf } from '../../base/words.js';
import type { LockFinding } from '../../contract/index.js';
import { countMarked, type ChangeGroup, type ChangeRow } from '../shared/changes.js';
import type { Cell } from '../shared/page.js';

/** The names of the bugs, by the versions that have them. */
export interface Bugs {
  readonly added: readonly string[];
  readonly existing: readonly string[];
  /** The new version has them, and the old one may. */
  readonly unclear: readonly string[];
  readonly gone: readonly string[];
  /** The cell of the old version if no bug has a row, such as "none". */
  readonly baselineCell: string;
  readonly hasBaseline: boolean;
  /** False if the new version could not be tested completely. */
  readonly isConclusive: boolean;
}

export const bugLabel = ({ name, place }: LockFinding): string => (place === undefined ? name : `${name} (${place})`);

/** Returns the noun for a bug that fails the comparison. Without an old version, nothing is known to be new. */
export const failingBugNoun = (hasBaseline: boolean): string => (hasBaseline ? 'new bug' : 'bug');

function resultOf(rows: readonly ChangeRow[], { hasBaseline, isConclusive, unclear }: Bugs): Cell {
  const added = countMarked(rows, 'newBug');
  if (added > 0) return { text: countOf(added, failingBugNoun(hasBaseline)), level: 'violation' };
  if (!isConclusive || unclear.length > 0) return { text: 'inconclusive', level: 'warning' };
  return { text: hasBaseline ? 'no new bugs' : 'none found', isGood: true };
}

export function bugGroup(bugs: Bugs): ChangeGroup {
  const rows: ChangeRow[] = [
    ...bugs.added.map((label) => ({ label, before: 'not found', now: 'present', mark: 'newBug' as const })),
    ...bugs.unclear.map((label) => ({ label, before: 'unknown', now: 'present', mark: 'inconclusive' as const })),
    ...bugs.existing.map((label) => ({ label, before: 'present', now: 'present', mark: 'same' as const })),
    ...bugs.gone.map((label) => ({ label, before: 'present', now: 'not found', mark: 'fixed' as const })),
  ];
  const now = bugs.isConclusive ? 'none' : 'unknown';
  const none = { label: 'bugs found', before: bugs.baselineCell, now, mark: 'same' } as const;
  return { heading: 'Bugs', rows: rows.length > 0 ? rows : [none], result: resultOf(rows, bugs) };
}
