/**
 * Appends records to a file in the background. If writing fails, the records stay in memory and `close` returns them.
 */
import { writeSync } from 'node:fs';
import { open, type FileHandle } from 'node:fs/promises';
import { Chunk, type Row } from './chunks.js';
import { errorText } from '../../base/error-text.js';

/** Size limits for the recorded data. Further records are dropped, which makes the correctness checks inconclusive. */
export interface WriterLimits {
  readonly fileBytes: number;
  /** Maximum size of the records in memory that are not written to disk yet. */
  readonly memoryBytes: number;
}

/** The file limit of 16 GiB is enough for about 12 hours at 10,000 rows per second. The memory limit is 1 GiB. */
const defaultLimits: WriterLimits = { fileBytes: 2 ** 34, memoryBytes: 2 ** 30 };

export interface WriterEnd {
  readonly kept: readonly Uint8Array[];
  /** Error message if some records could not be written to the file, otherwise null. */
  readonly problem: string | null;
  readonly droppedRows: number;
}

export class HistoryWriter {
  #chunk = new Chunk();
  /** Blocks of records that are not completely written to the file yet, the oldest first. */
  readonly #unwritten = new Set<Uint8Array>();
  #tail: Promise<void> = Promise.resolve();
  readonly #kept: Uint8Array[] = [];
  #problem: string | null = null;
  #bytes = 0;
  #wholeBytes = 0;
  #droppedRows = 0;

  private constructor(
    private readonly file: FileHandle | null,
    private readonly worker: number,
    private readonly lowestOpenNs: () => number,
    private readonly limits: WriterLimits,
  ) {}

  static async open(
    path: string,
    worker: number,
    lowestOpenNs: () => number,
    limits = defaultLimits,
  ): Promise<HistoryWriter> {
    try {
      return new HistoryWriter(await open(path, 'w', 0o600), worker, lowestOpenNs, limits);
    } catch (cause) {
      const writer = new HistoryWriter(null, worker, lowestOpenNs, limits);
      writer.#problem = errorText(cause);
      return writer;
    }
  }

  add(row: Row): void {
    const { fileBytes, memoryBytes } = this.limits;
    if (this.#bytes >= fileBytes || this.#bytes - this.#wholeBytes >= memoryBytes) {
      this.#droppedRows += 1;
      return;
    }
    this.#chunk.add(row);
    if (this.#chunk.full) this.#flush();
  }

  async close(): Promise<WriterEnd> {
    if (this.#chunk.count > 0) this.#flush();
    await this.#tail;
    await this.file?.close().catch((cause: unknown) => (this.#problem ??= errorText(cause)));
    return { kept: this.#kept, problem: this.#problem, droppedRows: this.#droppedRows };
  }

  /** Synchronous version of `close`, for a process that is about to be killed. */
  closeNow(): WriterEnd {
    if (this.#chunk.count > 0) this.#flush();
    for (const bytes of this.#unwritten) {
      this.#unwritten.delete(bytes);
      try {
        if (this.file === null || this.#problem !== null) throw new Error(this.#problem ?? 'no file');
        // An asynchronous write of the same data may still be in progress. That is harmless, because both writes use
        // the same position in the file.
        for (let done = 0; done < bytes.length;)
          done += writeSync(this.file.fd, bytes, done, bytes.length - done, this.#wholeBytes + done);
        this.#wholeBytes += bytes.length;
      } catch (cause) {
        this.#problem ??= errorText(cause);
        this.#kept.push(bytes);
      }
    }
    return { kept: this.#kept, problem: this.#problem, droppedRows: this.#droppedRows };
  }

  #flush(): void {
    const bytes = this.#chunk.seal(this.worker, this.lowestOpenNs());
    this.#bytes += bytes.length;
    this.#chunk = new Chunk();
    this.#unwritten.add(bytes);
    this.#tail = this.#tail.then(() => this.#append(bytes));
  }

  /** Appends the whole chunk or nothing. If writing fails, removes the part that was already written. */
  async #append(bytes: Uint8Array): Promise<void> {
    if (!this.#unwritten.has(bytes)) return;
    if (this.file !== null && this.#problem === null) {
      try {
        for (let done = 0; done < bytes.length;) {
          const at = this.#wholeBytes + done;
          const { bytesWritten } = await this.file.write(bytes, done, bytes.length - done, at);
          done += bytesWritten;
        }
        this.#wholeBytes += bytes.length;
        this.#unwritten.delete(bytes);
        return;
      } catch (cause) {
        this.#problem = errorText(cause);
        await this.file.truncate(this.#wholeBytes).catch(() => {});
      }
    }
    this.#unwritten.delete(bytes);
    this.#kept.push(bytes);
  }
}
