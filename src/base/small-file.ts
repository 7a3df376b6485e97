/** Reads text files in UTF-8, or in UTF-16 with a byte order mark, as editors on Windows may save them. */
import { isUtf8 } from 'node:buffer';
import { readFileSync, readSync } from 'node:fs';
import { openFile } from './open-file.js';

const chunkBytes = 64 * 1024;
const encodingOfMark: Readonly<Record<string, string>> = { fffe: 'utf-16le', feff: 'utf-16be' };

/** Returns the text of a file of at most 16 MB. */
export function readSmallFile(path: string): string {
  return decodeText(readSmallBytes(path));
}

/**
 * Returns the bytes of a file. Throws if the file is longer than the limit, because the path may name an endless device such
 * as /dev/zero.
 */
export function readSmallBytes(path: string, limitMegabytes = 16): Buffer {
  using file = openFile(path, 'r');
  const chunks: Buffer[] = [];
  for (let total = 0; ;) {
    const chunk = Buffer.alloc(chunkBytes);
    const length = readSync(file.fd, chunk);
    if (length === 0) return Buffer.concat(chunks);
    total += length;
    if (total > limitMegabytes * 1024 * 1024) throw new Error(`${path} is larger than ${limitMegabytes} MB`);
    chunks.push(chunk.subarray(0, length));
  }
}

/** Returns the text of a file of any length, such as a stored result. */
export function readTextFile(path: string): string {
  return decodeText(readFileSync(path));
}

/** Returns the text without a byte order mark. Throws if the encoding is unknown, instead of guessing characters. */
export function decodeText(bytes: Uint8Array): string {
  const text = new TextDecoder(encodingOfMark[Buffer.from(bytes.subarray(0, 2)).toString('hex')]).decode(bytes);
  if (text.includes('\0')) throw new Error('the file is not a text file in UTF-8. Save it as UTF-8');
  const wrongAt = isUtf8(bytes) ? -1 : text.indexOf('\ufffd');
  if (wrongAt < 0) return text;
  const line = text.slice(0, wrongAt).split('\n').length;
  throw new Error(`line ${line} has characters that are not stored as UTF-8. Save the file as UTF-8`);
}

export function whyUnreadable(error: unknown): string {
  return (error as NodeJS.ErrnoException).code === 'ENOENT' ? 'the file does not exist' : (error as Error).message;
}
