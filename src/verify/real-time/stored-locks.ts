/** Reads and modifies the data that a lock stores on its servers. */
import { nowMs, wallClock } from '../../base/clock.js';
import type { Aging } from '../test-cases/history.js';

export interface FoundKey {
  readonly name: string;
  /** The monotonic time in ms at which the key expires. Infinity if it never does. */
  readonly endMs: number;
}

export interface StoredLocks {
  /** Returns the keys whose names contain `text`, for each server. Only implemented for Redis. */
  find?(text: string): Promise<readonly (readonly FoundKey[])[]>;
  /** Returns the value and the remaining TTL of a key on each server. Returns an empty array if a server fails. */
  contentsOf?(key: string): Promise<readonly { readonly value: string | null; readonly leftMs: number }[]>;
  /**
   * Backdates the timestamps in a lock's data by years. A test can then skip the wait for a long lease to expire.
   * @param commands The SQL statements of the lock, used to find its table.
   */
  age?(name: string, commands: string): Promise<Aging['row']>;
  /** Returns how often the servers of a Redis Cluster have answered MOVED. Returns 0 if that is unknown. */
  countMoved?(): Promise<number>;
  /** Returns the version of a Redis server, such as "Redis 7.0.15". */
  version?(): Promise<string>;
  close?(): Promise<void>;
}

/** Number of years by which timestamps are moved back. A multiple of four keeps 29 February a valid date. */
const years = 4;
const daySeconds = 86_400;
/** Matches an ISO date with a time, or a Unix timestamp in seconds, milliseconds, microseconds or nanoseconds. */
const timePattern =
  /(?<!\d)(?:(\d{4})(-\d\d-\d\d[T ]\d\d:[\d:.]+(?:Z|[+-]\d\d(?::\d\d)?)?)|(\d{10})((?:\d{3}){0,3})(?!\d))/g;

/**
 * Subtracts four years from each recent or future timestamp in `text`.
 * Also returns the latest original timestamp as monotonic time, or -Infinity if there is none.
 */
export function aged(text: string): { readonly text: string; readonly latestMs: number } {
  const todayMs = wallClock().getTime();
  let latestMs = -Infinity;
  const older = text.replaceAll(timePattern, (time, year?: string, date?: string, seconds?: string, rest?: string) => {
    const ms =
      year === undefined ? 1000 * Number(`${seconds}.${rest}`) : Date.parse(time.replace(/T(.*[+-]\d\d)$/, 'T$1:00'));
    if (!(ms > todayMs - 1000 * daySeconds && ms < todayMs + 1000 * daySeconds * 365)) return time;
    latestMs = Math.max(latestMs, nowMs() + ms - todayMs);
    return year === undefined
      ? `${Number(seconds) - years * 365 * daySeconds}${rest}`
      : `${Number(year) - years}${date}`;
  });
  return { text: older, latestMs };
}
