/** Looks at the data that a lock keeps on its servers. */
import { nowMs, wallClock } from '../../base/clock.js';
import type { Aging } from '../stories/history.js';

export interface FoundKey {
  readonly name: string;
  /** The monotonic time in ms at which the key expires. Infinity if it never does. */
  readonly endMs: number;
}

export interface StoredLocks {
  /** Returns the keys whose names contain `text`, for each server. Missing if the servers have no keys. */
  find?(text: string): Promise<readonly (readonly FoundKey[])[]>;
  /** Returns the value of a key on each server, and the time in ms until it expires. Empty if a server does not say it. */
  contentsOf?(key: string): Promise<readonly { readonly value: string | null; readonly leftMs: number }[]>;
  /**
   * Moves the times in the data of one lock back by years, so that a story need not wait for the end of a long lease.
   * `commands`: the text of what the lock has sent.
   */
  age?(name: string, commands: string): Promise<Aging['row']>;
  close?(): Promise<void>;
}

/** A multiple of four, so that 29 February stays a valid date. */
const years = 4;
const daySeconds = 86_400;
/** A date with a time, or the seconds since 1970, perhaps followed by their fraction. */
const timePattern =
  /(?<!\d)(?:(\d{4})(-\d\d-\d\d[T ]\d\d:[\d:.]+(?:Z|[+-]\d\d(?::\d\d)?)?)|(\d{10})((?:\d{3}){0,3})(?!\d))/g;

/** Moves the current times in a text back by years. `latestMs`: the latest one, on the monotonic clock, or -Infinity. */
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
