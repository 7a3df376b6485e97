/**
 * A sub-millisecond timer for simulating network latency. Node.js timers count whole milliseconds, and would turn a
 * round trip of 1 ms into 3 ms. This timer blocks its thread briefly, so use it only in the thread of the TCP proxies
 * (`src/faults/proxy/`).
 */
import { nowMs } from './clock.js';

/** `setTimeout` is expected to fire at most this many ms late. */
const lateMs = 1.5;
/** The timer blocks the thread for at most this many ms at a time. Between these waits, Node.js reads incoming data. */
const sliceMs = 0.1;
/** The operating system typically needs this many ms to wake a sleeping thread. */
const wakeUpMs = 0.06;

const neverChanged = new Int32Array(new SharedArrayBuffer(4));
const soon = new Set<{ readonly dueMs: number; readonly run: () => void }>();
let isPolling = false;

function poll(): void {
  let firstMs = Infinity;
  for (const { dueMs } of soon) firstMs = Math.min(firstMs, dueMs);
  const sleepMs = Math.min(sliceMs, firstMs - nowMs() - wakeUpMs);
  if (sleepMs > 0) Atomics.wait(neverChanged, 0, 0, sleepMs);
  for (const one of soon) if (one.dueMs <= nowMs() && soon.delete(one)) one.run();
  isPolling = soon.size > 0;
  if (isPolling) setImmediate(poll);
}

/** Calls `run` after `ms`, and never earlier. Returns a function that stops the timer. */
export function exactlyAfter(ms: number, run: () => void): () => void {
  const entry = { dueMs: nowMs() + ms, run };
  const watch = (): void => {
    soon.add(entry);
    if (!isPolling) setImmediate(poll);
    isPolling = true;
  };
  const timer = ms > lateMs + 1 ? setTimeout(watch, ms - lateMs) : undefined;
  if (timer === undefined) watch();
  return () => {
    clearTimeout(timer);
    soon.delete(entry);
  };
}
