/**
 * Detects endless loops in the code of a lock. A watchdog thread measures the CPU time since the last call of
 * `noteProgress`. If this time exceeds a limit, the watchdog interrupts the main thread to get a stack trace. Elapsed
 * time is not used, because it would cause false alarms on a busy machine.
 */
import { promiseHooks } from 'node:v8';
import { LockbenchError } from '../contract/errors.js';
import { isOwnCode, placeIn, type Place } from './user-code.js';

const limitSeconds = 8;
/**
 * Number of stack traces from which the line of the loop is chosen. One is not enough: if an async function is just
 * resuming, the trace shows the first line of the function. So the highest line number counts.
 */
const neededTraces = 3;
const hookName = 'lockbench.endlessLoop';
const hint = 'A loop must await something, such as a Redis reply or a timer. Otherwise, it blocks the event loop.';
/** The hint of the error for a script to which the server has not replied. */
export const endlessScriptHint = 'Check the Lua script for a loop that never ends.';

/**
 * Two counters that are shared with the watchdog thread.
 * - `progress[0]`: number of calls of `noteProgress`
 * - `progress[1]`: a value above 0 turns the watchdog off
 */
export const progress = new Int32Array(new SharedArrayBuffer(8));
progress[1] = 1;

/** Source code for the watchdog thread. It defines `watchLoops`, which the thread must call regularly. */
export const loopWatchSource = `let [beats, since] = [-1, 0];
function watchLoops(progress) {
  const { user, system } = process.cpuUsage();
  if (progress[0] !== beats || progress[1] > 0) [beats, since] = [progress[0], user + system];
  if (user + system - since < ${limitSeconds}e6) return;
  const session = new (require('node:inspector').Session)();
  session.connectToMainThread();
  session.post('Runtime.evaluate', { expression: 'process[Symbol.for("${hookName}")]()' }, () => session.disconnect());
}`;

/**
 * Turns on the detection of endless loops.
 * @param file Path of the file with the user's lock, for the error message.
 * @param fail Called if an endless loop is detected. Must end the process.
 */
export function watchEndlessLoops(file: string, fail: (error: LockbenchError) => void): void {
  const places: (Place | null)[] = [];
  Reflect.set(process, Symbol.for(hookName), () => {
    const here = new Error();
    if (isOwnCode(here)) return;
    places.push(placeIn(here));
    if (places.length === 1) {
      // A loop that awaits is nearly always interrupted as its function resumes. Its next promise shows its own line.
      const stop = promiseHooks.onInit(() => {
        stop();
        places.push(placeIn(new Error()));
      });
    }
    if (places.length < neededTraces) return;
    const [place] = places.filter((one) => one !== null).sort((one, other) => other.line - one.line);
    const where = place === undefined ? file : `${place.file}:${place.line}`;
    fail(
      new LockbenchError(
        'BAD_PLUGIN',
        `${where}: the lock is stuck in an infinite loop (${limitSeconds} s without yielding)`,
        hint,
      ),
    );
  });
  progress[1] -= 1;
}

export function noteProgress(): void {
  progress[0] += 1;
}

/** Runs `work` with the detection of endless loops turned off. Use it for work that has its own timeout. */
export function withoutLoopWatch<T>(work: () => Promise<T>): Promise<T> {
  progress[1] += 1;
  return work().finally(() => (progress[1] -= 1));
}

/** Returns whether the lock is stuck in its own code or in a Lua script. It must then not run on any other server. */
export function isEndlessLoop(error: unknown): boolean {
  return error instanceof LockbenchError && [hint, endlessScriptHint].includes(error.hint);
}
