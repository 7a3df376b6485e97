/**
 * Runs locks that are written in other languages, for example with `--strategy 'exec:python3 our_lock.py'`. The program
 * reads JSON requests from standard input and writes JSON answers to standard output, one per line.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';
import { after, nowMs } from '../../src/base/clock.js';
import { serverVariables } from '../../src/user-code/server-variables.js';
import type { LockFacts, LockServers } from '../../src/contract/index.js';
import { parseAnswer, type Answer } from './exec-answer.js';
import type { ProgramLock, RenewedLock } from './lock-module.js';
import { hideSecrets, streamMasker } from '../../src/base/passwords.js';

interface Request {
  readonly do: 'start' | 'acquire' | 'release' | 'extend';
  readonly key?: string;
  /** JSON text of the lock, exactly as the program has written it. */
  readonly lock?: string;
  readonly ttlMs?: number;
  readonly waitMs?: number;
}

interface Held extends LockFacts, RenewedLock {
  readonly process: LockProcess;
  readonly key: string;
  readonly lock: string;
  isReleased: boolean;
}

export interface Program {
  /** The program and its arguments, or one command line for the shell. */
  readonly command: string | readonly [string, ...string[]];
  readonly env?: Readonly<Record<string, string>>;
}

const sentinelVariables = ['LOCKBENCH_SENTINELS', 'LOCKBENCH_MASTER_NAME'];
const keptErrorBytes = 500;
/** A line that is not JSON counts as a log line if the answer follows within this time. */
const logLineMs = 1000;

class LockProcess {
  onRenewed: ((untilMs: number) => void) | null = null;
  readonly #child: ChildProcess;
  /** Callbacks of the pending requests, oldest first. The lock program answers in the same order. */
  readonly #waiting: ((answer: Answer) => void)[] = [];
  #error = '';
  #end: string | null = null;

