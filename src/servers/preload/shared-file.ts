/** A file through which lockbench and a server exchange 64-bit numbers. The server maps the file into its memory. */
import { readSync, writeFileSync, writeSync } from 'node:fs';
import { giveToServerUser } from '../server-user.js';
import { openFile } from '../../base/open-file.js';

export class SharedFile {
  constructor(
    readonly path: string,
    private readonly sizeBytes: number,
  ) {
    writeFileSync(path, new Uint8Array(sizeBytes));
    giveToServerUser(path);
  }

  write(position: number, words: BigInt64Array | BigUint64Array): void {
    using file = openFile(this.path, 'r+');
    writeSync(file.fd, words, 0, words.byteLength, position);
  }

  read(position: number, count: number): BigUint64Array {
    const words = new BigUint64Array(count);
    using file = openFile(this.path, 'r+');
    readSync(file.fd, words, 0, words.byteLength, position);
    return words;
  }

  /** Overwrites the file with zeros. Truncating a memory-mapped file would crash the server. */
  clear(): void {
    this.write(0, new BigUint64Array(this.sizeBytes / 8));
  }
}
