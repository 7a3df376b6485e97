/** Finds out how an error has ended a client process. */
import { errorOf, ExitCall, type LockError } from '../../user-code/user-code.js';
import { supplied } from './test-case.js';

export type CrashKind = 'rejection' | 'exception' | 'error-event';

export interface Crash extends LockError {
  /** Missing if the lock called `process.exit`, or if the process ended in another way. */
  readonly kind?: CrashKind;
  /** True if a call of the lock has also thrown this error to its caller. */
  readonly wasCaught?: boolean;
}

const caught = new WeakSet<object>();

/** Records that the caller of a lock has received and handled `error`. */
export function noteCaught(error: unknown): void {
  if (error instanceof Object) caught.add(error);
}

/** Node.js marks an error that it throws because an `error` event had no listener. */
function isUnheardEvent(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  const isMark = ({ description }: symbol): boolean => description === 'kEnhanceStackBeforeInspector';
  return ('code' in error && error.code === 'ERR_UNHANDLED_ERROR') || Object.getOwnPropertySymbols(error).some(isMark);
}

/** @param isRejection True if Node.js reported the error as an unhandled rejection. */
export function crashOf(error: unknown, isRejection: boolean): Crash {
  if (error instanceof ExitCall) return errorOf(error);
  const kind = isRejection ? 'rejection' : 'exception';
  const wasCaught = error instanceof Object && caught.has(error);
  return { ...errorOf(error, supplied), kind: isUnheardEvent(error) ? 'error-event' : kind, wasCaught };
}
