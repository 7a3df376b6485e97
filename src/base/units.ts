/**
 * Formats and parses numbers with units. Measured values get three significant digits, because a benchmark is not more
 * precise. Counts and settings are exact.
 */
import type { MetricUnit } from '../contract/index.js';

/** Printed instead of a value that was not measured, or that has too few samples. */
export const noFigure = '-';

type Figure = number | null;

const timeUnits = [
  { unit: 'ns', us: 1e-3 },
  { unit: 'us', us: 1 },
  { unit: 'ms', us: 1e3 },
  { unit: 's', us: 1e6 },
] as const;

/** Formats a time in us as text, such as `412ns`, `640us`, `1.23ms`, `2.30s` or `21.0m`. */
export function formatUs(us: Figure): string {
  if (us === null || !Number.isFinite(us)) return noFigure;
  if (us === 0) return '0us';
  for (const { unit, us: size } of timeUnits) {
    const rounded = toDigits(us / size, 3);
    if (Math.abs(rounded) < 1000) return significant(rounded, 3) + unit;
  }
  const minutes = us / 60e6;
  return Math.abs(minutes) < 120 ? `${significant(minutes, 3)}m` : `${formatNumber(minutes / 60)}h`;
}

export function formatMs(ms: Figure): string {
  return formatUs(ms === null ? null : ms * 1e3);
}

/** Like `formatMs`, but in days or years if the time is very long. */
export function formatLease(ms: number): string {
  const days = ms / 86_400_000;
  if (days < 3 || days === Infinity) return formatMs(ms);
  return days < 730 ? `${Math.round(days)} days` : `${formatCount(days / 365.25)} years`;
}

/** Formats a duration without rounding, as a user would type it: `10s`, `1.5s`, `200ms`. */
export function formatSettingMs(ms: number): string {
  if (!Number.isFinite(ms)) return noFigure;
  if (ms >= 3_600_000 && ms % 3_600_000 === 0) return `${ms / 3_600_000}h`;
  if (ms >= 120_000 && ms % 60_000 === 0) return `${ms / 60_000}m`;
  if (ms >= 1000) return `${shortest(ms / 1e3)}s`;
  return ms >= 1 || ms === 0 ? `${shortest(ms)}ms` : `${shortest(ms * 1e3)}us`;
}

/** Formats a number without a unit, such as `12,300`, `312`, `4.21` or `0.0123`. */
export function formatNumber(value: Figure, digits = 3): string {
  if (value === null || !Number.isFinite(value)) return noFigure;
  return value === 0 ? '0' : significant(value, digits);
}

export function formatRate(hz: Figure): string {
  return withUnit(formatNumber(hz), '/s');
}

/** Formats a ratio as a percentage: 0.0123 becomes `1.23 %`. */
export function formatPercent(ratio: Figure, digits = 3): string {
  return withUnit(formatNumber(ratio === null ? null : ratio * 100, digits), ' %');
}

let grouping: Intl.NumberFormat | undefined;

/** Adds thousands separators. Keeps its formatter, because `toLocaleString` creates a new one for each call. */
function grouped(value: number): string {
  return (grouping ??= new Intl.NumberFormat('en-US')).format(value);
}

export function formatCount(count: Figure): string {
  return count === null || !Number.isFinite(count) ? noFigure : grouped(Math.round(count));
}

export function formatBytes(bytes: Figure): string {
  const megabytes = formatNumber(bytes === null ? null : bytes / 1e6);
  return withUnit(megabytes.replace(/\.0+$/, ''), ' MB');
}

export function formatFigure(value: Figure, unit: MetricUnit): string {
  switch (unit) {
    case 'us':
      return formatUs(value);
    case 'hz':
      return formatRate(value);
    case 'count':
      return formatCount(value);
    case 'ratio':
      return formatPercent(value);
    case 'bytes':
      return formatBytes(value);
    case 'number':
      return formatNumber(value);
  }
}

const durationPattern = /^(\d+(?:\.\d+)?|\.\d+) ?(us|µs|μs|ms|s|m|min|h)?$/;
const unitsMs: Readonly<Record<string, readonly [exponent: number, factor: number]>> = {
  us: [-3, 1],
  µs: [-3, 1],
  μs: [-3, 1],
  ms: [0, 1],
  s: [3, 1],
  m: [3, 60],
  min: [3, 60],
  h: [3, 3600],
};

/**
 * Parses a duration such as `500us`, `20ms`, `10s`, `2m` or `1h`. A number without a unit is in ms. Returns null for
 * any other text.
 */
export function parseDurationMs(text: string): number | null {
  const match = durationPattern.exec(text.trim());
  if (match === null) return null;
  const [exponent, factor] = unitsMs[match[2] ?? 'ms'];
  // Adds an exponent to the text instead of multiplying, because 1.001 * 1000 is not exactly 1001.
  const ms = Number(`${match[1]}e${exponent}`) * factor;
  return Number.isFinite(ms) ? ms : null;
}

function toDigits(value: number, digits: number): number {
  return Number(value.toPrecision(digits));
}

function significant(value: number, digits: number): string {
  const rounded = toDigits(value, digits);
  if (Math.abs(rounded) >= 10 ** digits || Math.abs(rounded) >= 1000) return grouped(rounded);
  return rounded.toPrecision(digits);
}

function shortest(value: number): string {
  return String(Number(value.toFixed(6)));
}

function withUnit(figure: string, unit: string): string {
  return figure === noFigure ? figure : figure + unit;
}
