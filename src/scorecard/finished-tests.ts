import { renameSync } from 'node:fs';
import { dirname } from 'node:path';
import { writeWholeFile } from '../base/whole-file.js';
import { makeFolder } from '../measure/record/run-folder.js';
import { commandLine } from '../base/command-line.js';
import { codeHash, type LockCode } from '../user-code/code-hash.js';

/** Keeps the results of finished tests in a file. */
export class FinishedTests {
  readonly #results: Record<string, unknown>;
  readonly #codeHashes = new Map<string, string>();

  /** @param results The tests that the file already has. */
  constructor(
    readonly file: string | null,
    results: Readonly<Record<string, unknown>> = {},
  ) {
    this.#results = { ...results };
  }

  /** Returns the key of a test result. It depends on the user's code, but not on how lockbench was started. */
  keyOf({
    command,
    plan,
  }: {
    readonly command: string;
    readonly plan: { readonly strategies: readonly LockCode[] };
  }): string {
    const key = command.replace(commandLine(''), 'bench');
    const [lock] = plan.strategies;
    if (this.file === null || lock.file === null) return key;
    if (!this.#codeHashes.has(lock.file)) this.#codeHashes.set(lock.file, codeHash([lock]));
    return `${key} (code ${this.#codeHashes.get(lock.file)})`;
  }

  find<T>(key: string): T | undefined {
    return this.#results[key] as T | undefined;
  }

  keep(key: string, result: unknown): void {
    if (this.file === null) return;
    this.#results[key] = result;
    makeFolder(dirname(this.file));
    // Replaces the file in one step, so that it stays complete if the program is killed.
    writeWholeFile(`${this.file}.new`, JSON.stringify(this.#results, null, 2));
    renameSync(`${this.file}.new`, this.file);
  }
}
