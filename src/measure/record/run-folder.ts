/** The folder with the results of a run. If this folder cannot be written, all files move to a temporary folder. */
import { cpSync, existsSync, mkdirSync, rmSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { LockbenchError, type Plan } from '../../contract/index.js';
import { newTempFolder } from '../../base/temp-folder.js';
import { writeWholeFile } from '../../base/whole-file.js';

const mostParentRaces = 10;

export class RunStore {
  #where: string;
  #state: 'complete' | 'moved' | 'incomplete' = 'complete';

  private constructor(
    folder: string,
    private readonly onProblem: (text: string) => void,
  ) {
    this.#where = folder;
  }

  /**
   * Path of the file that receives the console output of the user's lock code. The file exists only if there was
   * output.
   */
  get logFile(): string {
    return join(this.#where, 'lock.log');
  }

  /** Creates the results folder of a run, such as `results/20260101T120000Z-redlock-42`. */
  static create(out: string, plan: Plan, startedAt: Date, onProblem: (text: string) => void): RunStore {
    const [first, ...others] = plan.strategies;
    const what = `${first.name}${others.length > 0 ? `+${others.length}` : ''}-${plan.seed}`;
    return RunStore.named(out, what, startedAt, onProblem);
  }

  /**
   * Creates a results folder that is named after the start time and `what`. Unsafe characters in `what` are replaced.
   */
  static named(out: string, what: string, startedAt: Date, onProblem: (text: string) => void): RunStore {
    const utc = startedAt.toISOString().replace(/[-:]/g, '').replace(/\.\d+/, '');
    return RunStore.#first(out, `${utc}-${plainName(what)}`, onProblem);
  }

  /** Creates the folder of one run inside the folder of its command. */
  static inside(out: string, what: string, onProblem: (text: string) => void): RunStore {
    return RunStore.#first(out, plainName(what), onProblem);
  }

  /** Creates a folder with this name. Appends a number if the name is taken. */
  static #first(out: string, name: string, onProblem: (text: string) => void): RunStore {
    for (let n = 0; ; n += 1) {
      const folder = join(out, n === 0 ? name : `${name}-${n}`);
      let hasParent = false;
      try {
        makeFolder(out);
        hasParent = true;
        mkdirSync(folder);
        return new RunStore(folder, onProblem);
      } catch (cause) {
        // Another run can have created `out` a moment ago. A broken link in its place fails in the same way.
        if ((cause as NodeJS.ErrnoException).code === 'EEXIST' && (hasParent || n < mostParentRaces)) continue;
        throw new LockbenchError(
          'NOT_WRITABLE',
          `lockbench cannot write to the results folder ${out}: ${(cause as Error).message}`,
          'Choose another folder with --out DIR.',
          { cause },
        );
      }
    }
  }

  /** Opens an existing results folder, to continue the measurement that is stored there. */
  static open(folder: string, onProblem: (text: string) => void): RunStore {
    return new RunStore(folder, onProblem);
  }

  /**
   * Path of the results folder. The path changes if the folder cannot be written, because all files then move to
   * another folder.
   */
  get where(): string {
    return this.#where;
  }

  /** True if all files were written to the folder that the user chose. */
  get isAsRequested(): boolean {
    return this.#state === 'complete';
  }

  write(name: string, content: string | Uint8Array): void {
    try {
      this.#writeTo(this.#where, name, content);
    } catch (cause) {
      if (this.#state === 'complete' && this.#moveAway((cause as Error).message)) return this.write(name, content);
      if (this.#state !== 'incomplete')
        this.onProblem(
          `some result files are missing in ${this.#where}, because lockbench could not write them: ${(cause as Error).message}`,
        );
      this.#state = 'incomplete';
    }
  }

  writeJson(name: string, value: unknown): void {
    this.write(name, `${JSON.stringify(value, null, 2)}\n`);
  }

  discard(): void {
    rmSync(this.#where, { recursive: true, force: true });
  }

  historyFolder(round: string): string {
    const folder = join(this.#where, 'history', plainName(round));
    try {
      makeFolder(folder);
    } catch {
      // Ignore this error. If the folder is missing, the workers keep their records in memory.
    }
    return folder;
  }

  /** Moves all files to a temporary folder. Returns whether this was possible. */
  #moveAway(reason: string): boolean {
    const from = this.#where;
    let to: string | null = null;
    try {
      to = newTempFolder(`${basename(from)}-`);
      if (existsSync(from)) cpSync(from, to, { recursive: true });
    } catch {
      if (to !== null) rmSync(to, { recursive: true, force: true });
      return false;
    }
    this.#where = to;
    this.#state = 'moved';
    rmSync(from, { recursive: true, force: true });
    this.onProblem(`lockbench stores the results in ${to}, because it cannot write to ${from}: ${reason}`);
    return true;
  }

  #writeTo(folder: string, name: string, content: string | Uint8Array): void {
    const path = join(folder, name);
    makeFolder(dirname(path));
    writeWholeFile(path, content);
  }
}

/** Names longer than this are shortened, because file systems limit the length. */
const nameLimit = 120;

/**
 * Returns a folder name that needs no quotes in a shell. The input may contain spaces and letters such as `ü`. A long
 * name is shortened in the middle, because its end contains the random seed.
 */
function plainName(text: string): string {
  const plain = text
    .normalize('NFKD')
    .replace(/\p{M}+/gu, '')
    .replace(/[^\w.+]+/g, '-')
    .replace(/^-/, '');
  return plain.length <= nameLimit ? plain : `${plain.slice(0, nameLimit / 2)}${plain.slice(-nameLimit / 2)}`;
}

/**
 * Creates a folder and its parents. `mkdirSync` with `recursive: true` is not used, because it never returns in folders
 * such as /proc.
 */
export function makeFolder(path: string): void {
  if (existsSync(path)) return;
  makeFolder(dirname(path));
  mkdirSync(path);
}

export const workerPrefix = 'worker-';

export function chunkFile(folder: string, worker: number): string {
  return join(folder, `${workerPrefix}${String(worker).padStart(2, '0')}.chunk`);
}
