import { renameSync } from 'node:fs';
import { dirname } from 'node:path';
import { writeWholeFile } from '../base/whole-file.js';
import { makeFolder } from '../measure/record/run-folder.js';
import { commandLine } from '../base/command-line.js';

/** Keeps the results of finished tests in a file. */
export class FinishedTests {
  readonly #results: Record<string, unknown>;

  /** @param results The tests that the file already has. */
  constructor(
    readonly file: string | null,
    results: Readonly<Record<string, unknown>> = {},
  ) {
    this.#results = { ...results };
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

/** Returns the key under which a test result is stored. The key does not depend on how lockbench was started. */
export function keyOf({ command }: { readonly command: string }): string {
  return command.replace(commandLine(''), 'bench');
}
