/** Reads text files in UTF-8 or UTF-16. Editors on Windows may save files as UTF-16. */
import { closeSync, openSync, readFileSync, readSync } from 'node:fs';

const limitBytes = 16 * 1024 * 1024;
const chunkBytes = 64 * 1024;

/** Returns the text of a file of at most 16 MB. */
export function readSmallFile(path: string): string {
  return decodeText(readSmallBytes(path));
}

/**
 * Returns the bytes of a file. Throws if the file is longer than 16 MB, because the path may name an endless device such
 * as /dev/zero.
 */
export function readSmallBytes(path: string): Buffer {
  const file = openSync(path, 'r');
  try {
    const chunks: Buffer[] = [];
    for (let total = 0; ;) {
      const chunk = Buffer.alloc(chunkBytes);
      const length = readSync(file, chunk);
      if (length === 0) return Buffer.concat(chunks);
      total += length;
      if (total > limitBytes) throw new Error(`${path} is larger than ${limitBytes / 1024 / 1024} MB`);
      chunks.push(chunk.subarray(0, length));
    }
  } finally {
    closeSync(file);
  }
}

/** Returns the text of a file of any length, such as a stored result. */
export function readTextFile(path: string): string {
  return decodeText(readFileSync(path));
}

export type Encoding = 'utf-8' | 'utf-16le' | 'utf-16be';

/**
 * Detects the encoding from the first two bytes of a file. A byte-order mark or a zero byte means UTF-16. Assumes that
 * the text begins with an ASCII character.
 */
export function encodingOf([first, second]: Uint8Array): Encoding {
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return 'utf-16le';
  return (first === 0xfe && second === 0xff) || (first === 0 && second !== 0) ? 'utf-16be' : 'utf-8';
}

/** Returns the text without a byte-order mark. Throws if the encoding is unknown, instead of guessing characters. */
export function decodeText(bytes: Uint8Array): string {
  const encoding = encodingOf(bytes);
  const read = (fatal: boolean): string => new TextDecoder(encoding, { fatal }).decode(bytes);
  let text: string;
  try {
    text = read(true);
  } catch {
    const line = read(false).split('\ufffd', 1)[0].split('\n').length;
    throw new Error(`line ${line} has characters that are not stored as UTF-8. Save the file as UTF-8`);
  }
  if (text.includes('\0')) throw new Error('the file is not a text file in UTF-8. Save it as UTF-8');
  return text;
}

export function whyUnreadable(error: unknown): string {
  return (error as NodeJS.ErrnoException).code === 'ENOENT' ? 'the file does not exist' : (error as Error).message;
}
