/**
 * Limits how long this thread blocks on a temporary Redis server. Node.js can neither give a blocking read a timeout
 * nor interrupt it, and polling would slow down every command. So a watchdog thread kills a server that misses the
 * deadline, which ends the read.
 */
import { Worker } from 'node:worker_threads';
import { LockbenchError } from '../../contract/errors.js';
import { endlessScriptHint } from '../../user-code/endless-loops.js';
import type { Commands } from './resp.js';

/** Far above the 5 s after which Redis itself reports a script as busy. */
const usualLimitMs = 30_000;

/** What the watchdog thread knows about one server. Each array has one number, which both threads share. */
export interface WatchedServer {
  readonly pid: number;
  readonly limitMs: number;
  /** Grows by 1 when a wait begins and when it ends, so it is odd during a wait. */
  readonly waitNumber: Int32Array;
  /** 1 once the watchdog has decided to kill the server. */
  readonly isKilled: Int32Array;
  /** 1 once the server needs no more watching. */
  readonly isClosed: Int32Array;
}

const sharedNumber = (): Int32Array => new Int32Array(new SharedArrayBuffer(4));
let watchdog: Worker | undefined;

export class ReplyDeadline {
  readonly #server: WatchedServer;
  #isWaiting = false;
  #failure: LockbenchError | null = null;

  /** @param pid The process of a server that lockbench has started, and whose data nobody needs. */
  constructor(pid: number, limitMs = usualLimitMs) {
    this.#server = { pid, limitMs, waitNumber: sharedNumber(), isKilled: sharedNumber(), isClosed: sharedNumber() };
    // Without flags and variables, the thread does not run the user's preloaded modules.
    watchdog ??= new Worker(new URL('./reply-deadline-thread.js', import.meta.url), { execArgv: [], env: {} });
    watchdog.postMessage(this.#server);
    watchdog.unref();
  }

  /**
   * Runs a function that blocks on the server. Throws if it misses the deadline, or if an earlier one did. Nested calls
   * share the deadline of the outermost one.
   * @param commands The client's commands, for the error message. Default: none, because the request is lockbench's own
   */
  wait<T>(block: () => T, commands: Commands = []): T {
    if (this.#failure !== null) throw this.#failure;
    if (this.#isWaiting) return block();
    const { waitNumber, isKilled, limitMs } = this.#server;
    this.#isWaiting = true;
    Atomics.add(waitNumber, 0, 1);
    try {
      return block();
    } catch (error) {
      if (Atomics.load(isKilled, 0) === 0) throw error;
      this.#failure = noReply(commands, limitMs);
      throw this.#failure;
    } finally {
      Atomics.add(waitNumber, 0, 1);
      this.#isWaiting = false;
    }
  }

  close(): void {
    Atomics.store(this.#server.isClosed, 0, 1);
  }
}

/** Names the commands without their arguments, which can be passwords. */
function noReply(commands: Commands, limitMs: number): LockbenchError {
  const names = [...new Set(commands.map(([name = '']) => name.toUpperCase()))];
  const request = names.length === 0 ? "one of lockbench's own commands" : names.join(', ');
  const hasScript = names.some((name) => /^(EVAL|FCALL)/.test(name));
  return new LockbenchError(
    'SERVER_FAILED',
    `the temporary Redis server did not reply to ${request} within ${limitMs / 1000} s, so lockbench stopped it`,
    hasScript ? endlessScriptHint : '',
  );
}
