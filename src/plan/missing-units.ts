/** Finds durations without a unit. They are in milliseconds, but the user may have meant seconds. */
import { parseDurationMs } from '../base/units.js';
import { runOptions, type RawOptions } from './options.js';

/**
 * A duration without a unit is suspicious below this value. `--ttl 10` means 10 ms, but the user probably wants 10 s.
 */
export const minMsWithoutUnit = 100;

const numberPattern = /^(\d+(\.\d+)?|\.\d+)$/;

/** Part of the error message for a list of durations in which some units are missing. */
export const mixedUnits = 'a unit after each value, because a comma separates several values';

/** Returns whether only some durations in a list have a unit. This is often a typo, such as `1,5s` for `1.5s`. */
export function hasMixedUnits(texts: readonly string[]): boolean {
  // A 0 needs no unit, except in `0,5s`, which probably means 0.5 s.
  const isDecimal =
    texts.length === 2 && /^0$/.test(texts[0]!.trim()) && /^\d([a-z]+)$|^\d+(s|m|h)$/.test(texts[1]!.trim());
  const numbers = texts.filter((text) => numberPattern.test(text.trim()) && (isDecimal || Number(text) !== 0));
  return numbers.length > 0 && texts.some((text) => !numbers.includes(text) && parseDurationMs(text) !== null);
}

/** Returns a hint for each duration that probably lacks its unit, such as `--ttl 2`. */
export function missingUnits(raw: RawOptions): string[] {
  return Object.entries(raw).flatMap(([name, value]) => {
    const text = String(value).trim();
    const isSuspicious = usuallyLong(name) && numberPattern.test(text) && Number(text) > 0;
    if (!isSuspicious || Number(text) >= minMsWithoutUnit) return [];
    return `--${name} ${text} means ${text} ms, because a number without a unit is in milliseconds. For seconds, write --${name} ${text}s`;
  });
}

/** Returns whether an option usually has a long duration, like `--ttl`. False for `--hold` and `--think`. */
function usuallyLong(name: string): boolean {
  const field = runOptions[name];
  return field?.kind === 'duration' && (field.default === 0 || field.default >= minMsWithoutUnit);
}
