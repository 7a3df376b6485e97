/**
 * Sets the clock of a Redis server through a preloaded library. This is the fallback for locks and servers that
 * `FarExpiries` does not support.
 */
import { frozenClock, type ClockFile } from '../../../servers/preload/clock.js';
import { LockbenchError } from '../../../contract/errors.js';
import type { Ask, ServerTime } from './server-time.js';

/** One reading is not enough, because an estimated time is right just after the server has read the clock. */
const readings = 20;

/** Returns true if every reading shows the same microsecond, within the millisecond `ms`. */
export function standsStillAt(ms: number, serverMs: () => number): boolean {
  const times = Array.from({ length: readings }, serverMs);
  return times.every((time) => time === times[0] && Math.floor(time) === ms);
}

export function preloadedClock(file: ClockFile, ask: Ask): ServerTime {
  const serverMs = (): number => {
    const [, , seconds, , microseconds] = ask('TIME').split('\r\n').map(Number);
    return seconds! * 1000 + microseconds! / 1000;
  };
  const setClock = frozenClock(file, serverMs);
  let setMs = -1;
  const prepare = (nowMs: number): string => {
    if (nowMs !== setMs) setClock(nowMs);
    setMs = nowMs;
    return '';
  };
  // Set the clock and check that the server reports exactly that time. Some servers, such as Valkey 9, estimate the
  // time instead of reading the clock. Their leases would expire at the wrong time.
  for (const ms of [1_800_000_000_000, 1_800_000_003_456]) {
    prepare(ms);
    if (!standsStillAt(ms, serverMs))
      throw new LockbenchError(
        'SERVER_FAILED',
        'this lock needs a server whose clock lockbench can set, and this server does not use that clock',
        'Use Redis 7 or 8: set BENCH_REDIS_SERVER=/path/to/redis-server.',
      );
  }
  return {
    prepare,
    prepared() {},
    rewrite: (words) => words,
    expiryCommand: 'PTTL',
    leftMs: (answer) => answer,
    dueMs: () => Infinity,
    forgetScripts() {},
  };
}
