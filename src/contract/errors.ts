export const exitCodes = {
  ok: 0,
  harness: 1,
  usage: 2,
  /** The machine lacks something, such as a Redis server or write access to the results folder. */
  environment: 3,
  /** A threshold failed, or a comparison found a regression. */
  threshold: 4,
  violation: 5,
  /** The measurement is invalid, for example because a worker process crashed. */
  invalid: 6,
  interrupted: 130,
  terminated: 143,
} as const;

const mostSeriousFirst: readonly number[] = [
  exitCodes.interrupted,
  exitCodes.terminated,
  exitCodes.violation,
  exitCodes.harness,
  exitCodes.usage,
  exitCodes.environment,
  exitCodes.invalid,
  exitCodes.threshold,
  exitCodes.ok,
];

/** Returns the most serious one of several exit codes. */
export function mostSeriousExitCode(codes: readonly number[]): number {
  return mostSeriousFirst.find((code) => codes.includes(code)) ?? exitCodes.harness;
}

export const errorCodes = {
  BAD_ARGUMENT: exitCodes.usage,
  BAD_PLAN: exitCodes.usage,
  BAD_PLUGIN: exitCodes.usage,
  BAD_RUN_FOLDER: exitCodes.usage,
  /** The user's lock connects to a server that it is not allowed to use. */
  OTHER_SERVER: exitCodes.usage,
  /** The user's code starts a program while it loads, and the user has not agreed to that. */
  NO_CONSENT: exitCodes.usage,
  /** While it loads, the user's code could change data on the user's own server. */
  STARTUP_WRITE: exitCodes.usage,
  NO_REDIS: exitCodes.environment,
  NO_SERVER: exitCodes.environment,
  /** The user's lock needs a command or an option that the server is too old for. */
  OLD_SERVER: exitCodes.environment,
  NO_LIBRARY: exitCodes.environment,
  SERVER_FAILED: exitCodes.environment,
  UNREACHABLE: exitCodes.environment,
  NO_PERMISSION: exitCodes.environment,
  WRONG_ROLE: exitCodes.environment,
  NOT_WRITABLE: exitCodes.environment,
  /** The operating system has run out of file descriptors, processes, memory, ports or disk space. */
  SYSTEM_LIMIT: exitCodes.environment,
  WORKER_LOST: exitCodes.invalid,
  INTERNAL: exitCodes.harness,
} as const;

export type ErrorCode = keyof typeof errorCodes;

/** Returns whether a guard has stopped the user's code. That ends the command, instead of leaving a part untested. */
export const isGuardStop = (code: ErrorCode): boolean => ['OTHER_SERVER', 'NO_CONSENT', 'STARTUP_WRITE'].includes(code);

/** The only error class of lockbench. `hint` tells the user what to do. */
export class LockbenchError extends Error {
  override readonly name = 'LockbenchError';
  constructor(
    readonly code: ErrorCode,
    message: string,
    readonly hint = '',
    options?: { cause?: unknown },
  ) {
    super(message, options);
  }
}

/**
 * A `LockbenchError` as plain data, because Node.js drops the additional fields of errors that are sent to another
 * thread.
 */
export interface ErrorData {
  readonly code: ErrorCode;
  readonly message: string;
  readonly hint: string;
}

/** Converts an error to plain data, which can be sent to another thread. Unexpected errors get the code INTERNAL. */
export function errorData(error: unknown): ErrorData {
  if (error instanceof SuppressedError) {
    // `using` throws this if both the work and its clean-up fail. The error of the work decides the exit code.
    const first = errorData(error.suppressed);
    return { ...first, message: `${first.message}\nThe clean-up failed too: ${errorData(error.error).message}` };
  }
  if (error instanceof LockbenchError) return { code: error.code, message: error.message, hint: error.hint };
  const message = error instanceof Error ? `${error.name}: ${error.message}` : String(error);
  return { code: 'INTERNAL', message, hint: '' };
}

export function fromErrorData(data: ErrorData): LockbenchError {
  return new LockbenchError(data.code, data.message, data.hint);
}
