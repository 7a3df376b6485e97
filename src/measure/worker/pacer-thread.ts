/**
 * Wakes the worker shortly before each scheduled operation. `Atomics.wait` is accurate to a microsecond, but timers of
 * Node.js are accurate only to a millisecond.
 */
import { parentPort, workerData } from 'node:worker_threads';
import { nowNs } from '../../base/clock.js';
import { reduceTimerSlack } from '../../base/thread-times.js';
import { entriesBetween, wordAt, type PacerMemory } from './pacer-clock.js';

const channel = parentPort!;
const { words, dueNs } = workerData as PacerMemory;
const mask = dueNs.length - 1;

/** Number of operations so far for which this thread has woken the worker. */
let announced = 0;

/**
 * Wakes the worker if an operation is about to start. Otherwise, sleeps until the next operation is due or the worker
 * changes the shared `alarm` counter.
 */
function waitAndWake(alarm: number): void {
  const put = Atomics.load(words, wordAt.put);
  const taken = Atomics.load(words, wordAt.taken);
  if (entriesBetween(announced, taken) > 0) announced = taken;
  if (announced === put) {
    Atomics.store(words, wordAt.asleep, 1);
    Atomics.wait(words, wordAt.alarm, alarm);
    Atomics.store(words, wordAt.asleep, 0);
    return;
  }
  const callNs = nowNs() + Atomics.load(words, wordAt.leadNs);
  const earlyNs = dueNs[announced & mask] - callNs;
  if (earlyNs > 0) {
    Atomics.wait(words, wordAt.alarm, alarm, earlyNs / 1e6);
    return;
  }
  while (announced !== put && dueNs[announced & mask] <= callNs) announced = (announced + 1) | 0;
  if (Atomics.exchange(words, wordAt.called, 1) === 0) channel.postMessage(null);
}

channel.postMessage(reduceTimerSlack());
while (Atomics.load(words, wordAt.stopped) === 0) waitAndWake(Atomics.load(words, wordAt.alarm));
