/**
 * Simulates a client machine with a wrong clock. Changes `Date`, `Temporal.Now` and `clientNowMs` in the current
 * thread, but not the system clock. Measurements stay correct, because lockbench takes them with the unchanged clock
 * `nowMs`.
 */
import crypto from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';
import { after, nowMs, sleep } from './clock.js';
import { replaceTemporalNow } from './temporal-now.js';
import { randomUUIDv7 } from './uuid-v7.js';

const RealDate = Date;
const realNow = RealDate.now.bind(RealDate);
let offsetMs = 0;
let isIntercepting = false;
/** True once a fault has changed the clock. */
let installed = false;

/** Speed of the client clock. 1 is correct, and 0.9 is 10 % too slow. */
let rate = 1;
/** Time of the last change of `rate`, on the real clock (`nowMs`) and on the client clock (`clientNowMs`). */
let changedAt = { realMs: 0, clientMs: 0 };

/** Returns the monotonic time of the client in ms. Equal to `nowMs` if no fault has changed the speed of the clock. */
export function clientNowMs(): number {
  return changedAt.clientMs + (nowMs() - changedAt.realMs) * rate;
}

/** Resolution of `Date.now()` in ms. */
const wallClockStepMs = 1;

/**
 * Converts a `Date.now()` timestamp to the monotonic client clock (`clientNowMs`). Subtracts 1 ms, so that a rounding
 * error never makes a lease seem longer.
 */
export function monotonicMs(epochMs: number): number {
  return clientNowMs() + (epochMs - Date.now()) - wallClockStepMs;
}

/** Converts a time on the client clock to the clock of `nowMs`. */
export function toRealMs(clientMs: number): number {
  return changedAt.realMs + (clientMs - changedAt.clientMs) / rate;
}

/** Timers that run as fast as the client clock. */
export const clientTimers = {
  after: (ms: number, fn: () => void) => after(ms / rate, fn),
  sleep: ((ms, cancel) => sleep(ms / rate, cancel)) satisfies typeof sleep,
} as const;

/**
 * Makes the clocks and timers of the client run at `newRate` times the normal speed.
 * @returns How many ms the client is ahead of the real time so far (negative if it is behind). The wall clock and the
 *   monotonic clock can drift differently. The result is then the smaller drift.
 */
export function setClientClockRate(newRate: number): number {
  install();
  const wallAheadMs = Date.now() - realNow() - offsetMs;
  const clientMs = clientNowMs();
  changedAt = { realMs: toRealMs(clientMs), clientMs };
  rate = newRate;
  const aheadMs = clientMs - changedAt.realMs;
  return Math.abs(wallAheadMs) < Math.abs(aheadMs) ? wallAheadMs : aheadMs;
}

function shift(systemMs: number): number {
  if (!installed) return systemMs;
  // Reads the clock only once. A stall between two readings would set the time back.
  const driftMs = changedAt.clientMs - changedAt.realMs + (nowMs() - changedAt.realMs) * (rate - 1);
  return systemMs + offsetMs + Math.round(driftMs);
}

function shiftedNow(): number {
  return shift(realNow());
}

/**
 * Replaces `Date.now`, `Temporal.Now` and `crypto.randomUUIDv7`, without changing the time yet. Call it before the user's
 * code loads, which may keep these functions in variables.
 */
export function interceptWallClock(): void {
  if (isIntercepting) return;
  isIntercepting = true;
  RealDate.now = shiftedNow;
  Object.assign(crypto, { randomUUIDv7 });
  syncBuiltinESMExports();
  replaceTemporalNow(shift, Object.assign);
}

/** Also replaces `new Date()`. That waits for the first fault, because it makes each date slower. */
function install(): void {
  if (installed) return;
  installed = true;
  interceptWallClock();
  const shifted = new Proxy(RealDate, {
    construct: (target, args, newTarget) =>
      Reflect.construct(target, args.length === 0 ? [shiftedNow()] : args, newTarget) as Date,
    apply: () => new RealDate(shiftedNow()).toString(),
  });
  RealDate.prototype.constructor = shifted;
  globalThis.Date = shifted;
}

/** Adds `byMs` to the time that `Date.now()` returns. Returns the actual change in ms. */
export function stepWallClock(byMs: number): number {
  const before = Date.now() - nowMs();
  install();
  offsetMs += byMs;
  return Date.now() - nowMs() - before;
}
