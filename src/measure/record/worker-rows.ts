/**
 * Reads the recorded grants of one worker, sorted by the time of the grant. The file is almost sorted, so it is enough
 * to sort small groups of rows. The few rows that are far from their sorted position are kept in memory.
 */
import { enterNsAt, keyAt, leaveNsAt, rowsPerChunk, rowWords } from './chunks.js';
import { readPlaces, type RowRange } from './chunk-places.js';
import { sum } from '../../base/sum.js';

/** Number of rows of one worker that are read and sorted together. */
export const rowsPerGroup = 8 * rowsPerChunk;

export interface Group {
  readonly places: readonly RowRange[];
  readonly count: number;
  readonly firstEnterNs: number;
  readonly lastLeaveNs: number;
  /** Start of this group's time range, in ns. Earlier rows are sorted separately, in `LateRows`. */
  readonly floorNs: number;
  /** End of this group's time range, in ns. Later rows move to the next group. */
  readonly watermarkNs: number;
}

export interface OrderedRows {
  readonly words: Uint32Array;
  /** Position of each row in the array `words`, sorted by the time of the grant. */
  readonly order: Uint32Array;
  /** Number of elements in `order` that are valid. The array can be longer. */
  readonly count: number;
}

/**
 * Reads all rows once, and returns the time range of each group. Adds rows that are too far from their sorted position
 * to `late`.
 */
export function scanGroups(
  places: readonly RowRange[],
  late: LateRows,
  onRows: (rows: number, lastKey: number) => void,
  groupRows: number,
): Group[] {
  const parts = split(places, groupRows);
  const words = new Uint32Array(Math.max(0, ...parts.map(rowsOf)) * rowWords);
  let floorNs = -Infinity;
  let highestNs = -Infinity;
  return parts.map((part, at) => {
    const end = readPlaces(part, words, 0);
    let [firstEnterNs, lastEnterNs, lastLeaveNs, lastKey] = [Infinity, -Infinity, -Infinity, -1];
    for (let row = 0; row < end; row += rowWords) {
      const enterNs = enterNsAt(words, row);
      const leaveNs = leaveNsAt(words, row);
      const key = keyAt(words, row);
      if (key > lastKey) lastKey = key;
      if (enterNs < firstEnterNs) firstEnterNs = enterNs;
      if (leaveNs > lastLeaveNs) lastLeaveNs = leaveNs;
      if (enterNs > lastEnterNs) lastEnterNs = enterNs;
      if (enterNs < floorNs) late.add(words, row);
    }
    onRows(end / rowWords, lastKey);
    const openNs = part.at(-1)!.openNs;
    const watermarkNs = at === parts.length - 1 ? Infinity : Math.max(floorNs, highestNs, openNs);
    const found = { firstEnterNs, lastLeaveNs, floorNs, watermarkNs };
    floorNs = watermarkNs;
    highestNs = Math.max(highestNs, lastEnterNs);
    return { places: part, count: end / rowWords, ...found };
  });
}

function rowsOf(places: readonly RowRange[]): number {
  return sum(places, ({ count }) => count);
}

function split(places: readonly RowRange[], groupRows: number): RowRange[][] {
  const parts: RowRange[][] = [];
  let room = 0;
  for (const place of places) {
    if (place.count > room) {
      parts.push([]);
      room = groupRows;
    }
    parts.at(-1)!.push(place);
    room -= place.count;
  }
  return parts;
}

/**
 * Yields the rows in blocks, sorted by the time of the grant. Use each block before you request the next one, because
 * the memory is reused.
 */
export function* inOrder(groups: readonly Group[]): Generator<OrderedRows> {
  const most = groups.reduce((rows, { count }) => Math.max(rows, count), 0);
  const words = new Uint32Array(2 * most * rowWords);
  const sorter = new RowSorter(2 * most);
  let kept = 0;
  for (const group of groups) {
    const end = readPlaces(group.places, words, kept);
    const ordered = sorter.sort(words, end, group);
    let count = ordered.length;
    while (count > 0 && enterNsAt(words, ordered[count - 1]) > group.watermarkNs) count -= 1;
    if (count > 0) yield { words, order: ordered, count };
    kept = keep(words, ordered.subarray(count));
  }
}

function keep(words: Uint32Array, order: Uint32Array): number {
  // Move the rows in the order of their positions. Otherwise, a row could be overwritten before it is moved.
  const places = order.slice().sort();
  places.forEach((from, to) => words.copyWithin(to * rowWords, from, from + rowWords));
  return places.length * rowWords;
}

const indexBits = 16;
const indexCount = 2 ** indexBits;
const two32 = 2 ** 32;
const spanLimit = 2 ** (64 - indexBits) - 1;

/**
 * Sorts rows by time. To be fast, it sorts one 64-bit integer for each row: the upper bits are the time, and the lower
 * bits are the position of the row.
 */
class RowSorter {
  readonly #keys: BigUint64Array;
  readonly #halves: Uint32Array;
  readonly #order: Uint32Array;

  constructor(rows: number) {
    this.#keys = new BigUint64Array(rows);
    this.#halves = new Uint32Array(this.#keys.buffer);
    this.#order = new Uint32Array(rows);
  }

  sort(words: Uint32Array, end: number, { firstEnterNs, floorNs }: Group): Uint32Array {
    const originNs = floorNs === -Infinity ? firstEnterNs : floorNs;
    const halves = this.#halves;
    let count = 0;
    for (let at = 0; at < end; at += rowWords) {
      const enterNs = enterNsAt(words, at);
      if (enterNs < floorNs) continue;
      const sinceNs = Math.min(spanLimit, enterNs - originNs);
      halves[2 * count] = (sinceNs % (two32 / indexCount)) * indexCount + at / rowWords;
      halves[2 * count + 1] = sinceNs / (two32 / indexCount);
      count += 1;
    }
    this.#keys.subarray(0, count).sort();
    const order = this.#order;
    for (let i = 0; i < count; i += 1) order[i] = (halves[2 * i] % indexCount) * rowWords;
    return order.subarray(0, count);
  }
}

/**
 * Collects rows that are far out of order in the file. Rows are sorted by acquire time but written at release time, so
 * a long-held lock appears late.
 */
export class LateRows {
  /** Maximum number of rows in memory. Further rows are dropped, and the records are then reported as incomplete. */
  static readonly limitRows = 2 ** 20;

  #words = new Uint32Array(1024 * rowWords);
  #count = 0;
  dropped = 0;

  add(words: Uint32Array, at: number): void {
    if (this.#count === LateRows.limitRows) {
      this.dropped += 1;
      return;
    }
    if ((this.#count + 1) * rowWords > this.#words.length) {
      const wider = new Uint32Array(2 * this.#words.length);
      wider.set(this.#words);
      this.#words = wider;
    }
    this.#words.set(words.subarray(at, at + rowWords), this.#count * rowWords);
    this.#count += 1;
  }

  ordered(): OrderedRows {
    const words = this.#words;
    const order = new Uint32Array(this.#count).map((_, row) => row * rowWords);
    order.sort((a, b) => enterNsAt(words, a) - enterNsAt(words, b) || a - b);
    return { words, order, count: this.#count };
  }
}
