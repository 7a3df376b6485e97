/** Lays out a trace with one column for each call as lines of text. */
import type { Lanes } from './diagnostic-blocks.js';

const gap = 3;
const leastIndent = 12;

/** A line has text in only one column. So in a narrow terminal, a column can begin below the one before it. */
export function laneLines({ heads, lines }: Lanes, width: number): readonly string[] {
  const texts = lines.map(({ lane, text, place }) => ({ lane, text: place === '' ? text : `${text}  (${place})` }));
  const widest = (lane: number): number =>
    Math.max(heads[lane]?.length ?? 0, ...texts.filter((one) => one.lane === lane).map(({ text }) => text.length));
  const starts = [0];
  for (const [lane, head] of heads.slice(0, -1).entries()) {
    const share = Math.floor((width - widest(heads.length - 1) - starts[lane]!) / (heads.length - 1 - lane));
    starts.push(starts[lane]! + Math.max(leastIndent, head.length + gap, Math.min(widest(lane) + gap, share)));
  }
  return [
    heads.reduce((line, head, lane) => line.padEnd(starts[lane]!) + head, ''),
    ...texts.map(({ lane, text }) => ' '.repeat(starts[lane]!) + text),
  ];
}
