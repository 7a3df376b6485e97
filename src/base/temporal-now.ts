/** Builds replacements for the functions of `Temporal.Now`, which read the system clock without calling `Date.now`. */

/** Returns the time of a simulated clock for a time of the system clock. Both are in ms since 1970, with fractions. */
export type WallClock = (systemMs: number) => number;

/** Undefined in builds of Node that lack Temporal. */
const systemInstant = typeof Temporal === 'undefined' ? undefined : Temporal.Now.instant;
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
  if (systemInstant === undefined || !isNative) return;
  // Keeps the microseconds, because a lock may use an instant as a unique token.
  const instant = (): Temporal.Instant => {
    const ms = clock(Number(systemInstant().epochNanoseconds / 1000n) / 1000);
    const wholeMs = Math.floor(ms);
    const us = Math.min(999, Math.round(1000 * (ms - wholeMs)));
    return new Temporal.Instant(BigInt(wholeMs) * 1_000_000n + BigInt(us) * 1000n);
  };
  const zoned = (zone: Temporal.TimeZoneLike = Temporal.Now.timeZoneId()): Temporal.ZonedDateTime =>
    instant().toZonedDateTimeISO(zone);
  replace(Temporal.Now, {
    instant,
    zonedDateTimeISO: zoned,
    plainDateTimeISO: (zone?: Temporal.TimeZoneLike) => zoned(zone).toPlainDateTime(),
    plainDateISO: (zone?: Temporal.TimeZoneLike) => zoned(zone).toPlainDate(),
    plainTimeISO: (zone?: Temporal.TimeZoneLike) => zoned(zone).toPlainTime(),
  });
}
