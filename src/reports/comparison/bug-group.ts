/** The first group in the table of a comparison: which bugs each version has. */
import { countOf } from '../../base/words.js';
import type { LockFinding } from '../../contract/index.js';
import type { BugFound, Decided, State } from '../../measure/compare/checks/checks.js';
import { sourceOf } from '../shared/diagnostic.js';
import { caseOf } from '../shared/gate-words.js';
import { lockFindingText } from '../shared/lock-findings.js';
import { countMarked, type ChangeGroup, type ChangeRow } from '../shared/changes.js';
import type { Cell, JunitCase } from '../shared/page.js';

export interface Bugs {
  readonly checks: readonly BugFound[];
  /** The names of the bugs that only the old version has. */
  readonly gone?: readonly string[];
  /** The cell of the old version if no bug has a row, such as "none". Default: it was not searched for bugs of its own */
  readonly baselineCell?: string;
  readonly hasBaseline: boolean;
  /** False if the new version could not be tested completely. */
  readonly isConclusive: boolean;
}

const bugLabel = ({ name, place }: LockFinding): string => (place === undefined ? name : `${name} (${place})`);

/** Returns the noun for a bug that fails the comparison. Without an old version, nothing is known to be new. */
export const failingBugNoun = (hasBaseline: boolean): string => (hasBaseline ? 'new bug' : 'bug');

function resultOf(rows: readonly ChangeRow[], { hasBaseline, isConclusive }: Bugs): Cell {
  const added = countMarked(rows, 'newBug');
  if (added > 0) return { text: countOf(added, failingBugNoun(hasBaseline)), level: 'violation' };
  if (!isConclusive || countMarked(rows, 'inconclusive') > 0) return { text: 'inconclusive', level: 'warning' };
  return { text: hasBaseline ? 'no new bugs' : 'none found', isGood: true };
}

const baselineCells: Partial<Record<State, string>> = { newBug: 'not found', existing: 'present' };

export function bugGroup(bugs: Bugs, labelOf = bugLabel): ChangeGroup {
  const rows: ChangeRow[] = [
    ...bugs.checks.map(({ finding, state }) => ({
      label: labelOf(finding),
      before: baselineCells[state] ?? 'unknown',
      now: 'present',
      mark: state,
    })),
    ...(bugs.gone ?? []).map((label) => ({ label, before: 'present', now: 'not found', mark: 'fixed' as const })),
  ];
  const now = bugs.isConclusive ? 'none' : 'unknown';
  const none = { label: 'bugs found', before: bugs.baselineCell ?? '-', now, mark: 'same' } as const;
  return { heading: 'Bugs', rows: rows.length > 0 ? rows : [none], result: resultOf(rows, bugs) };
}

export function bugCase(check: Decided<BugFound>): JunitCase {
  const noun = check.state === 'existing' ? 'existing bug' : 'new bug';
  return caseOf(check, 'mistake', `${noun}: ${lockFindingText(check.finding)}`, sourceOf(check.finding));
}
