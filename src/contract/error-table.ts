/** The errors of a load test, grouped by kind. They change no exit code. */

/**
 * Where lockbench saw an error.
 * - thrown: the lock or the application threw it
 * - failed: a built-in lock or a library reported it as the result of an operation
 * - reply: a server sent it, and no operation failed with it
 * - no-reply: a command got no reply, and no operation failed with that
 * - unhandled: an unhandled rejection or an uncaught exception
 */
export type ErrorSource = 'thrown' | 'failed' | 'reply' | 'no-reply' | 'unhandled';

/** Errors whose messages differ only in keys, tokens and numbers. */
export interface ErrorKind {
  readonly count: number;
  readonly source: ErrorSource;
  /** `acquire`, `release`, `extend`, `job`, or the name of an application's call. Null if unknown. */
  readonly during: string | null;
  /** The message without passwords and quoted values. `KEY`, `TOKEN` and `N` stand for the parts that vary. */
  readonly message: string;
  /** The innermost line of the user's code, such as "lock.ts:21". Missing if the error has no such line. */
  readonly place?: string;
  /** A code such as `TIMEOUT` or `NOPERM`. Missing for the sources `thrown` and `unhandled`. */
  readonly code?: string;
  /** Set only for the two kinds of thrown error that show a bug in the code, and never mean that the lock is busy. */
  readonly programmingError?: 'TypeError' | 'ReferenceError';
  /** The servers, counted from 0. Missing if unknown. */
  readonly servers?: readonly number[];
}

export interface ErrorTable {
  /** At most 50 kinds, the most frequent first. */
  readonly kinds: readonly ErrorKind[];
  /** Number of errors of further kinds. */
  readonly otherCount: number;
}
