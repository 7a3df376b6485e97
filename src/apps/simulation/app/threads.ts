/** Tells whether other threads of this process are working, for example on the hash of a password. */
import { createHook } from 'node:async_hooks';
import { existsSync, readdirSync, readFileSync } from 'node:fs';

const folder = '/proc/self/task';
const hasStates = existsSync(folder);
const mainThread = String(process.pid);
const sleeper = new Int32Array(new SharedArrayBuffer(4));
const sampleMs = 3;

function isRunning(thread: string): boolean {
  try {
    const stat = readFileSync(`${folder}/${thread}/stat`, 'latin1');
    // The state follows the name. R is running or ready to run, and D is waiting for the disk.
    return 'RD'.includes(stat[stat.lastIndexOf(')') + 2]!);
  } catch {
    // The thread has just ended.
    return true;
  }
}

export function areThreadsBusy(): boolean {
  if (hasStates) return readdirSync(folder).some((thread) => thread !== mainThread && isRunning(thread));
  // Without /proc, measures the CPU time of the process while this thread sleeps. Only other threads can use it.
  const before = process.cpuUsage();
  Atomics.wait(sleeper, 0, 0, sampleMs);
  const { user, system } = process.cpuUsage(before);
  return user + system > 100 * sampleMs;
}

let jobs = 0;
const jobHook = createHook({
  init: (_, type) => void (jobs += Number(!/^(Immediate|Timeout|PROMISE|TickObject|Microtask)$/.test(type))),
});

/**
 * Returns whether a job for another thread starts during `wait`. A short job can end before anybody sees its thread at
 * work, and its callback can start the next one. bcrypt does that for its salt and its hash.
 */
export async function startsJob(wait: () => Promise<void>): Promise<boolean> {
  jobs = 0;
  jobHook.enable();
  await wait();
  jobHook.disable();
  return jobs > 0;
}
