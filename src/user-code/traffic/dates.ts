/** Reads a column of dates with a time of day. `Date.parse` would guess the order of day and month, and the time zone. */
import { BadCell, quoted } from './bad-cell.js';

const hourMs = 3_600_000;
const dayLengthMs = 24 * hourMs;
/** Splits a value into the date, hours, minutes, seconds, their fraction, AM or PM, and the time zone without its long name. */
const momentPattern =
  /^\[?(.{0,40}?)(?<!\d)(\d{1,2}):([0-5]\d):([0-5]\d|60)(?:[.,:](\d+))?\s*(?:([ap])\.?m\b\.?)?\s*([^\]:]{0,12}?(?::\d\d)?)(?:\]| ?[[(][^[(]+)?$/i;
/** The basic format of ISO 8601, such as 20270105T084940Z. */
const compactPattern = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)/;
/** Some languages put AM or PM before the time. */
const halves = { a: /(\bam|上午|午前|오전)\s*$/i, p: /(\bpm|下午|午後|오후)\s*$/i };
const months = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec'];
const example = 'such as 2027-01-05 08:49:40.123';

export const isMoment = (text: string): boolean => /\d:\d\d/.test(text) || compactPattern.test(text);
export const isTime = (text: string): boolean => partsOf(text).length > 0;
export const isTimeOfDay = (text: string): boolean => /^\d\d?:\d\d/.test(text);
export const isDate = (text: string): boolean =>
  /^(\d{4}([-/.]\d\d?){2}|(\d\d?[-/.]){2}\d{4}|(\d\d[-/.]){2}\d\d|(\d\d?\/){2}\d\d)$/.test(text) ||
  (/^(\d\d?[- ][a-z]+[- ]\d{2,4}|[a-z]+ \d\d?,? \d{4}|20\d{6})$/i.test(text) && !readingsOf(text).every(Number.isNaN));
export const isZone = (text: string): boolean =>
  /^(Z|UTC|[A-Z]{2,4}T|[A-Z][a-z]+\/[\w/]+|(UTC|GMT)?[+-]\d\d?(:?\d\d)?)$/.test(text);
/** Returns whether a time says by itself how far it is from UTC. */
export const hasOffset = (text: string): boolean => offsetMsOf(partsOf(text)[7] ?? '') !== null;

function partsOf(text: string): readonly (string | undefined)[] {
  return momentPattern.exec(text) ?? momentPattern.exec(text.replace(compactPattern, '$1-$2-$3T$4:$5:$6')) ?? [];
}

function dayMs(year: string, month: number, day: string): number {
  const fullYear = Number(year) + (year.length === 2 ? 2000 : 0);
  const ms = Date.UTC(fullYear, month - 1, Number(day));
  const exists = month >= 1 && month <= 12 && Number(day) >= 1 && ms < Date.UTC(fullYear, month, 1);
  return exists ? ms : NaN;
}

/**
 * Returns two readings of the start of a day in ms: with the day first and with the month first, or without a year, in
 * a leap year and in another. NaN for an impossible reading.
 */
function readingsOf(date: string): readonly [number, number] {
  const numbers = /^(\d{4})(\d\d)(\d\d)\s*$/.exec(date)?.slice(1) ?? date.match(/\d+/g) ?? [];
  const [first = '', second = '', third = ''] = numbers;
  const words = date.toLowerCase().match(/[a-z]{3,}/g) ?? [];
  const month = Math.max(...words.map((word) => months.indexOf(word.slice(0, 3)))) + 1;
  const only = (ms: number) => [ms, ms] as const;
  if (!/\d/.test(date)) return only(date === '' || halfOf(date) ? 0 : NaN);
  if (month > 0 && numbers.length <= 2) {
    if (numbers.length === 1) return [dayMs('2000', month, first), dayMs('2001', month, first)];
    return only(first.length === 4 ? dayMs(first, month, second) : dayMs(second, month, first));
  }
  if (numbers.length !== 3) return only(NaN);
  if (first.length === 4) return only(dayMs(first, Number(second), third));
  const dayFirst = dayMs(third, Number(second), first);
  return date.includes('.') ? only(dayFirst) : [dayFirst, dayMs(third, Number(first), second)];
}

/** Returns the distance in ms of a time zone from UTC. Null if the text does not give it, as with `CET`. */
function offsetMsOf(zone: string): number | null {
  if (/^(z|utc|gmt)$/i.test(zone)) return 0;
  const [, sign, hours, minutes = '0'] = /^(?:utc|gmt)?([+-])(\d\d?):?(\d\d)?(?: [a-z]+)?$/i.exec(zone) ?? [];
  return sign === undefined ? null : Number(`${sign}1`) * (Number(hours) * hourMs + Number(minutes) * 60_000);
}

/** Numbers the different texts of a column, so that each is interpreted once. */
class Distinct {
  readonly texts: string[] = [];
  readonly firstRows: number[] = [];
  readonly ofRows: number[] = [];
  readonly #numbers = new Map<string, number>();

  /** Returns the number of the text. */
  add(text: string): number {
    const number = this.#numbers.get(text) ?? this.texts.length;
    if (number === this.texts.length) {
      this.#numbers.set(text, number);
      this.texts.push(text);
      this.firstRows.push(this.ofRows.length);
    }
    this.ofRows.push(number);
    return number;
  }
}

/** Returns the index of the earliest value that follows a gap of more than `gapMs`. -1 if there is none. */
function afterGap(valuesMs: ArrayLike<number>, gapMs: number): number {
  const all = Float64Array.from(valuesMs);
  const sorted = all.toSorted();
  return all.indexOf(sorted.find((ms, at) => at > 0 && ms - sorted[at - 1] > gapMs) ?? NaN);
}

const halfOf = (date: string) => (['a', 'p'] as const).find((half) => halves[half].test(date));

/** Returns whether a date ends in a word that is not its month, and does not merely lead to the time. */
function endsInUnknownWord(date: string): boolean {
  const word = /(\p{L}+)[\s,.]*$/u.exec(date)?.[1].toLowerCase() ?? 't';
  return !/^(t|at|um|à|日|일)$/.test(word) && !months.includes(word.slice(0, 3)) && halfOf(date) === undefined;
}

function daysMsOf({ texts: dates, firstRows }: Distinct, texts: readonly string[]): readonly number[] {
  const fail = (at: number, problem: string) => new BadCell(firstRows[at], texts[firstRows[at]], problem);
  const readings = dates.map(readingsOf);
  const wrong = readings.findIndex((both) => both.every(Number.isNaN));
  if (wrong >= 0) throw fail(wrong, `has no valid date. Expected a time ${example}`);
  if (dates.length > 1 && dates.includes('')) throw fail(dates.indexOf(''), 'has no date, but other rows have one');
  const worded = dates.findIndex(endsInUnknownWord);
  if (worded >= 0) throw fail(worded, `has a word before the time that may mean AM or PM. Expected a time ${example}`);
  const [one, other] = [0, 1].map((reading) => readings.map((both) => both[reading]));
  const possible = [one, other].filter((days) => !days.some(Number.isNaN));
  if (possible.length === 0)
    throw fail(one.findIndex(Number.isNaN), 'has the month first, but other rows have the day first');
  const ambiguous = (at: number, why: string) =>
    fail(at, `is ambiguous: ${why}. Export the times in a form ${example}`);
  const noYear = 'it has no year with four digits, which decides its distance to the other rows';
  // Such a gap shows a new year, or a short year that was taken for the day.
  const far = afterGap(possible[0], 180 * dayLengthMs);
  if (far >= 0 && !dates.some((date) => /\d{4}/.test(date))) throw ambiguous(far, noYear);
  // Only the distances between the days matter.
  const unclear = one.findIndex((ms, at) => ms - one[0] !== other[at] - other[0]);
  if (possible.length === 2 && unclear >= 0)
    throw ambiguous(unclear, /\d\D+\d/.test(dates[unclear]) ? 'either the day or the month comes first' : noYear);
  return possible[0];
}

function offsetsMsOf({ texts: zones, firstRows }: Distinct, texts: readonly string[]): readonly number[] {
  return zones.map((zone, at) => {
    const offsetMs = offsetMsOf(zone);
    if (offsetMs !== null) return offsetMs;
    const row = firstRows[at];
    if (!/^[a-z]*$/i.test(zone)) throw new BadCell(row, texts[row], `is not a time. Expected one ${example}`);
    if (zones.length === 1) return 0;
    const other = quoted(texts[firstRows[at === 0 ? 1 : 0]]);
    throw new BadCell(
      row,
      texts[row],
      `has no offset from UTC, so its distance to ${other} is ambiguous. Export all times in UTC`,
    );
  });
}

/** Refuses times without dates if they may have crossed midnight. */
function checkSameDay(timesMs: Float64Array, texts: readonly string[]): void {
  const row = afterGap(timesMs, 12 * hourMs);
  if (row >= 0)
    throw new BadCell(row, texts[row], 'is ambiguous: it may be on the day before the other rows. Add the dates');
}

/** Refuses local times that are sorted, except for one step back by an hour, at a time of night when clocks change. */
function checkNoRepeatedHour(timesMs: Float64Array, texts: readonly string[]): void {
  const stepsMs = timesMs.subarray(1).map((ms, at) => ms - timesMs[at]);
  const direction = Math.sign(stepsMs.reduce((total, ms) => total + Math.sign(ms), 0)) || 1;
  // The lines of a sorted log can still be some seconds out of order.
  const isBack = (ms: number): boolean => ms * direction < -60_000;
  const at = stepsMs.findIndex(isBack);
  if (at < 0 || at !== stepsMs.findLastIndex(isBack)) return;
  const hour = Math.floor(Math.min(timesMs[at], timesMs[at + 1]) / hourMs + 0.1) % 24;
  const minutes = Math.abs(stepsMs[at]) / 60_000;
  if (minutes < 30 || minutes > 61 || (hour > 4 && hour < 23)) return;
  throw new BadCell(
    at + 1,
    texts[at + 1],
    `follows ${quoted(texts[at])}, so the file repeats an hour, as when the clocks go back. Export the times in UTC or with their offset. If the file joins two logs, sort it`,
  );
}

/** In the format `HH:mm:ss:ms` of winston, `ms` stands for the minutes and the seconds. */
function checkTrueFraction(texts: readonly string[]): void {
  const repeats = (text: string): boolean => {
    const [minutes, seconds, fraction] = partsOf(text).slice(3);
    return fraction === `${Number(minutes)}${Number(seconds)}`;
  };
  if (texts.every(repeats) && texts.some((text) => Number(partsOf(text)[5]) > 0))
    throw new BadCell(
      0,
      texts[0],
      'has no milliseconds: its last part repeats the minutes and seconds. Log them with SSS',
    );
}

/** Returns each value in ms since the start of the earliest day. */
export function momentsMs(texts: readonly string[]): Float64Array {
  checkTrueFraction(texts);
  const [dates, zones] = [new Distinct(), new Distinct()];
  const halvesOfDates: (string | undefined)[] = [];
  const ofDayMs = new Float64Array(texts.length).map((_, row) => {
    const text = texts[row];
    const [, date, hours, minutes, seconds, fraction = '0', ownHalf, zone = ''] = partsOf(text);
    const number = dates.add(date ?? '');
    if (number === halvesOfDates.length) halvesOfDates.push(halfOf(date ?? ''));
    const half = ownHalf ?? halvesOfDates[number];
    if (date === undefined || Number(hours) > (half === undefined ? 23 : 12))
      throw new BadCell(row, text, `is not a time with hours, minutes and seconds. Expected one ${example}`);
    zones.add(zone);
    const hour = half === undefined ? Number(hours) : (Number(hours) % 12) + (/p/i.test(half) ? 12 : 0);
    return hour * hourMs + Number(minutes) * 60_000 + Number(`${seconds}.${fraction}e3`);
  });
  const [daysMs, offsetsMs] = [daysMsOf(dates, texts), offsetsMsOf(zones, texts)];
  const firstMs = daysMs.reduce((least, ms) => Math.min(least, ms));
  const timesMs = ofDayMs.map((ms, row) => ms + (daysMs[dates.ofRows[row]] - firstMs) - offsetsMs[zones.ofRows[row]]);
  if (!/\d/.test(dates.texts[0])) checkSameDay(timesMs, texts);
  if (offsetMsOf(zones.texts[0]) === null) checkNoRepeatedHour(timesMs, texts);
  return timesMs;
}