  constructor({ command, env }: Program, servers: LockServers) {
    const sentinels = serverVariables(sentinelVariables, { kind: 'sentinel' }, servers);
    const [program, ...args] = typeof command === 'string' ? [command] : command;
    this.#child = spawn(program, args, {
      shell: typeof command === 'string',
      stdio: 'pipe',
      env: { ...process.env, ...env, ...sentinels, LOCKBENCH_URLS: servers.urls.join(' ') },
      // Uses a separate process group. lockbench can then signal the whole group, and Ctrl-C does not reach it.
      detached: true,
    });
    const { stdin, stdout, stderr } = this.#child;
    stdin!.on('error', () => {});
    const masked = streamMasker();
    stderr!.on('data', (data: Buffer) => {
      this.#error = `${this.#error}${masked(data.toString())}`.slice(-keptErrorBytes);
    });
    createInterface({ input: stdout! }).on('line', (line) => this.#receive(line));
    const ended = (how: string): void => {
      const text = typeof command === 'string' ? command : command.join(' ');
      this.#end = `the command ${text} ${how}: ${this.#error.trim().split('\n').slice(-2).join(' | ')}`;
      for (const answer of this.#waiting.splice(0)) answer({ error: this.#end });
    };
    this.#child.on('error', (error) => ended(`did not start (${error.message})`));
    this.#child.on('close', (code) => ended(`ended with exit code ${code}`));
  }

  get hasEnded(): boolean {
    return this.#end !== null;
  }

  async ask(request: Request): Promise<Answer> {
    if (this.#end !== null) throw new Error(this.#end);
    const answer = await new Promise<Answer>((resolve) => {
      this.#waiting.push(resolve);
      this.#child.stdin!.write(lineOf(request));
    });
    if (answer.error !== undefined) throw new Error(answer.error);
    return answer;
  }

  signal(signal: NodeJS.Signals): void {
    const { pid } = this.#child;
    if (pid === undefined || this.#end !== null) return;
    try {
      process.kill(-pid, signal);
    } catch {
      // Ignored, because the process group has already ended.
    }
  }

  close(): void {
    this.#child.stdin!.end();
    this.signal('SIGTERM');
  }

  #receive(line: string): void {
    const answer = parseAnswer(line);
    if (answer?.renewedUntil !== undefined) return this.onRenewed?.(answer.renewedUntil);
    if (answer !== null) return this.#waiting.shift()?.(answer);
    const [asker] = this.#waiting;
    if (asker === undefined || line.trim() === '') return;
    const error = `the command printed a line that is not JSON: ${hideSecrets(line).slice(0, keptErrorBytes)}`;
    after(logLineMs, () => {
      if (this.#waiting[0] === asker) this.#waiting.shift()!({ error });
    });
  }
}

/** Returns the line for a request. Times are whole numbers, because Go and Java refuse a fraction for an integer. */
function lineOf({ lock, ttlMs, waitMs, ...rest }: Request): string {
  const json = JSON.stringify({ ...rest, ttlMs: ttlMs && Math.ceil(ttlMs), waitMs: waitMs && Math.round(waitMs) });
  return lock === undefined ? `${json}\n` : `${json.slice(0, -1)},"lock":${lock}}\n`;
}

/**
 * Creates a lock that is implemented by an external program. Each client gets its own process.
 * @param echo A program that answers requests without locking anything. Used to measure the overhead of communicating
 *   with a process.
 */
export function execModule(
  program: Program,
  echo: Program = { command: ['cat'] },
): (servers: LockServers) => Promise<ProgramLock> {
  return async (servers) => {
    const all: LockProcess[] = [];
    const idle: LockProcess[] = [];
    const start = (): LockProcess => {
      const started = new LockProcess(program, servers);
      all.push(started);
      return started;
    };
    /** Returns an idle process, or starts a new one. Skips processes that have ended while they were idle. */
    const take = (): LockProcess => {
      for (let process = idle.pop(); process !== undefined; process = idle.pop()) if (!process.hasEnded) return process;
      return start();
    };
    return {
      processRoundTripUs: await roundTripUs(echo),
      async start(count, name) {
        while (all.length < count) idle.push(start());
        await Promise.all(
          all.map((process, at) =>
            name === undefined ? process.ask({ do: 'start' }) : useOnce(process, `${name}-${at}`),
          ),
        );
      },
      async acquire(key, ttlMs, waitMs) {
        const process = take();
        let isHeld = false;
        let answer: Answer;
        try {
          answer = await process.ask({ do: 'acquire', key, ttlMs, waitMs });
          isHeld = answer.lock !== undefined;
        } finally {
          if (!isHeld) idle.push(process);
        }
        const { lock, expiresAt, fence } = answer;
        if (lock === undefined) return null;
        return {
          process,
          key,
          lock,
          isReleased: false,
          onRenewed: (listener) => (process.onRenewed = listener),
          ...(expiresAt === undefined ? {} : { expiresAt }),
          ...(fence === undefined ? {} : { fence }),
        } satisfies Held;
      },
      async release(held) {
        const { process, key, lock, isReleased } = held as Held;
        (held as Held).isReleased = true;
        if (!isReleased) process.onRenewed = null;
        try {
          const { lost = false } = await process.ask({ do: 'release', key, lock });
          return { lost };
        } finally {
          // A repeated release must not add the process to the pool again, because another client may be using it.
          if (!isReleased) idle.push(process);
        }
      },
      async extend(held, ttlMs) {
        const { process, key, lock } = held as Held;
        const { lost, busy } = await process.ask({ do: 'extend', key, lock, ttlMs });
        return lost !== true && busy !== true;
      },
      signal: (signal) => all.forEach((one) => one.signal(signal)),
      close: () => all.forEach((one) => one.close()),
    };
  };
}

/** Waits until the program is running, by taking and releasing a test lock. An error reply also counts as ready. */
async function useOnce(process: LockProcess, key: string): Promise<void> {
  const { lock }: Answer = await process.ask({ do: 'acquire', key, ttlMs: 1000, waitMs: 0 }).catch(() => ({}));
  if (lock !== undefined) await process.ask({ do: 'release', key, lock }).catch(() => {});
}

const echoRequests = 100;

/** Returns the shortest round-trip time in µs of a request to a child process. Null if the program does not start. */
async function roundTripUs(echo: Program): Promise<number | null> {
  const process = new LockProcess(echo, { urls: [] });
  let shortestMs = Infinity;
  try {
    for (let i = 0; i < echoRequests; i += 1) {
      const startMs = nowMs();
      await process.ask({ do: 'acquire', key: 'lockbench:key', ttlMs: 2000, waitMs: 5000 });
      shortestMs = Math.min(shortestMs, nowMs() - startMs);
    }
  } catch {
    return null;
  } finally {
    process.close();
  }
  return shortestMs * 1000;
}
