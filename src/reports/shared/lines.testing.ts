/** Turns the parts of a page into plain lines, so that a test can state a whole table. */
import type { RecordedEvidence } from './diagnostic-blocks.js';
import { fullTitleOf, type Block, type Cell, type Page } from './page.js';

function cellText({ text, level, isGood }: Cell): string {
  const colour = isGood === true ? 'good' : level;
  return colour === undefined ? text : `${text} [${colour}]`;
}

/** Returns the head and the rows of a table, or the title and the texts of a list. */
export function linesOf(block: Block | RecordedEvidence): string[] {
  if (block.kind === 'facts')
    return [block.title, ...block.facts.map(({ labels, text }) => [...labels, text].join(' | '))];
  if (block.kind === 'trace') return [block.title, ...block.events.map(({ time, text }) => `${time}  ${text}`)];
  if (block.kind !== 'table') throw new Error(`a block of the kind "${block.kind}" has no lines`);
  const head = [block.label, ...block.columns.map(fullTitleOf)];
  const rows = block.rows.map(({ label }, at) => [label, ...block.columns.map(({ cells }) => cellText(cells[at]))]);
  return [head, ...rows].map((cells) => cells.filter((text) => text !== '').join(' | '));
}

export const remarksOf = (block: Block): readonly string[] => (block.kind === 'table' ? block.remarks : []);

export const textsOf = ({ answer, notes = [] }: Page): string[] => [...answer, ...notes.map(({ text }) => text)];

/** Returns the test cases that a CI system gets. */
export function caseLinesOf({ suites }: Page): string[] {
  return suites[0].cases.map(({ outcome, group, name, message, place }) =>
    [outcome, group, name, message, place && `${place.file}:${place.line}`].filter(Boolean).join(' | '),
  );
}

export function csvRowsOf({ csvTable: { columns, rows } }: Page): Record<string, unknown>[] {
  return rows.map((row) => Object.fromEntries(columns.map((name, at) => [name, row[at]])));
}
