/** Runs the lockbench program in a temporary folder, for tests. */
import { spawn, type ChildProcess } from 'node:child_process';
import { chmodSync, existsSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { delay, nowMs } from '../base/clock.js';
import { repeatIfMissed } from '../base/repeat.testing.js';
import { newTempFolder } from '../base/temp-folder.js';
import { exitCodes, type Result } from '../contract/index.js';
import { whyTooBusy } from './e2e/busy.testing.js';
import { workingFolders } from '../base/processes.testing.js';

export const program = fileURLToPath(new URL('./main.js', import.meta.url));

export interface Ended {
  readonly code: number | null;
  readonly signal: string | null;
  readonly out: string;
  readonly err: string;
}

export interface Running {
  readonly pid: number;
  readonly ended: Promise<Ended>;
  readonly room: string;
  kill(signal: NodeJS.Signals): void;
  /** Resolves when the program has printed this text to standard error. */
  says(text: string | RegExp): Promise<void>;
}

/** Hides GitHub Actions from lockbench, so that tests do not write to the summary page of the job that runs them. */
const noCi = { GITHUB_ACTIONS: '', GITHUB_STEP_SUMMARY: '' };

const running = new Set<ChildProcess>();

/**
 * Starts lockbench in the folder `room` (default: a new temporary folder). Retries if the machine was too busy for a
 * valid measurement. There is no retry after the test has used `pid`, `kill` or `says` of the returned object.
 */
export function bench(
  args: readonly string[],
  { room = makeTempFolder(), env }: { readonly room?: string; readonly env?: NodeJS.ProcessEnv } = {},
): Running {
  const results = join(room, 'results');
  const stored = (): string[] => (existsSync(results) && statSync(results).isDirectory() ? runFolders(room) : []);
  const earlier = stored();
  let current: Running;
  let isWatched = false;
  const watched = (): Running => {
    isWatched = true;
    return current;
  };
  const whyRepeated = ({ code }: Ended): string | null => {
    if (code !== exitCodes.invalid || isWatched) return null;
    const summaries = stored().flatMap((folder) => (earlier.includes(folder) ? [] : join(folder, 'summary.json')));
    if (summaries.length !== 1 || !existsSync(summaries[0])) return null;
    const why = whyTooBusy(JSON.parse(readFileSync(summaries[0], 'utf8')) as Result);
    if (why !== null) rmSync(dirname(summaries[0]), { recursive: true });
    return why;
  };
  return {
    room,
    ended: repeatIfMissed(() => (current = start(args, room, env)).ended, whyRepeated),
    get pid() {
      return watched().pid;
    },
    kill: (signal) => watched().kill(signal),
    says: (text) => watched().says(text),
  };
}

function start(args: readonly string[], room: string, env: NodeJS.ProcessEnv | undefined): Running {
  const child = spawn(process.execPath, [program, ...args], {
    cwd: room,
    env: { ...process.env, ...noCi, TMPDIR: room, ...env },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  running.add(child);
  child.on('close', () => running.delete(child));
  let out = '';
  let err = '';
  const waiting: { readonly text: string | RegExp; readonly resolve: () => void }[] = [];
  const hasSaid = (text: string | RegExp): boolean => (typeof text === 'string' ? err.includes(text) : text.test(err));
  child.stdout.on('data', (data: Buffer) => (out += data.toString()));
  child.stderr.on('data', (data: Buffer) => {
    err += data.toString();
    for (const { text, resolve } of waiting) if (hasSaid(text)) resolve();
  });
  return {
    pid: child.pid!,
    room,
    ended: new Promise((resolve) => child.on('close', (code, signal) => resolve({ code, signal, out, err }))),
    kill: (signal) => child.kill(signal),
    says: (text) => (hasSaid(text) ? Promise.resolve() : new Promise((resolve) => waiting.push({ text, resolve }))),
  };
}

/** A folder name with non-ASCII characters, and with characters that shells and configuration files treat specially. */
export const oddFolderName = 'café 锁 "$x" \\u #1';

const rooms: string[] = [];

/** Deletes the temporary folders. First kills the programs that a failed test has left running. */
export function removeTempFolders(): void {
  for (const child of running) child.kill('SIGKILL');
  for (const room of rooms) rmSync(room, { recursive: true, force: true, maxRetries: 5 });
}

/** Creates a temporary folder that all users can read, because some servers run as another user. */
export function makeTempFolder(): string {
  const room = newTempFolder('bench-test-');
  rooms.push(room);
  chmodSync(room, 0o755);
  return room;
}

export function processesIn(room: string): number[] {
  return [...workingFolders()].flatMap(([pid, folder]) => (pid !== process.pid && folder.startsWith(room) ? pid : []));
}

/** Longest time for processes to end. It is long, so that a busy machine does not fail a test. */
const goneLimitMs = 30_000;

/** Waits until all processes in a folder have ended. Returns those that are left at the time limit. */
export async function processesLeftIn(room: string): Promise<number[]> {
  const limitMs = nowMs() + goneLimitMs;
  while (processesIn(room).length > 0 && nowMs() < limitMs) await delay(50);
  return processesIn(room);
}

export function runFolders(room: string): string[] {
  return readdirSync(join(room, 'results')).map((name) => join(room, 'results', name));
}

/** Returns the title and the text of each known error in docs/known-locks.md. */
export function trackRecord(): (readonly [title: string, section: string])[] {
  const text = readFileSync(new URL('../../../docs/known-locks.md', import.meta.url), 'utf8');
  return text
    .split('\n### ')
    .slice(1)
    .map((section) => [section.split('\n')[0]!, section]);
}
