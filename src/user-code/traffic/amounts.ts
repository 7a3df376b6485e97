/** Reads a column of numbers that stand for times, such as `20`, `1,5 s` or `1799138980123`. */
import { BadCell, MissingUnit } from './bad-cell.js';

const units: readonly (readonly [pattern: RegExp, ms: number])[] = [
  [/^(ns|nanos|nanoseconds?)$/, 1e-6],
  [/^([uµμ]s|usecs?|micros|microseconds?)$/, 1e-3],
  [/^(ms|msecs?|millis|milliseconds?)$/, 1],
  [/^(s|secs?|seconds?)$/, 1000],
  [/^(min|minutes?)$/, 60_000],
  [/^days$/, 86_400_000],
];

/** Returns the length in ms of a unit such as `ms` or `seconds`. Undefined for any other word. */
export const unitMsOf = (word: string): number | undefined => units.find(([pattern]) => pattern.test(word))?.[1];

/** Java writes a duration as `PT0.5S`. */
const amountPattern = /^(?:\+|PT)?([.,]?\d(?:[\d.,'’\s]*\d)?)(e[+-]?\d+)?\s*([a-zµμ]*)$/i;
/** Most cells are this simple, and are read several times faster without the other patterns. */
const wholeNumber = /^\d{1,19}$/;
export const isAmount = (text: string): boolean => amountPattern.test(text);
/** Hours, minutes and seconds, as PostgreSQL, pandas and Go write a duration. */
const intervalPattern = /^(?:0 days )?(\d+(?=[:h])|(?=\d+m))[:h]?([0-5]?\d)[:m]([0-5]?\d(?:\.\d+)?)s?$/;

/** Returns whether a cell has no value, in one of the ways that exports say so. */
export const isEmpty = (text: string): boolean => /^(|-|null|\\N|n\/?a|nan|none)$/i.test(text);

type Mark = '.' | ',';
const numberPatterns = {
  '.': /^(?:\d*|[1-9]\d{0,2}(?:[,'’\s]\d{3})+)(?:\.\d+)?$/,
  ',': /^(?:\d*|[1-9]\d{0,2}(?:[.'’\s]\d{3})+)(?:,\d+)?$/,
};
const groupMarks = { '.': /[,'’\s]/g, ',': /[.'’\s]/g };

export interface AmountColumn {
  readonly texts: readonly string[];
  /** The unit in ms of the values without one of their own. Undefined if the header names none. */
  readonly unitMs: number | undefined;
  /** What the values are, such as "duration". */
  readonly role: string;
  /** True in a file with semicolons or decimal commas, where `1.234` may mean 1234. */
  readonly mayGroupByPoint: boolean;
}

/** Returns whether a time or a number can be read only with a decimal comma. */
export function hasDecimalComma(text: string): boolean {
  if (!text.includes(',')) return false;
  return /:\d\d,\d/.test(text) || !numberPatterns['.'].test(amountPattern.exec(text)?.[1] ?? '');
}

/** Takes the decimal mark from the first value that has only one reading. */
function decimalMarkOf({ texts, mayGroupByPoint }: AmountColumn): Mark {
  let unclear = -1;
  for (const [row, text] of texts.entries()) {
    if (!/[.,]/.test(text)) continue;
    const digits = amountPattern.exec(text)?.[1] ?? '';
    const [byPoint, byComma] = [numberPatterns['.'].test(digits), numberPatterns[','].test(digits)];
    if (byPoint !== byComma) return byPoint ? '.' : ',';
    const isUnclear = digits.includes(',') || (mayGroupByPoint && digits.includes('.'));
    if (byPoint && isUnclear && unclear < 0) unclear = row;
  }
  if (unclear < 0) return '.';
  throw new BadCell(
    unclear,
    texts[unclear],
    'is ambiguous: it has either three decimals or a thousands separator. Export the column without separators, or with another number of decimals',
  );
}

/** Returns each value in ms. */
export function amountsMs(column: AmountColumn): Float64Array {
  const { texts, role } = column;
  const mark = decimalMarkOf(column);
  return new Float64Array(texts.length).map((_, row) => {
    const text = texts[row];
    if (column.unitMs !== undefined && wholeNumber.test(text)) return Number(text) * column.unitMs;
    const [, digits, exponent = '', unit] = amountPattern.exec(text) ?? [];
    const interval = digits === undefined ? intervalPattern.exec(text) : null;
    if (interval !== null) return interval.slice(1).reduce((ms, part) => 60 * ms + 1000 * Number(part), 0);
    if (digits === undefined || !numberPatterns[mark].test(digits))
      throw new BadCell(row, text, `is not a ${role}. Expected a number such as 20 or 0${mark}5`);
    const unitMs = unit === '' ? column.unitMs : unitMsOf(unit.toLowerCase());
    if (unitMs === undefined && unit !== '') throw new BadCell(row, text, 'has an unknown unit. Use s, ms, us or ns');
    if (unitMs === undefined) {
      const units = role === 'time' ? 's, ms or, as a spreadsheet counts, days' : 's, ms, us or ns';
      throw new MissingUnit(row, text, `has no unit, so the ${role} could be in ${units}`);
    }
    const ms = Number(digits.replace(groupMarks[mark], '').replace(',', '.') + exponent) * unitMs;
    if (!Number.isFinite(ms)) throw new BadCell(row, text, 'is too large');
    return ms;
  });
}

/** The unit in ms of a Unix time from 2001 to 2286, by its number of digits. */
const unixUnitsMs = new Map([
  [10, 1000],
  [13, 1],
  [16, 1e-3],
  [19, 1e-6],
]);

/** Returns the unit in ms that a number has if it is a Unix time. */
export const unixUnitMsOf = (value: number): number | undefined => unixUnitsMs.get(Math.floor(Math.log10(value)) + 1);

/** Throws if a spreadsheet has turned long numbers into a form such as 1.23457E+17. */
export function refuseRounded(texts: readonly string[]): void {
  const rounded = texts.findIndex((text) => /^\d([.,]\d{1,8})?E\+(09|[1-9]\d)$/.test(text));
  if (rounded >= 0)
    throw new BadCell(rounded, texts[rounded], 'was rounded by a spreadsheet. Export the column with all its digits');
}

/** Reads a column of times. Only Unix times need no unit, because their size shows it. */
export function numericTimesMs(column: AmountColumn): Float64Array {
  const { texts, unitMs } = column;
  refuseRounded(texts);
  if (/^20\d\d[01]\d[0-3]\d[0-2]\d[0-5]\d[0-5]\d(\d{3})?$/.test(texts[0]))
    throw new BadCell(0, texts[0], 'looks like a date without separators. Put a T before its hours');
  if (unitMs !== undefined || !/\d$/.test(texts[0])) return amountsMs(column);
  const values = amountsMs({ ...column, unitMs: 1 });
  const unixMs = values.every((value) => unixUnitMsOf(value) === unixUnitMsOf(values[0]))
    ? unixUnitMsOf(values[0])
    : undefined;
  return unixMs === undefined ? amountsMs(column) : values.map((value) => value * unixMs);
}
