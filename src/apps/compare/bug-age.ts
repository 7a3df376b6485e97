/** Decides whether a bug of the work tree is new, by what it harms. Lines and test cases change with every edit. */
import type { LockFinding } from '../../contract/index.js';
import { parseAppTestCase } from '../simulation/test-case.js';

/** What a search has seen in one version. */
export interface Searched {
  readonly mistakes: readonly LockFinding[];
  /** The effects, columns, tables and keys that the calls change. */
  readonly changed: ReadonlySet<string>;
  /** False if the search has left out orders, or had no verdict. */
  readonly isComplete: boolean;
}

export function hasTwoIds({ story }: LockFinding): boolean {
  return new Set(parseAppTestCase(story!.text!).calls.map(({ id }) => id)).size > 1;
}

/** Returns what bugs like this one harm. A race of calls with one id does not cover one of calls with two. */
export function harmsLike(bug: LockFinding, all: readonly LockFinding[]): readonly string[] {
  return all
    .filter((one) => one.name === bug.name && (hasTwoIds(one) || !hasTwoIds(bug)))
    .flatMap(({ harms, name }) => harms ?? name);
}

/**
 * @param old The search of the same calls in the baseline.
 * @param now The search in the work tree, with the bugs of these calls.
 */
export function ageOf(bug: LockFinding, old: Searched, now: Searched): 'new' | 'old' | 'unclear' {
  const [own, before, after] = [[bug], old.mistakes, now.mistakes].map((all) => harmsLike(bug, all)) as [
    string[],
    string[],
    string[],
  ];
  const added = own.filter((one) => !before.includes(one));
  if (added.length === 0) return 'old';
  if (!old.isComplete) return 'unclear';
  if (added.some((one) => old.changed.has(one))) return 'new';
  // An old race also harms a new column, or its old one under a new name. After half of a repair, it harms only answers.
  const isAnswer = added.every((one) => !now.changed.has(one));
  const mayBeOld =
    added.length < own.length || before.some((one) => !after.includes(one) && (isAnswer || !now.changed.has(one)));
  return mayBeOld ? 'unclear' : 'new';
}

/** Returns the age of the bugs until the baseline has been searched. Without a baseline, every bug is new. */
export function ageBeforeBaseline(
  bugs: readonly LockFinding[],
  hasBaseline: boolean,
): Record<'newMistakes' | 'unclearMistakes', readonly LockFinding[]> {
  return hasBaseline ? { newMistakes: [], unclearMistakes: bugs } : { newMistakes: bugs, unclearMistakes: [] };
}
