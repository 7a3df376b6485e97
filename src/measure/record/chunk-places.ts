import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { headerBytes, headerWords, readHeader, rowBytes, rowsPerChunk } from './chunks.js';
import { openFile } from '../../base/open-file.js';

export interface ChunkSource {
  readonly name: string;
  readonly from: string | Uint8Array;
}

export interface RowRange {
  readonly from: string | Uint8Array;
  /** Position in the file where the rows begin, in bytes. */
  readonly at: number;
  readonly count: number;
  /** No later row in the file has a lock acquisition time before this time, in ns. -Infinity if unknown. */
  readonly openNs: number;
}

/**
 * Finds the rows of each worker in the files. Returns their positions, and an error message for each truncated file.
 */
export function findPlaces(sources: readonly ChunkSource[]): {
  readonly workers: ReadonlyMap<number, readonly RowRange[]>;
  readonly cut: readonly string[];
} {
  const workers = new Map<number, RowRange[]>();
  const cut: string[] = [];
  for (const { name, from } of sources) {
    const whole = withBytes(from, (size, read) => {
      let at = 0;
      while (at + headerBytes <= size) {
        const header = readHeader(read(at));
        if (header === null) break;
        at += headerBytes;
        const { worker, count, openNs } = header;
        const places = workers.getOrInsert(worker, []);
        addPlaces(places, from, at, Math.min(count, Math.floor((size - at) / rowBytes)), openNs);
        at += count * rowBytes;
      }
      return at === size;
    });
    if (!whole) cut.push(`${name} is incomplete`);
  }
  return { workers, cut };
}

/**
 * Splits a chunk of rows into pieces of limited size. Otherwise, a damaged file with a wrong row count could use up all
 * memory.
 */
function addPlaces(places: RowRange[], from: RowRange['from'], at: number, count: number, openNs: number): void {
  for (let done = 0; done < count; done += rowsPerChunk) {
    const piece = Math.min(rowsPerChunk, count - done);
    const last = done + piece === count;
    places.push({ from, at: at + done * rowBytes, count: piece, openNs: last ? openNs : -Infinity });
  }
}

function withBytes<T>(from: RowRange['from'], use: (size: number, header: (at: number) => Uint32Array) => T): T {
  const header = new Uint32Array(headerWords);
  const bytes = new Uint8Array(header.buffer);
  if (typeof from !== 'string') {
    return use(from.length, (at) => {
      bytes.set(from.subarray(at, at + headerBytes));
      return header;
    });
  }
  using file = openFile(from, 'r');
  return use(fstatSync(file.fd).size, (at) => {
    readSync(file.fd, bytes, 0, headerBytes, at);
    return header;
  });
}

export function readPlaces(places: readonly RowRange[], into: Uint32Array, at: number): number {
  const bytes = new Uint8Array(into.buffer, into.byteOffset, into.byteLength);
  let next = at * 4;
  let file = -1;
  let open: RowRange['from'] | null = null;
  try {
    for (const place of places) {
      const length = place.count * rowBytes;
      if (typeof place.from !== 'string') bytes.set(place.from.subarray(place.at, place.at + length), next);
      else {
        if (open !== place.from) {
          if (file >= 0) closeSync(file);
          file = openSync((open = place.from), 'r');
        }
        readFully(file, bytes, next, length, place.at);
      }
      next += length;
    }
  } finally {
    if (file >= 0) closeSync(file);
  }
  return next / 4;
}

function readFully(file: number, bytes: Uint8Array, into: number, length: number, from: number): void {
  for (let done = 0; done < length;) {
    const read = readSync(file, bytes, into + done, length - done, from + done);
    if (read === 0)
      throw new Error(
        'a file with the records of this run became shorter while lockbench was reading it. Another program may have changed it',
      );
    done += read;
  }
}
