/** Builds replacements for the functions of `Temporal.Now`, which read the system clock without calling `Date.now`. */

interface ZonedDateTime {
  withCalendar(calendar: unknown): ZonedDateTime;
  toPlainDateTime(): unknown;
  toPlainDate(): unknown;
  toPlainTime(): unknown;
}

interface Instant {
  readonly epochNanoseconds: bigint;
  toZonedDateTimeISO(zone: unknown): ZonedDateTime;
}

/** Node.js 26 has `timeZoneId`. Earlier versions have a draft behind `--harmony-temporal`, with `timeZone`. */
interface Temporal {
  readonly Instant: new (epochNanoseconds: bigint) => Instant;
  readonly Now: { instant(): Instant; timeZoneId?(): string; timeZone?(): unknown };
}

/** Returns the time of a simulated clock for a time of the system clock. Both are in ms since 1970, with fractions. */
export type WallClock = (systemMs: number) => number;

const temporal = Reflect.get(globalThis, 'Temporal') as Temporal | undefined;
const systemInstant = temporal?.Now.instant;
/** A polyfill needs no replacements, because it calls `Date.now`. It would get each offset twice. */
const isNative = /^function instant\(\) \{\s*\[native code\]/.test(String(systemInstant));

/**
 * Makes all functions of `Temporal.Now` read `clock`. Does nothing if this Node.js has no Temporal.
 * @param replace Puts the functions into `Temporal.Now`.
 */
export function replaceTemporalNow(
  clock: WallClock,
  replace: (target: object, functions: Record<string, unknown>) => unknown,
): void {
  if (temporal === undefined || systemInstant === undefined || !isNative) return;
  const { Instant, Now } = temporal;
  // Keeps the microseconds, because a lock may use an instant as a unique token.
  const instant = (): Instant => {
    const ms = clock(Number(systemInstant().epochNanoseconds / 1000n) / 1000);
    const wholeMs = Math.floor(ms);
    const us = Math.min(999, Math.round(1000 * (ms - wholeMs)));
    return new Instant(BigInt(wholeMs) * 1_000_000n + BigInt(us) * 1000n);
  };
  const zoned = (zone: unknown = Now.timeZoneId?.() ?? Now.timeZone?.()): ZonedDateTime =>
    instant().toZonedDateTimeISO(zone);
  const functions = {
    instant,
    zonedDateTimeISO: zoned,
    plainDateTimeISO: (zone?: unknown) => zoned(zone).toPlainDateTime(),
    plainDateISO: (zone?: unknown) => zoned(zone).toPlainDate(),
    plainTimeISO: (zone?: unknown) => zoned(zone).toPlainTime(),
    // Only the draft has these three.
    zonedDateTime: (calendar: unknown, zone?: unknown) => zoned(zone).withCalendar(calendar),
    plainDateTime: (calendar: unknown, zone?: unknown) => zoned(zone).withCalendar(calendar).toPlainDateTime(),
    plainDate: (calendar: unknown, zone?: unknown) => zoned(zone).withCalendar(calendar).toPlainDate(),
  };
  replace(Now, Object.fromEntries(Object.entries(functions).filter(([name]) => name in Now)));
}
