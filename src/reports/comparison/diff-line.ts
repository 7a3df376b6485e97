/** Moves the annotation of a failure into the diff, where a reviewer sees it. */
import type { AgainstDocument } from '../../measure/compare/against-document.js';
import type { JunitCase } from '../shared/page.js';

export function atChangedLine(one: JunitCase, changedLines: AgainstDocument['changedLines'] = {}): JunitCase {
  if (one.outcome !== 'failure' || one.group === 'threshold') return one;
  if (one.place === undefined) {
    const first = Object.entries(changedLines).at(0);
    if (first === undefined) return one;
    const [file, [line]] = first;
    return {
      ...one,
      message: `${one.message}\nLine ${line} is the first changed line of this file.`,
      place: { file, line },
    };
  }
  const { file, line } = one.place;
  const [nearest = line] = (changedLines[file] ?? []).toSorted((a, b) => Math.abs(a - line) - Math.abs(b - line));
  if (nearest === line) return one;
  const message = `${one.message}\nLine ${nearest} is the changed line nearest to line ${line}.`;
  return { ...one, message, place: { file, line: nearest } };
}
