/**
 * A temporary folder that lockbench shares with all processes of an app. Programs report through files, because they
 * can be grandchildren without a channel, and because their parent can be blocked in `execSync`. The folder also has
 * shims: scripts that come first on the PATH, and check a program when the shell has computed its arguments.
 */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { threadId } from 'node:worker_threads';
import { errorData, fromErrorData, type ErrorData, type LockbenchError } from '../../contract/errors.js';
import { every } from '../../base/clock.js';
import { newProcessFolder } from '../../base/temp-folder.js';
import { databaseClients } from './given-addresses.js';
import { findProgram } from './inspect-program.js';

/** The part of NODE_OPTIONS that loads the guard. */
export const preloadOption = `--require "${join(import.meta.dirname, 'guard-preload.js').replace(/["\\]/g, '\\$&')}"`;
export const shimsIn = (folder: string): string => join(folder, 'bin');

export const pollMs = 50;
const longestWaitMs = 2000;

const quote = (word: string): string => `'${word.replaceAll("'", "'\\''")}'`;

export class GuardFolder {
  readonly #stop: () => void;

  /**
   * @param note Receives each text of `announce` once.
   * @param path An empty folder. Default: a new temporary one
   */
  constructor(
    note: (text: string) => void,
    readonly path = newProcessFolder('lockbench-app-'),
  ) {
    const [node, option] = [process.execPath, preloadOption].map(quote);
    const check = quote(join(import.meta.dirname, 'shim-main.js'));
    const write = (name: string, script: string): void =>
      writeFileSync(join(shimsIn(this.path), name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    mkdirSync(shimsIn(this.path));
    // A script of package.json often sets NODE_OPTIONS, which would drop the guard.
    write('node', `NODE_OPTIONS=${option}" $NODE_OPTIONS" exec ${node} "$@"`);
    for (const name of databaseClients.filter((one) => findProgram(one, { env: process.env, cwd: '.' })))
      write(name, `PATH=$(NODE_OPTIONS= ${node} ${check} "$0" "$@" </dev/null) || exit 2\nexec ${name} "$@"`);
    this.#stop = every(pollMs, () => {
      for (const name of existsSync(this.path) ? readdirSync(this.path).filter((one) => one.endsWith('.note')) : []) {
        const file = join(this.path, name);
        if (!existsSync(`${file}.shown`)) note(readFileSync(file, 'utf8'));
        renameSync(file, `${file}.shown`);
      }
    });
  }

  close(): void {
    this.#stop();
    rmSync(this.path, { recursive: true, force: true, maxRetries: 3 });
  }
}

/** Writes a file that no reader sees incomplete. Returns false if the test is over, and has removed the folder. */
function publish(file: string, text: string): boolean {
  const draft = `${file}.${process.pid}-${threadId}`;
  try {
    writeFileSync(draft, text);
    renameSync(draft, file);
    return true;
  } catch {
    return false;
  }
}

/** Shows a text to the user. Blocks until lockbench has printed it. */
export function announce(folder: string, text: string): void {
  const file = join(folder, `${createHash('sha256').update(text).digest('hex').slice(0, 16)}.note`);
  if (existsSync(`${file}.shown`) || !publish(file, text)) return;
  for (let waitedMs = 0; waitedMs < longestWaitMs && existsSync(file); waitedMs += 10)
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
}

/** Ends the test with this error, also if the app ignores the failure of its program. */
export function reportRefusal(folder: string, error: LockbenchError): void {
  if (refusalIn(folder) === null) publish(join(folder, 'refusal'), JSON.stringify(errorData(error)));
}

export function refusalIn(folder: string): LockbenchError | null {
  const file = join(folder, 'refusal');
  return existsSync(file) ? fromErrorData(JSON.parse(readFileSync(file, 'utf8')) as ErrorData) : null;
}
