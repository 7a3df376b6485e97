/** The section that every form of `compare` prints: the figures of both versions, and how to accept a change. */
import { withFullStop } from '../../base/command-line.js';
import type { Cell, Table } from './page.js';

export const notCounted = 'not counted';

const marks = {
  worse: { text: '✗ worse', level: 'violation' },
  higher: { text: 'higher', level: 'warning' },
  lower: { text: 'lower', level: 'warning' },
  better: { text: '✓ better', isGood: true },
  same: { text: '' },
  accepted: { text: 'accepted' },
  repair: { text: 'repair' },
  unknown: { text: 'not judged' },
  undecided: { text: 'not decided' },
} as const satisfies Record<string, Cell>;

export type ChangeMark = keyof typeof marks;
/** `place` is the source line that has made the figure worse. */
export type ChangeRow = readonly [
  label: string,
  before: string,
  now: string,
  mark: ChangeMark,
  place?: string | undefined,
];

const changeMarks: readonly ChangeMark[] = ['worse', 'higher', 'lower', 'accepted', 'repair', 'better'];

export function worstFirst(rows: readonly ChangeRow[]): readonly ChangeRow[] {
  const changed = changeMarks.flatMap((wanted) => rows.filter(([, , , mark]) => mark === wanted));
  return [...changed, ...rows.filter((row) => !changed.includes(row))];
}

function markOf([, , , mark, place]: ChangeRow): Cell {
  if (mark === 'higher' && place !== undefined) return { ...marks.higher, text: `higher: ${place}` };
  return mark === 'worse' && place !== undefined ? { ...marks.worse, text: `✗ ${place}` } : marks[mark];
}

/** @param oldTitle Null if there is no old version. */
export function changeTable(
  oldTitle: string | null,
  newTitle: string,
  rows: readonly ChangeRow[],
  remarks: readonly string[],
): Table {
  return {
    kind: 'table',
    label: '',
    rows: rows.map(([label, , , mark]) => ({ label, ...(changeMarks.includes(mark) && { hasChanged: true }) })),
    columns: [
      ...(oldTitle === null ? [] : [{ title: oldTitle, cells: rows.map(([, text]) => ({ text })) }]),
      { title: newTitle, cells: rows.map(([, , text]) => ({ text })) },
      ...(rows.every(([, , , mark]) => mark === 'same') ? [] : [{ title: '', cells: rows.map(markOf) }]),
    ],
    remarks,
  };
}

export function acceptSentence(values: readonly string[]): string {
  return `If you want this, add --accept ${values.join()}`;
}

/** Adds a full stop, except after a value that the user will copy. */
export function endSentence(text: string): string {
  return /add --accept \S+$/.test(text) ? text : withFullStop(text);
}
