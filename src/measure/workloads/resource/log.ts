/** Logs all reads and writes of the test data to a file, in the background. Counts the entries that are dropped. */
import { open, type FileHandle } from 'node:fs/promises';
import { ResourceChunk, type ResourceRow } from '../../record/resource-rows.js';
import { errorText } from '../../../base/error-text.js';

/** Maximum size of the log file. Further entries are dropped, and lockbench reports that the log is incomplete. */
const defaultLimitBytes = 2 ** 30;

export class ResourceLog {
  #chunk = new ResourceChunk();
  #tail: Promise<void> = Promise.resolve();
  #problem: string | null = null;
  #bytes = 0;
  #dropped = 0;

  private constructor(
    private readonly file: FileHandle | null,
    private readonly limitBytes: number,
  ) {}

  static async open(path: string, limitBytes = defaultLimitBytes): Promise<ResourceLog> {
    try {
      return new ResourceLog(await open(path, 'w', 0o600), limitBytes);
    } catch (cause) {
      const log = new ResourceLog(null, limitBytes);
      log.#problem = errorText(cause);
      return log;
    }
  }

  add(row: ResourceRow): void {
    if (this.#bytes >= this.limitBytes || this.#problem !== null) {
      this.#dropped += 1;
      return;
    }
    this.#chunk.add(row);
    if (this.#chunk.full) this.#flush(false);
  }

  /**
   * Writes the rest of the log to disk, and closes the file. Returns an error message if the log could not be written,
   * otherwise null.
   */
  async close(): Promise<string | null> {
    this.#flush(true);
    await this.#tail;
    await this.file?.sync().catch(() => {});
    await this.file?.close().catch((cause: unknown) => (this.#problem ??= errorText(cause)));
    return this.#problem === null ? null : `lockbench could not save the log of all reads and writes: ${this.#problem}`;
  }

  #flush(last: boolean): void {
    const bytes = this.#chunk.seal(last, this.#dropped);
    this.#bytes += bytes.length;
    this.#chunk = new ResourceChunk();
    this.#tail = this.#tail.then(() => this.#append(bytes));
  }

  async #append(bytes: Uint8Array): Promise<void> {
    if (this.file === null || this.#problem !== null) return;
    try {
      await this.file.writeFile(bytes);
    } catch (cause) {
      this.#problem = errorText(cause);
    }
  }
}
