/** Reads a column of dates with a time of day. `Date.parse` would guess the order of day and month, and the time zone. */
import { BadCell, quoted } from './bad-cell.js';

const hourMs = 3_600_000;
/** Splits a value into the date, hours, minutes, seconds, their fraction, AM or PM, and the time zone. */
const momentPattern =
  /^\[?(.{0,40}?)(?<!\d)(\d{1,2}):([0-5]\d):([0-5]\d|60)(?:[.,:](\d+))?\s*(?:([ap])\.?m\b\.?)?\s*([^\]:]{0,12}(?::\d\d)?)\]?$/i;
const months = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec'];
const example = 'such as 2027-01-05 08:49:40.123';

export const isMoment = (text: string): boolean => /\d:\d\d/.test(text);

function dayMs(year: string, month: number, day: string): number {
  const fullYear = Number(year) + (year.length === 2 ? 2000 : 0);
  const ms = Date.UTC(fullYear, month - 1, Number(day));
  const exists = month >= 1 && month <= 12 && Number(day) >= 1 && ms < Date.UTC(fullYear, month, 1);
  return exists ? ms : NaN;
}

/** Returns the start of a day in ms, read with the day first and with the month first. NaN for an impossible reading. */
function readingsOf(date: string): readonly [dayFirst: number, monthFirst: number] {
  const numbers = date.match(/\d+/g) ?? [];
  const [first = '', second = '', third = ''] = numbers;
  const words = date.toLowerCase().match(/[a-z]{3,}/g) ?? [];
  const month = Math.max(...words.map((word) => months.indexOf(word.slice(0, 3)))) + 1;
  const only = (ms: number) => [ms, ms] as const;
  if (date === '') return only(0);
  if (month > 0 && numbers.length <= 2) {
    // Syslog has no year. A leap year allows every day.
    if (numbers.length === 1) return only(dayMs('2000', month, first));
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

  add(text: string): void {
    const number = this.#numbers.get(text) ?? this.texts.length;
    if (number === this.texts.length) {
      this.#numbers.set(text, number);
      this.texts.push(text);
      this.firstRows.push(this.ofRows.length);
    }
    this.ofRows.push(number);
  }
}

function daysMsOf({ texts: dates, firstRows }: Distinct, texts: readonly string[]): readonly number[] {
  const fail = (at: number, problem: string) => new BadCell(firstRows[at], texts[firstRows[at]], problem);
  const readings = dates.map(readingsOf);
  const wrong = readings.findIndex((both) => both.every(Number.isNaN));
  if (wrong >= 0) throw fail(wrong, `has no valid date. Expected a time ${example}`);
  if (dates.length > 1 && dates.includes('')) throw fail(dates.indexOf(''), 'has no date, but other rows have one');
  const [dayFirst, monthFirst] = [0, 1].map((order) => readings.map((both) => both[order]));
  const possible = [dayFirst, monthFirst].filter((days) => !days.some(Number.isNaN));
  if (possible.length === 0)
    throw fail(dayFirst.findIndex(Number.isNaN), 'has the month first, but other rows have the day first');
  // Only the distances between the days matter.
  const unclear = dayFirst.findIndex((ms, at) => ms - dayFirst[0] !== monthFirst[at] - monthFirst[0]);
  if (possible.length === 2 && unclear >= 0)
    throw fail(unclear, `is ambiguous: either the day or the month comes first. Export the times in a form ${example}`);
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
  const sorted = timesMs.toSorted();
  const gap = sorted.findIndex((ms, at) => at > 0 && ms - sorted[at - 1] > 12 * hourMs);
  if (gap < 0) return;
  const row = timesMs.indexOf(sorted[gap]);
  throw new BadCell(row, texts[row], 'is ambiguous: it may be on the day before the other rows. Add the dates');
}

/** Returns each value in ms since the start of the first row's day. */
export function momentsMs(texts: readonly string[]): Float64Array {
  const [dates, zones] = [new Distinct(), new Distinct()];
  const ofDayMs = Float64Array.from(texts, (text, row) => {
    const [, date, hours, minutes, seconds, fraction = '0', half, zone] = momentPattern.exec(text) ?? [];
    if (date === undefined || Number(hours) > (half === undefined ? 23 : 12))
      throw new BadCell(row, text, `is not a time with hours, minutes and seconds. Expected one ${example}`);
    dates.add(date);
    zones.add(zone);
    const hour = half === undefined ? Number(hours) : (Number(hours) % 12) + (/p/i.test(half) ? 12 : 0);
    return hour * hourMs + Number(minutes) * 60_000 + Number(`${seconds}.${fraction}e3`);
  });
  const [daysMs, offsetsMs] = [daysMsOf(dates, texts), offsetsMsOf(zones, texts)];
  const timesMs = ofDayMs.map((ms, row) => ms + (daysMs[dates.ofRows[row]] - daysMs[0]) - offsetsMs[zones.ofRows[row]]);
  if (dates.texts[0] === '') checkSameDay(timesMs, texts);
  return timesMs;
}
