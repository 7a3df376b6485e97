/**
 * Clocks and timers. Durations are measured with the monotonic clock, because users can change the wall clock. All
 * processes of a machine share the monotonic clock, so their times can be compared.
 */
import type { Cancel } from '../contract/index.js';

/**
 * Name of the environment variable that holds a clock offset in ns. Default offset: 0. A worker on a remote machine
 * adds the offset to its clock, to match the clock of the main machine.
 */
export const clockShiftVariable = 'LOCKBENCH_CLOCK_SHIFT_NS';
const shiftNs = Number(process.env[clockShiftVariable] ?? 0);

/**
 * Returns the monotonic time in ns. If the machine has been running for more than 104 days, the result is rounded to 2
 * ns, because a JavaScript number has only 53 bits of precision.
 */
export function nowNs(): number {
  const [seconds, ns] = process.hrtime();
  return seconds * 1e9 + ns + shiftNs;
}

/** Returns the monotonic time in ms, with fractions. */
export function nowMs(): number {
  return nowNs() / 1e6;
}

/**
 * Returns the current date and time. Do not measure durations with this function, because users can change the clock.
 */
export function wallClock(): Date {
  return new Date();
}

/**
 * Runs `fn` after `ms` milliseconds, but never earlier. `setTimeout` alone may run it up to 1 ms too early. Returns a
 * function that cancels the timer.
 */
export function after(ms: number, fn: () => void): () => void {
  return afterAbout(ms, 0, fn);
}

/**
 * Like `after`, but may run `fn` up to `maxEarlyMs` too early. This is more accurate on average, because `after` is
 * always a little late.
 */
function afterAbout(ms: number, maxEarlyMs: number, fn: () => void): () => void {
  const dueMs = nowMs() + ms;
  const wake = (): void => {
    const earlyMs = dueMs - nowMs();
    if (earlyMs > maxEarlyMs) timer = setTimeout(wake, Math.ceil(earlyMs));
    else fn();
  };
  // Callers compute `ms` from a deadline that may have just passed, and Node.js warns about a negative delay.
  let timer = setTimeout(wake, Math.max(0, ms));
  return () => clearTimeout(timer);
}

/** Runs `fn` every `ms` milliseconds, but does not keep the process alive. Returns a function that stops the timer. */
export function every(ms: number, fn: () => void): () => void {
  const timer = setInterval(fn, ms).unref();
  return () => clearInterval(timer);
}

/**
 * Calls `onStall` whenever the event loop was blocked for about 100 ms or more. Returns a function that stops watching.
 * @param onStall Receives the approximate start time of the stall in ms.
 */
export function watchStalls(onStall: (fromMs: number) => void): () => void {
  const [everyMs, longestMs] = [20, 100];
  let lastMs = nowMs();
  return every(everyMs, () => {
    if (nowMs() > lastMs + longestMs) onStall(lastMs);
    lastMs = nowMs();
  });
}

export function delay(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, Math.max(0, ms)));
}

/** Resolves after `ms` milliseconds. Unlike `delay`, this timer does not keep the process alive. */
export function backgroundDelay(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, Math.max(0, ms)).unref());
}

/** Resolves in the next turn of the event loop, after all callbacks that are already waiting have run. */
export function yieldTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

/** Resolves after `ms` milliseconds, or immediately when `cancel` is triggered. */
export function sleep(ms: number, cancel: Cancel): Promise<void> {
  return cancellable(cancel, (wake) => after(ms, wake));
}

const halfTickMs = 0.5;

/** Like `sleep`, but more accurate for very short delays. May end up to 0.5 ms too early. */
export function sleepAbout(ms: number, cancel: Cancel): Promise<void> {
  return cancellable(cancel, (wake) => afterAbout(ms, halfTickMs, wake));
}

function cancellable(cancel: Cancel, begin: (wake: () => void) => () => void): Promise<void> {
  return new Promise((resolve) => {
    const stopTimer = begin(() => {
      stopListening();
      resolve();
    });
    const stopListening = cancel.onCancel(() => {
      stopTimer();
      resolve();
    });
  });
}

/** Returns the current date and time plus `ms`, which may be negative. */
export function wallClockIn(ms: number): Date {
  return new Date(wallClock().getTime() + ms);
}

/** Adds `ms` to the ISO 8601 timestamp `start`, and returns the time of day in UTC, such as "14:03:21". */
export function timeOfDay(start: string, ms: number): string {
  return new Date(Date.parse(start) + ms).toISOString().slice(11, 19);
}

/** Formats a time in ms since 1970. */
export const isoTime = (ms: number): string => new Date(ms).toISOString();
