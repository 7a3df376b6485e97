/** Turns the text of a CSV file or of JSON lines into requests in time order. */
import { seededRandom } from '../../base/random.js';
import { formatCount } from '../../base/units.js';
import type { Traffic } from '../../rules/replay.js';
import { amountsMs, hasDecimalComma, isAmount, numericTimesMs, refuseRounded } from './amounts.js';
import { BadCell, MissingUnit, TrafficRefusal } from './bad-cell.js';
import { cellsOf, refuseHiddenKeys, refuseRowsAbove, refuseSecondHeader, type Cells } from './cells.js';
import { columnsHint, lacksColumns, layoutOf, UnclearColumns, type ColumnOptions, type Layout } from './columns.js';
import { momentsMs } from './dates.js';
import { hasJsonLines, tableOfJsonLines, unwrappedTable } from './json-lines.js';
import { refuseRepeatedRows } from './one-request.js';
import { refuseOrderedJobs } from './overlaps.js';
import { lineAt, mostLines, tableOf, type Table } from './table.js';
import { Selection } from './where.js';

const longestJobMs = 86_400_000;

/** Throws an error whose message names the line, if the text is not valid. */
export function parseTraffic(original: string, options: ColumnOptions = {}): Traffic {
  const text = original.replace(/\r\n?/g, '\n');
  if (lineAt(text, text.length - 1) > mostLines)
    throw new Error(`the file has more than ${formatCount(mostLines)} lines. Export a shorter period`);
  const outer = hasJsonLines(text) ? tableOfJsonLines(text) : tableOf(text);
  const table = (lacksColumns(outer, options) && text.includes('{') && unwrappedTable(outer)) || outer;
  const positions: number[] = [];
  try {
    const layout = layoutOf(table, options);
    const selection = new Selection(table, options.where ?? []);
    refuseRowsAbove(text, table, layout);
    const cells = cellsOf(table, layout, selection, positions);
    refuseRepeatedRows(text, positions, cells.time);
    const hasNames = table.header !== undefined || options.columns !== undefined;
    const traffic = trafficOf(cells, layout, mayGroupByPointIn(table, cells), hasNames);
    if (options.columns === undefined && layout.moment === 'requested') refuseOrderedJobs(traffic);
    return { ...traffic, source: { ...traffic.source, ...selection.summary() } };
  } catch (cause) {
    if (cause instanceof UnclearColumns) throw new TrafficRefusal(cause.message, columnsHint(table));
    if (!(cause instanceof BadCell)) throw cause;
    refuseSecondHeader(text, table, positions[cause.row]);
    const message = `line ${lineAt(text, positions[cause.row])}: ${cause.message}`;
    throw cause instanceof MissingUnit
      ? new TrafficRefusal(message, columnsHint(table))
      : new Error(message, { cause });
  }
}

/** JSON always has decimal points. */
const mayGroupByPointIn = ({ delimiter }: Table, { time, duration, wait }: Cells): boolean =>
  delimiter === ';' || (delimiter !== null && [time, duration, wait].some((texts) => texts.some(hasDecimalComma)));

const inOrder = (timesMs: Float64Array): number[] => Array.from(timesMs.keys()).sort((a, b) => timesMs[a] - timesMs[b]);

/** Spaces the requests of each second evenly over that second, and keeps their order. Returns whether it moved any. */
function spreadOverSeconds(timesMs: Float64Array): boolean {
  if (timesMs.some((ms) => ms % 1000 !== 0)) return false;
  const order = inOrder(timesMs);
  for (let first = 0, end = 0; first < order.length; first = end) {
    while (end < order.length && timesMs[order[end]] === timesMs[order[first]]) end += 1;
    for (let at = first + 1; at < end; at += 1) timesMs[order[at]] += (1000 * (at - first)) / (end - first);
  }
  return timesMs.some((ms) => ms % 1000 !== 0);
}

const toMicroseconds = (ms: number): number => Math.round(ms * 1000) / 1000;

/** Reads the durations or the waits. An empty cell is 0. */
function lengthsMsOf(role: 'duration' | 'wait', cells: Cells, layout: Layout, mayGroupByPoint: boolean) {
  const column = layout[role];
  if (column === undefined) return null;
  const texts = cells[role].map((text) => text || '0ms');
  const lengthsMs = amountsMs({ texts, unitMs: column.unitMs, role, mayGroupByPoint }).map(toMicroseconds);
  const tooLong = lengthsMs.findIndex((ms) => ms > longestJobMs);
  if (tooLong >= 0) throw new BadCell(tooLong, texts[tooLong], `is a ${role} of more than 24 hours. Check its unit`);
  return lengthsMs;
}

/** Gives each request that gave up the length of another row's job. The draws depend only on the file. */
function withDrawnJobs(jobsMs: Float64Array, gaveUp: Uint8Array): Float64Array {
  const known = jobsMs.filter((_, row) => gaveUp[row] === 0);
  if (known.length === 0)
    throw new Error(
      'no row has a duration next to its wait. Log both in one line, or leave the duration out of --columns and use --hold',
    );
  const random = seededRandom(1);
  return jobsMs.map((ms, row) => (gaveUp[row] === 0 ? ms : known[Math.floor(random() * known.length)]));
}

function trafficOf(cells: Cells, layout: Layout, mayGroupByPoint: boolean, hasNames: boolean): Traffic {
  const { moment, time, key, duration, wait } = layout;
  const timesMs = isAmount(cells.time[0])
    ? numericTimesMs({ texts: cells.time, unitMs: time.unitMs, role: 'time', mayGroupByPoint })
    : momentsMs(cells.time);
  refuseRounded(cells.key);
  refuseHiddenKeys(cells.key);
  const heldMs = lengthsMsOf('duration', cells, layout, mayGroupByPoint);
  const waitsMs = lengthsMsOf('wait', cells, layout, mayGroupByPoint);
  const gaveUp = heldMs && waitsMs && Uint8Array.from(cells.duration, (text) => Number(text === ''));
  const isSpread = spreadOverSeconds(timesMs);
  const earlierMs = { requested: [], acquired: [waitsMs], released: [waitsMs, heldMs] }[moment];
  for (const lengthsMs of earlierMs) lengthsMs?.forEach((ms, row) => (timesMs[row] -= ms));
  const order = inOrder(timesMs);
  const jobsMs = heldMs && gaveUp ? withDrawnJobs(heldMs, gaveUp) : heldMs;
  const sorted = (values: Float64Array): Float64Array => values.map((_, at) => values[order[at]]);
  return {
    atMs: sorted(timesMs).map((ms) => toMicroseconds(ms - timesMs[order[0]])),
    keys: order.map((row) => cells.key[row]),
    jobsMs: jobsMs && sorted(jobsMs),
    waitsMs: waitsMs && sorted(waitsMs),
    gaveUp: gaveUp && Uint8Array.from(order, (row) => gaveUp[row]),
    timeTexts: order.map((row) => cells.time[row]),
    source: {
      columns: hasNames ? [time, key, duration].flatMap((one) => one?.text ?? []) : [],
      ...(moment !== 'requested' && { moment }),
      ...(wait && { waitColumn: wait.text }),
      isSpread,
      ...cells.omitted,
    },
  };
}
