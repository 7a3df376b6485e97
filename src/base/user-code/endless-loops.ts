/**
 * Notices that the code of a lock never returns. A thread watches the CPU time since the last sign of progress, so a busy
 * machine causes no alarm. It then interrupts the main thread, whose stack shows the loop.
 */
import { LockbenchError } from '../../contract/errors.js';
import { isOwnCode, placeIn } from './user-code.js';

const limitSeconds = 8;
const hookName = 'lockbench.endlessLoop';
const hint =
  'A loop must wait for something, such as an answer of Redis or a timer. Otherwise, nothing else in the process runs.';

/** Shared with the watching thread: the number of signs of progress, and the number of reasons not to watch. */
export const progress = new Int32Array(new SharedArrayBuffer(8));
progress[1] = 1;

/** Code for the watching thread, which must call `watchLoops` regularly. */
export const loopWatchSource = `let [beats, since] = [-1, 0];
function watchLoops(progress) {
  const { user, system } = process.cpuUsage();
  if (progress[0] !== beats || progress[1] > 0) [beats, since] = [progress[0], user + system];
  if (user + system - since < ${limitSeconds}e6) return;
  const session = new (require('node:inspector').Session)();
  session.connectToMainThread();
  session.post('Runtime.evaluate', { expression: 'process[Symbol.for("${hookName}")]()' }, () => session.disconnect());
}`;

/** Starts to watch. `file`: the lock file. `fail` must end the process. */
export function watchEndlessLoops(file: string, fail: (error: LockbenchError) => void): void {
  Reflect.set(process, Symbol.for(hookName), () => {
    const here = new Error();
    if (isOwnCode(here)) return;
    const place = placeIn(here);
    const where = place === null ? file : `${place.file}:${place.line}`;
    fail(
      new LockbenchError(
        'BAD_PLUGIN',
        `${where}: the lock runs an endless loop (${limitSeconds} s without a pause)`,
        hint,
      ),
    );
  });
  progress[1] -= 1;
}

export function noteProgress(): void {
  progress[0] += 1;
}

/** Does not watch during work that has a limit of its own, such as loading a file. */
export function withoutLoopWatch<T>(work: () => Promise<T>): Promise<T> {
  progress[1] += 1;
  return work().finally(() => (progress[1] -= 1));
}

export function isEndlessLoop(error: unknown): boolean {
  return error instanceof LockbenchError && error.hint === hint;
}
