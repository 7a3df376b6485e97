/** Moves the annotation of a failure into the diff, where a reviewer sees it. */
import type { AgainstDocument } from '../../measure/compare/against-document.js';
import type { TestCase } from '../shared/page.js';

export function atChangedLine(one: TestCase, changedLines: AgainstDocument['changedLines'] = {}): TestCase {
  if (one.place === undefined || one.outcome !== 'failure') return one;
  const { file, line } = one.place;
  const [nearest = line] = (changedLines[file] ?? []).toSorted((a, b) => Math.abs(a - line) - Math.abs(b - line));
  if (nearest === line) return one;
  const message = `${one.message}\nLine ${nearest} is the changed line nearest to line ${line}.`;
  return { ...one, message, place: { file, line: nearest } };
}
