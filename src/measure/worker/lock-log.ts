/** Sends what a user's lock prints into a file, because the lines of an app would hide the progress and the report. */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { hideSecrets } from '../../base/passwords.js';
import { printable } from '../../base/terminal-text.js';

/** Limit for each worker. A lock that logs each attempt writes megabytes per second. */
const mostBytes = 1e6;

const { writeSync } = fs;

/** Prints a line to the real standard error. In a thread, `process.stderr` would print it only later. */
export function printError(line: string): void {
  writeSync(2, `${printable(line)}\n`);
}

let path: string | null = null;
let bytes = 0;

function log(chunk: string | NodeJS.ArrayBufferView): number {
  const data =
    typeof chunk === 'string' ? Buffer.from(chunk) : Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength);
  if (bytes < mostBytes) {
    bytes += data.length;
    const end = bytes < mostBytes ? '' : '\nlockbench leaves out the further output of this worker.\n';
    try {
      fs.appendFileSync(path!, hideSecrets(data.toString()) + end);
    } catch {
      // A full disk must not make the lock fail.
    }
  }
  return data.length;
}

export function logInto(file: string): void {
  const isFirst = path === null;
  path = file;
  if (!isFirst) return;
  const callBack = (done: unknown, ...results: readonly unknown[]): void => {
    if (typeof done === 'function') process.nextTick(done, ...results);
  };
  for (const stream of [process.stdout, process.stderr])
    stream.write = (chunk: string | Uint8Array, ...rest: readonly unknown[]) => (
      log(chunk),
      callBack(rest.at(-1)),
      true
    );
  // Loggers such as pino write to the file descriptors.
  for (const name of ['write', 'writeSync'] as const) {
    const write = fs[name] as (...args: readonly unknown[]) => unknown;
    const logged = new Proxy(write, {
      apply(_, self, args: [number, string, ...unknown[]]) {
        if (args[0] !== 1 && args[0] !== 2) return write.apply(self, args);
        const length = log(args[1]);
        callBack(args.at(-1), null, length, args[1]);
        return length;
      },
    });
    Reflect.set(fs, name, logged);
  }
  syncBuiltinESMExports();
}
