/** Turns operating system errors, such as EMFILE, into messages that explain the cause and the fix. */
import { readdirSync, readFileSync } from 'node:fs';
import type { ChildProcess } from 'node:child_process';
import { LockbenchError, errorCodes, errorData, exitCodes, fromErrorData } from '../contract/errors.js';

/**
 * Errors that occur when a system resource runs out. `sign` is a pattern for the error message. The error code is not
 * used, because libraries often wrap the original error.
 */
const shortages: readonly { readonly sign: RegExp; readonly what: string; readonly hint: string }[] = [
  {
    sign: /\bEMFILE\b|too many open files(?! in system)/i,
    what: 'lockbench reached the per-process limit on open files and connections',
    hint: 'Raise the limit, for example with ulimit -n 65536, or use fewer --nodes, --workers or --contenders.',
  },
  {
    sign: /\bENFILE\b|too many open files in system/i,
    what: 'this machine has reached its limit of open files',
    hint: 'Close other programs, or raise the limit fs.file-max with sysctl.',
  },
  {
    // Matches Node's EAGAIN, and the log messages of servers that cannot start a thread or a process.
    sign: /\b(spawn|fork|Worker)\b.*\bEAGAIN\b|resource temporarily unavailable|can't initialize background jobs/i,
    what: 'this machine allows no more processes or threads',
    hint: 'Raise the limit with ulimit -u (for a container: --pids-limit), or use fewer --nodes or --workers.',
  },
  {
    sign: /\bENOMEM\b|reaching memory limit|cannot allocate memory/i,
    what: 'there is not enough memory',
    hint: 'Close other programs, or use fewer --nodes, --workers or --contenders.',
  },
  {
    // Node.js aborts without a message if it runs out of threads or memory.
    sign: /\bSIGABRT\b/,
    what: 'a process ended, probably because this machine allows no more threads or has no memory left',
    hint: 'Raise the limit with ulimit -u (for a container: --pids-limit and --memory), or use fewer --nodes or --workers.',
  },
  {
    sign: /\bEADDRNOTAVAIL 127\.0\.0\.1\b/,
    what: 'this machine has run out of ephemeral ports',
    hint: 'Wait a minute for closed connections to leave TIME_WAIT, or use fewer --nodes or --workers.',
  },
  {
    sign: /\b(ENOSPC|EDQUOT)\b|no space left on device/i,
    what: 'there is no space left on the disk',
    hint: 'Delete some files, or set TMPDIR to a folder on a disk with more space.',
  },
];

const refusals: readonly string[] = ['EACCES', 'EPERM', 'EROFS', 'ENOTDIR'];

/**
 * Converts a resource or permission error of the operating system to an error that explains the cause and the fix.
 * Returns other errors unchanged.
 */
export function explainSystemError(error: unknown): unknown {
  if (error instanceof SuppressedError) {
    const first = explainSystemError(error.suppressed);
    const both = fromErrorData(errorData(new SuppressedError(error.error, first)));
    // The report of a bug prints the stack, which must show where the first error was thrown.
    const frames = /\n +at [^]*/.exec(first instanceof Error ? String(first.stack) : '')?.[0] ?? '';
    return Object.assign(both, { stack: both.message + frames });
  }
  // Leaves usage errors unchanged, and also errors that already explain the fix.
  if (error instanceof LockbenchError && (errorCodes[error.code] === exitCodes.usage || isExplained(error)))
    return error;
  if (!(error instanceof Error)) return error;
  const message = error.message.replace(/^\w*Error: /, '');
  const shortage = shortages.find(({ sign }) => sign.test(message));
  if (shortage !== undefined)
    return new LockbenchError('SYSTEM_LIMIT', `${shortage.what}: ${message}`, shortage.hint, { cause: error });
  const { code = '', path, syscall } = error as NodeJS.ErrnoException;
  const isRefused = refusals.includes(code) || (code === 'ENOENT' && syscall === 'mkdtemp');
  if (!isRefused || path === undefined) return error;
  return new LockbenchError(
    'NOT_WRITABLE',
    `lockbench has no access to ${path}: ${message}`,
    'Change the permissions, or choose other folders with --out and the variable TMPDIR.',
    { cause: error },
  );
}

function isExplained({ code }: LockbenchError): boolean {
  return code === 'NOT_WRITABLE' || code === 'SYSTEM_LIMIT';
}

/** Minimum number of free file descriptors that a process needs to open a connection reliably. */
const spareFiles = 2;

/**
 * Throws if this process has run out of file descriptors. Redis clients do not report this error, but keep trying to
 * reconnect.
 */
export function checkOpenFiles(): void {
  if (areFilesUsedUp()) throw tooManyFiles('a client could not connect');
}

function areFilesUsedUp(): boolean {
  try {
    const [, limit = 'unlimited'] = /^Max open files\s+(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8')) ?? [];
    return readdirSync('/proc/self/fd').length + spareFiles > Number(limit);
  } catch (error) {
    // Only EMFILE means that no file descriptors are left. Other errors are normal on systems without /proc.
    return (error as NodeJS.ErrnoException).code === 'EMFILE';
  }
}

/** Throws if Node could not open the pipes of a new process. The process object is then incomplete. */
export function checkPipes(child: ChildProcess): void {
  if ((child.stdio as ChildProcess['stdio'] | undefined) !== undefined) return;
  // Node.js also emits an 'error' event, which would crash the program without a listener.
  child.on('error', () => {});
  throw tooManyFiles('another process could not start');
}

function tooManyFiles(what: string): unknown {
  return explainSystemError(new Error(`${what} (EMFILE)`));
}
