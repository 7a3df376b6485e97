/** The interface through which a Redis server gets the virtual time. All times are in ms since 1970. */
import { LockbenchError } from '../../../contract/errors.js';

export interface ServerTime {
  /** Returns the request that the server must execute before its next commands. Empty if there is none. */
  prepare(nowMs: number): string;
  /** Receives the answer to this request. */
  prepared(answer: string): void;
  /** Returns a command that does on the real server what `words` does at this time. `script`: the text of its script. */
  rewrite(words: readonly string[], nowMs: number, script: string | undefined): readonly string[];
  /** The command that asks when a key expires. */
  readonly expiryCommand: string;
  /** Returns the time that a key has left. `answer`: a positive answer to `expiryCommand`. */
  leftMs(answer: number, nowMs: number): number;
  /** Returns a time before which no key expires. */
  dueMs(): number;
  /** Call this method after the real server has lost its scripts. */
  forgetScripts(): void;
}

/** Sends a command to the real server as it is, and returns the answer. */
export type Ask = (...words: readonly (string | number)[]) => string;

const preloadHint =
  'It can if lockbench may set the clock of the server, which needs Linux and a C compiler or libfaketime.';

/** Returns the error for something that needs a server with a preloaded clock, such as "a lock that uses XCLAIM". */
export function needsPreloadedClock(what: string): LockbenchError {
  return new LockbenchError('BAD_PLAN', `${what} cannot run in virtual time on this machine`, preloadHint);
}

export function wantsPreloadedClock(error: unknown): boolean {
  return error instanceof LockbenchError && error.hint === preloadHint;
}
