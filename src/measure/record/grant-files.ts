/**
 * Reads all recorded grants of a run, sorted by the time of the grant. Only a small part of each file is in memory at a
 * time, so even very long runs can be read.
 */
import { LockbenchError, duringLimit, rowFlags, type GrantHistory, type GrantRows } from '../../contract/index.js';
import { findPlaces, readPlaces, type ChunkSource } from './chunk-places.js';
import { enterNsAt, flagsAt, keyAt, leaveNsAt, readRow, rowWords } from './chunks.js';
import { firstAndLast, firstRows, grantColumns } from './grant-columns.js';
import { LateRows, inOrder, rowsPerGroup, scanGroups, type Group, type OrderedRows } from './worker-rows.js';

const rowsPerBlock = 4096;
/**
 * Maximum number of keys (locks) in a run. A file with more keys must be damaged, and reading it would use too much
 * memory.
 */
const keysLimit = 2 ** 24;

export interface StoredGrants {
  readonly grants: GrantHistory;
  /** Reasons why the records are incomplete. Empty if the records are complete. */
  readonly cut: readonly string[];
}

/**
 * Opens the files in which a run has recorded each successful acquire (grant).
 * @param onRows Progress callback. It receives the number of rows read so far.
 * @param groupRows Number of rows that are read and sorted at a time.
 */
export function openGrants(
  sources: readonly ChunkSource[],
  onRows: (rows: number) => void = () => {},
  groupRows = rowsPerGroup,
): StoredGrants {
  const { workers, cut } = findPlaces(sources);
  const late = new LateRows();
  let count = 0;
  let keys = 0;
  const groups = [...workers.values()].map((places) =>
    scanGroups(
      places,
      late,
      (rows, lastKey) => {
        count += rows;
        keys = Math.max(keys, lastKey + 1);
        onRows(count);
      },
      groupRows,
    ),
  );
  if (keys > keysLimit)
    throw new LockbenchError(
      'BAD_RUN_FOLDER',
      `the files with the records of this run are damaged: they contain ${keys.toLocaleString('en')} different locks, ` +
        `but a run has at most ${keysLimit.toLocaleString('en')}`,
      'Repeat the run, because lockbench cannot repair these files.',
    );
  const lateRows = late.ordered();
  const grants: GrantHistory = {
    count,
    keys,
    blocks: () => merged([...groups.map(inOrder), [lateRows]]),
    during: (key, fromNs, toNs) => during(groups.flat(), key, fromNs, toNs),
  };
  const dropped = `${late.dropped} acquires were ignored, because too many records were not sorted by time`;
  return { grants, cut: late.dropped === 0 ? cut : [...cut, dropped] };
}

class Stream {
  readonly #parts: Iterator<OrderedRows>;
  #part: OrderedRows = { words: new Uint32Array(), order: new Uint32Array(), count: 0 };
  #next = 0;
  /** Grant time of the next row, in ns. Infinity if there are no more rows. */
  headNs = Infinity;

  constructor(parts: Iterable<OrderedRows>) {
    this.#parts = parts[Symbol.iterator]();
    this.#advance();
  }

  take(into: GrantRows, row: number): void {
    readRow(this.#part.words, this.#part.order[this.#next], into, row);
    this.#next += 1;
    this.#advance();
  }

  #advance(): void {
    while (this.#next === this.#part.count) {
      const { value, done } = this.#parts.next();
      if (done === true) {
        this.headNs = Infinity;
        return;
      }
      this.#part = value;
      this.#next = 0;
    }
    this.headNs = enterNsAt(this.#part.words, this.#part.order[this.#next]);
  }
}

function* merged(parts: readonly Iterable<OrderedRows>[]): Generator<GrantRows> {
  // `streams` is a binary heap: the first element is always the stream whose next row has the earliest time.
  const streams = parts.map((part) => new Stream(part)).sort((a, b) => (a.headNs < b.headNs ? -1 : 1));
  const block = grantColumns(rowsPerBlock);
  let count = 0;
  for (let stream = streams[0]; stream.headNs < Infinity; stream = streams[0]) {
    const otherNs = Math.min(streams[1]?.headNs ?? Infinity, streams[2]?.headNs ?? Infinity);
    do {
      stream.take(block, count);
      count += 1;
      if (count < rowsPerBlock) continue;
      yield block;
      count = 0;
    } while (stream.headNs < otherNs);
    siftDown(streams);
  }
  if (count > 0) yield firstRows(block, count);
}

function siftDown(streams: Stream[]): void {
  const [moved] = streams;
  let at = 0;
  for (let below = 1; below < streams.length; below = 2 * at + 1) {
    if (below + 1 < streams.length && streams[below + 1].headNs < streams[below].headNs) below += 1;
    if (moved.headNs <= streams[below].headNs) break;
    streams[at] = streams[below];
    at = below;
  }
  streams[at] = moved;
}

function during(groups: readonly Group[], key: number, fromNs: number, toNs: number): GrantRows {
  let found: { readonly enterNs: number; readonly words: Uint32Array }[] = [];
  const inOrderOfEntry = (): readonly (typeof found)[number][] =>
    firstAndLast(found.sort((a, b) => a.enterNs - b.enterNs));
  const most = groups.reduce((rows, group) => Math.max(rows, group.count), 0);
  const words = new Uint32Array(most * rowWords);
  for (const group of groups) {
    if (group.firstEnterNs > toNs || group.lastLeaveNs < fromNs) continue;
    const end = readPlaces(group.places, words, 0);
    for (let at = 0; at < end; at += rowWords) {
      if (keyAt(words, at) !== key || (flagsAt(words, at) & rowFlags.unknown) !== 0) continue;
      const enterNs = enterNsAt(words, at);
      if (enterNs > toNs || leaveNsAt(words, at) < fromNs) continue;
      found.push({ enterNs, words: words.slice(at, at + rowWords) });
    }
    if (found.length > 2 * duringLimit) found = [...inOrderOfEntry()];
  }
  const picked = inOrderOfEntry();
  const rows = grantColumns(picked.length);
  picked.forEach((one, row) => readRow(one.words, 0, rows, row));
  return rows;
}
