/** Redirects the console output of the user's lock code to a file, so that it does not flood the terminal, and masks its secrets. */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { streamMasker } from '../../base/passwords.js';
import { printable } from '../../base/terminal-text.js';
import { currentErrors } from './error-log.js';

/** Maximum size of the logged output per worker. A lock that logs every attempt can write megabytes per second. */
const mostBytes = 1e6;

const { writeSync } = fs;

/** Prints a line directly to standard error. In a worker thread, `process.stderr` would delay the output. */
export function printError(line: string): void {
  writeSync(2, `${printable(line)}\n`);
}

type Log = (chunk: string | NodeJS.ArrayBufferView) => number;

const bufferOf = (view: NodeJS.ArrayBufferView): Buffer => Buffer.from(view.buffer, view.byteOffset, view.byteLength);

/** Returns a function that appends to a file, up to `mostBytes`. That function returns the size of its chunk. */
export function logWriter(path: string): Log {
  const masked = streamMasker();
  let bytes = 0;
  return (chunk) => {
    const data = typeof chunk === 'string' ? Buffer.from(chunk) : bufferOf(chunk);
    if (bytes < mostBytes) {
      bytes += data.length;
      const end = bytes < mostBytes ? '' : '\nFurther output of this worker is omitted.\n';
      try {
        fs.appendFileSync(path, masked(data.toString()) + end);
      } catch {
        // A full disk must not make the lock fail.
      }
    }
    return data.length;
  };
}

/** Returns a function that prints to standard error, for a worker that has no log file. */
function terminalWriter(): Log {
  const masked = streamMasker();
  return (chunk) => {
    const data = typeof chunk === 'string' ? Buffer.from(chunk) : bufferOf(chunk);
    writeToTerminal(masked(data.toString()));
    return data.length;
  };
}

function countLines(chunk: string | NodeJS.ArrayBufferView): void {
  if (logFile === null) return;
  currentErrors.log.logged(typeof chunk === 'string' ? chunk : bufferOf(chunk).toString());
}

let logFile: string | null | undefined;
let log: Log;
let writeToTerminal: (text: string) => void;

/** Redirects all console output of this thread to a file, or to standard error if `file` is null. */
export function logInto(file: string | null): void {
  const isFirst = logFile === undefined;
  if (file !== logFile) [logFile, log] = [file, file === null ? terminalWriter() : logWriter(file)];
  if (!isFirst) return;
  writeToTerminal = process.stderr.write.bind(process.stderr);
  const callBack = (done: unknown, ...results: readonly unknown[]): void => {
    if (typeof done === 'function') process.nextTick(done, ...results);
  };
  for (const stream of [process.stdout, process.stderr])
    stream.write = (chunk: string | Uint8Array, ...rest: readonly unknown[]) => {
      log(chunk);
      if (stream === process.stderr) countLines(chunk);
      callBack(rest.at(-1));
      return true;
    };
  // Also intercept `fs.write` and `fs.writeSync`, because loggers such as pino write directly to file descriptor 1 or
  // 2.
  for (const name of ['write', 'writeSync'] as const) {
    const write = fs[name] as (...args: readonly unknown[]) => unknown;
    const logged = new Proxy(write, {
      apply(_, self, args: [number, string, ...unknown[]]) {
        if (args[0] !== 1 && args[0] !== 2) return write.apply(self, args);
        const length = log(args[1]);
        if (args[0] === 2) countLines(args[1]);
        callBack(args.at(-1), null, length, args[1]);
        return length;
      },
    });
    Reflect.set(fs, name, logged);
  }
  syncBuiltinESMExports();
}
