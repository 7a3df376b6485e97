/** The watchdog thread of `reply-deadline.ts`. */
import { parentPort } from 'node:worker_threads';
import { killSession } from '../../base/process-identity.js';
import type { WatchedServer } from './reply-deadline.js';

/** Checks are counted instead of time, so that a suspended process (Ctrl-Z) does not miss its deadline. */
const checksPerLimit = 30;

function watch({ pid, limitMs, waitNumber, isKilled, isClosed }: WatchedServer): void {
  let lastNumber = 0;
  let checks = 0;
  const timer = setInterval(() => {
    if (Atomics.load(isClosed, 0) === 1) return clearInterval(timer);
    const number = Atomics.load(waitNumber, 0);
    const isSameWait = number === lastNumber && number % 2 !== 0;
    checks = isSameWait ? checks + 1 : 0;
    lastNumber = number;
    if (checks < checksPerLimit) return;
    clearInterval(timer);
    Atomics.store(isKilled, 0, 1);
    killSession(pid);
  }, limitMs / checksPerLimit);
}

parentPort?.on('message', watch);
