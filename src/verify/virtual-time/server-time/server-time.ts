/** The interface through which a Redis server gets the virtual time. All times are in ms since 1970. */
import { LockbenchError } from '../../../contract/errors.js';

export interface ServerTime {
  /** True if expired keys may stay. Only a server whose clock cannot be set needs this. */
  isPaused?: boolean;
  /**
   * Returns the raw request that advances the server to the virtual time `nowMs`. Send it before any other command.
   * Returns an empty string if no request is needed.
   */
  prepare(nowMs: number): string;
  /** Receives the server's reply to the request that `prepare` returned. */
  prepared(answer: string): void;
  /**
   * Rewrites a Redis command so that it behaves as if the server's clock showed `nowMs`.
   * @param script Source of the Lua script that the command runs, if any.
   */
  rewrite(words: readonly string[], nowMs: number, script: string | undefined): readonly string[];
  /** The Redis command that reads a key's expiry, such as PTTL. */
  readonly expiryCommand: string;
  /**
   * Returns the remaining lifetime of a key in ms.
   * @param answer The server's reply to `expiryCommand`, for a key that has an expiry.
   */
  leftMs(answer: number, nowMs: number): number;
  /** Returns the earliest virtual time at which a key may expire. */
  dueMs(): number;
  /** Call this method after the real server has lost its scripts. */
  forgetScripts(): void;
}

/** Sends a command to the real server without converting its times, and returns the raw reply. */
export type Ask = (...words: readonly (string | number)[]) => string;

const preloadHint =
  'This lock requires control of the server clock, which needs Linux and a C compiler or libfaketime.';

/**
 * Creates the error for a lock that needs the preloaded clock library. That library lets lockbench set the server's
 * clock.
 * @param what Describes the lock, for example "a lock that uses XCLAIM".
 */
export function needsPreloadedClock(what: string): LockbenchError {
  return new LockbenchError('BAD_PLAN', `${what} cannot run on a simulated clock on this machine`, preloadHint);
}

export function wantsPreloadedClock(error: unknown): boolean {
  return error instanceof LockbenchError && error.hint === preloadHint;
}
