import { fstatSync, openSync, readSync, writeSync } from 'node:fs';

/** An append-only list of texts in a file, which several processes read and write. */
export class SharedList {
  readonly fd: number;
  #readBytes = 0;

  constructor(path: string) {
    this.fd = openSync(path, 'a+');
  }

  add(text: string): void {
    writeSync(this.fd, `${text}\0`);
  }

  /** Returns the texts that any process has added since the previous call. */
  readNew(): string[] {
    const bytes = Buffer.alloc(fstatSync(this.fd).size - this.#readBytes);
    const length = readSync(this.fd, bytes, 0, bytes.length, this.#readBytes);
    const end = bytes.subarray(0, length).lastIndexOf(0) + 1;
    this.#readBytes += end;
    return bytes.toString('utf8', 0, end).split('\0').slice(0, -1);
  }
}
