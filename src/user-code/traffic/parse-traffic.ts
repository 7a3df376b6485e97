/** Turns the text of a CSV file into requests in time order. */
import type { Traffic } from '../../rules/replay.js';
import { formatCount } from '../../base/units.js';
import { amountsMs, isAmount, numericTimesMs } from './amounts.js';
import { BadCell } from './bad-cell.js';
import { forEachRow, layoutOf, type Layout } from './columns.js';
import { momentsMs } from './dates.js';

const mostLines = 2_000_000;
const longestJobMs = 86_400_000;

/** Returns the number of the line that contains a position. */
function lineAt(text: string, position: number): number {
  let line = 1;
  for (let at = text.indexOf('\n'); at >= 0 && at < position && line <= mostLines; at = text.indexOf('\n', at + 1))
    line += 1;
  return line;
}

/** Throws an error whose message names the line, if the text is not valid. */
export function parseTraffic(original: string): Traffic {
  const text = original.replace(/\r\n?/g, '\n');
  if (lineAt(text, text.length - 1) > mostLines)
    throw new Error(`the file has more than ${formatCount(mostLines)} lines. Export a shorter period`);
  const layout = layoutOf(text);
  const positions: number[] = [];
  try {
    return trafficOf(cellsOf(text, layout, positions), layout);
  } catch (cause) {
    if (!(cause instanceof BadCell)) throw cause;
    throw new Error(`line ${lineAt(text, positions[cause.row])}: ${cause.message}`, { cause });
  }
}

type Cells = Readonly<Record<'times' | 'keys' | 'durations', string[]>>;

/** @param positions Receives the position in the text of each data row. */
function cellsOf(text: string, layout: Layout, positions: number[]): Cells {
  const { delimiter, dataAt, header, width, date, time, key, duration } = layout;
  const all: Cells = { times: [], keys: [], durations: [] };
  const data = text.slice(dataAt);
  forEachRow(data, delimiter, ({ cells, from, to, hasBrokenQuotes }) => {
    // Exports that were joined repeat their header.
    if (header?.every((name, at) => name === cells[at])) return;
    const row = positions.push(dataAt + from) - 1;
    const fail = (problem: string) => new BadCell(row, data.slice(from, to).trim(), problem);
    if (hasBrokenQuotes) throw fail('has a quotation mark that is not closed, or not doubled');
    if (cells.length > width)
      throw fail(
        `has ${cells.length} columns instead of ${width}. Put values that contain the separator in quotation marks`,
      );
    const cellOf = (index: number, role: string): string => {
      if (!cells[index]) throw fail(`has no ${role}. Complete the row, or delete it`);
      return cells[index];
    };
    all.times.push((date === undefined ? '' : `${cellOf(date.index, 'date')} `) + cellOf(time.index, 'time'));
    all.keys.push(cellOf(key.index, 'key'));
    if (duration !== undefined) all.durations.push(cellOf(duration.index, 'duration'));
  });
  return all;
}

/** Spaces the requests of each second evenly over that second, and keeps their order. */
function spreadOverSeconds(atMs: Float64Array): void {
  for (let first = 0, end = 0; first < atMs.length; first = end) {
    while (end < atMs.length && atMs[end] === atMs[first]) end += 1;
    for (let at = first + 1; at < end; at += 1) atMs[at] += (1000 * (at - first)) / (end - first);
  }
}

const toMicroseconds = (ms: number): number => Math.round(ms * 1000) / 1000;

function jobsMsOf(texts: readonly string[], { duration, delimiter }: Layout): Float64Array | null {
  if (duration === undefined) return null;
  const column = { texts, unitMs: duration.unitMs, role: 'duration', mayGroupByPoint: delimiter === ';' };
  const jobsMs = amountsMs(column).map(toMicroseconds);
  const tooLong = jobsMs.findIndex((ms) => ms > longestJobMs);
  if (tooLong >= 0) throw new BadCell(tooLong, texts[tooLong], 'is a job of more than 24 hours. Check its unit');
  return jobsMs;
}

function trafficOf({ times, keys, durations }: Cells, layout: Layout): Traffic {
  const { time, key, duration, header, delimiter } = layout;
  const timesMs = isAmount(times[0])
    ? numericTimesMs({ texts: times, unitMs: time.unitMs, role: 'time', mayGroupByPoint: delimiter === ';' })
    : momentsMs(times);
  const jobsMs = jobsMsOf(durations, layout);
  const order = Array.from(times.keys()).sort((a, b) => timesMs[a] - timesMs[b]);
  const atMs = Float64Array.from(order, (row) => toMicroseconds(timesMs[row] - timesMs[order[0]]));
  const hasWholeSeconds = timesMs.every((ms) => ms % 1000 === 0);
  const isSpread = hasWholeSeconds && atMs.some((ms, at) => ms === atMs[at - 1]);
  if (isSpread) spreadOverSeconds(atMs);
  const used = [time, key, duration].filter((column) => column !== undefined);
  return {
    atMs,
    keys: order.map((row) => keys[row]),
    jobsMs: jobsMs && Float64Array.from(order, (row) => jobsMs[row]),
    timeTexts: order.map((row) => times[row]),
    columns: header === null ? [] : used.map(({ index }) => header[index]),
    isSpread,
  };
}
