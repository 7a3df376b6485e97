/** Reads the limits that a user sets, as in `--threshold 'wait.p99<5ms'` and `--accept cost.roundTrips=2`. */
import type { CostKind, MetricUnit } from '../contract/index.js';
import { parseDurationMs } from '../base/units.js';

type Limit = { readonly value: number } | { readonly expected: string };

export function parseLimit(text: string, unit: MetricUnit): Limit {
  switch (unit) {
    case 'us': {
      const ms = parseDurationMs(text);
      // Round to whole nanoseconds, because 1.001 * 1000 is 1000.9999999999999 in JavaScript.
      return ms === null ? { expected: 'a time such as 250us or 5ms' } : { value: Math.round(ms * 1e6) / 1e3 };
    }
    case 'count':
      return /^\d{1,15}$/.test(text) ? { value: Number(text) } : { expected: 'a whole number' };
    case 'hz':
      return plain(text.replace(/ ?\/s$/, '')) ?? { expected: 'a number per second such as 1000 or 1000/s' };
    case 'number':
      return plain(text) ?? { expected: 'a number such as 10 or 2.5' };
    case 'bytes':
      return bytes(text) ?? { expected: 'a size such as 50MB' };
    case 'ratio':
      return ratio(text) ?? { expected: 'a value from 0 to 1, such as 0.9 or 90%,' };
  }
}

function plain(text: string): Limit | null {
  return /^\d+(\.\d+)?$/.test(text) ? { value: Number(text) } : null;
}

function bytes(text: string): Limit | null {
  const [, digits, prefix] = /^(\d+(?:\.\d+)?) ?([kmg])b$/.exec(text.toLowerCase()) ?? [];
  return digits === undefined ? null : { value: Number(digits) * 1000 ** (1 + 'kmg'.indexOf(prefix)) };
}

function ratio(text: string): Limit | null {
  const percent = plain(text.replace(/ ?%$/, ''));
  if (percent === null || !('value' in percent)) return null;
  const value = text.endsWith('%') ? percent.value / 100 : percent.value;
  return value <= 1 ? { value } : null;
}

/** Splits a value of `--accept`, such as `cost.roundTrips=2`. Only costs and growths have a size. */
export function splitSize(text: string): { readonly name: string; readonly size: string | null } {
  const match = /^((?:cost|growth|replay)\..*)=(.*?)\.?$/.exec(text);
  return match === null ? { name: text, size: null } : { name: match[1], size: match[2] };
}

/**
 * Returns whether `--accept` allows this figure of a cost. A name without a size allows any figure.
 * @param figure Null if it is not known. No size allows that
 */
export function accepts(accepted: readonly string[], name: string, kind: CostKind, figure: number | null): boolean {
  return accepted.map(splitSize).some((one) => {
    if (one.name !== name) return false;
    if (one.size === null) return true;
    const limit = parseLimit(one.size, kind.unit);
    return figure !== null && 'value' in limit && figure - limit.value < kind.by;
  });
}

/** Returns the lowest value that the sizes in `--accept` do not allow for a cost. 0 if it has no size. */
export function acceptedLimit(accepted: readonly string[], name: string, kind: CostKind): number {
  const limits = accepted.map(splitSize).flatMap((one) => {
    const limit = one.name === name && one.size !== null ? parseLimit(one.size, kind.unit) : null;
    return limit !== null && 'value' in limit ? limit.value + kind.by : [];
  });
  return Math.max(0, ...limits);
}

/** Returns the value for `--accept` that allows this figure, rounded to two digits. */
export function acceptValue(name: string, { unit, by }: CostKind, figure: number | null): string {
  if (figure === null) return name;
  let size = Number(figure.toPrecision(2));
  if (figure - size > by / 2) size += 10 ** (Math.floor(Math.log10(figure)) - 1);
  return unit === 'us' ? `${name}=${size / 1000}ms` : `${name}=${Number(size.toPrecision(2))}`;
}

/** A phase is lengthened for its thresholds up to this time in ms. `--duration` can exceed it. */
export const longestSamplingMs = 300_000;
