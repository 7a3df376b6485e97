/**
 * A timer for the latency of relays. Timers of Node.js count whole milliseconds, and would turn a round trip of 1 ms into
 * one of 3 ms. This one blocks its thread for short moments, so use it only in the thread of the relays.
 */
import { nowMs } from './clock.js';

/** A timer of Node.js can be this late. */
const lateMs = 1.5;
/** The thread reads new data after at most this time. */
const sliceMs = 0.1;
/** The operating system wakes a thread about this late. */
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
