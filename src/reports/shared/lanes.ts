/** Lays out a story with one column for each call as lines of text. */
import type { Lanes } from './page.js';

const gap = 3;
const leastIndent = 12;

/** A line has text in only one column. So in a narrow terminal, the second column can begin below the first. */
export function laneLines({ heads, lines }: Lanes, width: number): readonly string[] {
  const texts = lines.map(({ lane, text, place }) => ({ lane, text: place === '' ? text : `${text}  (${place})` }));
  const widest = (lane: number): number =>
    Math.max(heads[lane]?.length ?? 0, ...texts.filter((one) => one.lane === lane).map(({ text }) => text.length));
  const indent = Math.max(leastIndent, (heads[0]?.length ?? 0) + gap, Math.min(widest(0) + gap, width - widest(1)));
  return [
    heads.map((head, lane) => (lane === 0 ? head.padEnd(indent) : head)).join(''),
    ...texts.map(({ lane, text }) => `${' '.repeat(lane * indent)}${text}`),
  ];
}
