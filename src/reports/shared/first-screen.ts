/** Puts a report in the order of its first screen: the answer, the tables, and then the notes. */
import type { Block, Note, Page } from './page.js';
import { statusLines } from './status.js';

export const noted = (shown: Note['shown'], texts: readonly string[]): Note[] => texts.map((text) => ({ text, shown }));

export type Summary = Required<Pick<Page, 'answer' | 'notes'>>;

/** Makes the first statement the answer of a page, and the others its notes. */
export function summaryOf(statements: readonly Note[]): Summary {
  return { answer: statements.slice(0, 1).map(({ text }) => text), notes: statements.slice(1) };
}

export interface FirstScreen {
  /** The text above the tables. */
  readonly top: readonly string[];
  /** The blocks above the notes. */
  readonly tables: readonly Block[];
  readonly notes: readonly Note[];
  /** The blocks below the notes. */
  readonly rest: readonly Block[];
}

const leadingKinds: ReadonlySet<Block['kind']> = new Set(['table', 'diagnostic', 'lines']);
const isLeading = (block: Block): boolean =>
  leadingKinds.has(block.kind) || (block.kind === 'trace' && block.isLeading === true);

export function firstScreenOf({ verdict, answer, notes, blocks, gaps }: Page): FirstScreen {
  const lines = [...answer, ...(gaps ?? [])];
  if (verdict.kind === 'status')
    return { top: [...statusLines(verdict.status), ...lines], tables: blocks, notes: notes ?? [], rest: [] };
  if (notes === undefined) return { top: lines, tables: [], notes: [], rest: blocks };
  const tables = blocks.filter((block) => isLeading(block) && block.isDetail !== true);
  return { top: lines, tables, notes, rest: blocks.filter((block) => !tables.includes(block)) };
}

/** Removes the description of the load from the tables, if the overview has it. */
export function withLoadOnce(page: Page): Page {
  if (page.verdict.kind !== 'load-test' || page.verdict.overview.load.length === 0) return page;
  const blocks = page.blocks.map((block) => {
    if (block.kind !== 'table') return block;
    const rows = block.rows.map((row) => ({ ...row, heading: row.shortHeading ?? row.heading ?? '' }));
    return { ...block, rows, ...(block.shortTitle !== undefined && { title: block.shortTitle }) };
  });
  return { ...page, blocks };
}

/** Returns the notes that the overview does not already show. */
export function notesAfterOverview({ verdict, notes = [] }: Page): readonly Note[] {
  if (verdict.kind !== 'load-test') return notes;
  const { overview } = verdict;
  const shown = new Set([
    overview.status.text,
    ...overview.conclusions,
    ...overview.risks,
    ...overview.caveats,
    ...overview.more,
  ]);
  return notes.filter(({ text }) => !shown.has(text));
}
