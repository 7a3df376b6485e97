import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parseTraffic } from './parse-traffic.js';

const timesOf = (header: string, ...times: string[]): number[] => [
  ...parseTraffic([`${header}\tkey`, ...times.map((time) => `${time}\ta`)].join('\n')).atMs,
];
const jobsOf = (header: string, ...jobs: string[]): number[] => [
  ...parseTraffic([`time_ms;key;${header}`, ...jobs.map((job, at) => `${at};a;${job}`)].join('\n')).jobsMs!,
];
const dayMs = 86_400_000;

describe('times', () => {
  it.each([
    ['2027-01-05T23:59:59.900Z', '2027-01-06T00:00:00.15Z', 250],
    ['2027-01-05 08:49:40,5', '2027-01-05 08:50:41,25', 60_750],
    ['2027-01-05T09:00:00+01:00', '2027-01-05T03:30:01-04:30', 1000],
    ['2027-01-05 08:00:00 UTC', '2027-01-05 10:00:01 +0200 CEST', 1000],
    ['[31/Dec/2026:23:59:59 +0000]', '[01/Jan/2027:00:00:01 +0000]', 2000],
    ['Jan 5, 2027 @ 08:49:40.123', 'Jan 6, 2027 @ 08:49:40.124', dayMs + 1],
    ['2027 Jan 31 08:49:40', '2027 Feb 1 08:49:40', dayMs],
    ['Tue, 05 Jan 2027 08:49:40 CET', 'Tue, 05 Jan 2027 08:49:43 CET', 3000],
    ['Jan 31 08:49:40', 'Feb  1 08:49:40', dayMs],
    ['01.02.27 08:00:00', '02.02.2027 08:00:00', dayMs],
    ['12/01/2027 08:00:00', '13/01/2027 08:00:00', dayMs],
    ['1/12/2027 11:59:59 PM', '1/13/2027 12:00:01 AM', 2000],
    ['1/2/2027 11:59:59 a.m.', '1/2/2027 12:00:01 p.m.', 2000],
    ['8:49:40.1', '20:49:40.1', dayMs / 2],
    ['1799138980.5', '1799138981', 500],
    ['1799138980123', '1799138980125', 2],
    ['1799138980123000', '1799138980125500', 2.5],
    ['1799138980000000000', '1799138980500000000', 500],
    ['250ms', '1.5 s', 1250],
  ])('reads %s and %s', (first, second, ms) => expect(timesOf('time', first, second)).toEqual([0, ms]));

  it.each([
    ['time_s', 1000],
    ['offsetMs', 1],
    ['Time (µs)', 0.001],
    ['t [min]', 60_000],
  ])('takes the unit from the header %s', (header, ms) => expect(timesOf(header, '1', '2')).toEqual([0, ms]));

  it.each([
    ['01/02/2027 08:00:00', '02/02/2027 08:00:00', /line 3: "02\/02\/2027 08:00:00" is ambiguous: either the day/],
    ['13/01/2027 08:00:00', '01/14/2027 08:00:00', /line 3: .* has the month first/],
    ['2027-02-28 08:00:00', '2027-02-29 08:00:00', /line 3: .* has no valid date/],
    ['2027-02-00 08:00:00', '2027-02-01 08:00:00', /line 2: .* has no valid date/],
    ['2027-02-28 08:00:00', '08:00:00', /line 3: .* has no date/],
    ['2027-02-28 08:00', '2027-02-28 08:01', /line 2: .* not a time with hours, minutes and seconds/],
    ['08:00:00', '24:00:00', /line 3: .* is not a time/],
    ['08:00:00 PM', '13:00:00 PM', /line 3: .* is not a time/],
    ['08:00:00 ?', '08:00:01 ?', /line 2: .* is not a time/],
    ['02:59:59 CEST', '02:00:01 CET', /line 2: .* its distance to "02:00:01 CET" is ambiguous/],
    ['23:59:59', '00:00:01', /line 2: .* may be on the day before/],
    ['0', '250', /line 2: "0" has no unit.* time_s or time_ms/],
    ['1799138980', '1799138980123', /has no unit/],
    ['1.79914E+12', '1.79914E+12', /rounded by a spreadsheet/],
  ])('refuses %s and %s', (first, second, message) => expect(() => timesOf('time', first, second)).toThrow(message));

  it('spreads whole seconds over their second, in the order of the file', () => {
    const traffic = parseTraffic('time_s,key\n7,e\n5,a\n5,b\n7,f\n5,c\n5,d\n9,g');
    expect([...traffic.atMs]).toEqual([0, 250, 500, 750, 2000, 2500, 4000]);
    expect([traffic.keys.join(''), traffic.timeTexts[0], traffic.isSpread]).toEqual(['abcdefg', '5', true]);
  });

  it('keeps simultaneous requests if any time has a fraction', () => {
    const { atMs, isSpread } = parseTraffic('time_s,key\n5,a\n5,b\n5.5,c');
    expect([[...atMs], isSpread]).toEqual([[0, 0, 500], false]);
  });
});

describe('durations', () => {
  it.each([
    ['duration_s', ['0,020', '1,250'], [20, 1250]],
    ['duration_ms', ['1.250', '0,5', '1.000,5'], [1250, 0.5, 1000.5]],
    ['duration_ms', ['1,250', '0.5', '1 000'], [1250, 0.5, 1000]],
    ['duration', ['20ms', '2 S', '1e3us', '5000000ns'], [20, 2000, 1, 5]],
    ['ms', ['7'], [7]],
    ['job time (s)', ['2'], [2000]],
  ])('reads the column %s with %j', (header, jobs, ms) => expect(jobsOf(header, ...jobs)).toEqual(ms));

  it.each([
    ['duration', '20', /line 2: "20" has no unit.* duration_s or duration_ms/],
    ['duration_ms', '1,250', /"1,250" is ambiguous/],
    ['duration_ms', '1.250', /"1.250" is ambiguous/],
    ['duration_ms', '-5', /is not a duration/],
    ['duration_ms', '5 weeks', /unknown unit/],
    ['duration_ms', '1e999', /too large/],
    ['duration_s', '86401', /more than 24 hours/],
  ])('refuses the column %s with %s', (header, job, message) => expect(() => jobsOf(header, job)).toThrow(message));

  it('reads a point as a decimal mark in a file with commas', () => {
    expect([...parseTraffic('time_s,key,duration_s\n1,a,1.250').jobsMs!]).toEqual([1250]);
  });
});

describe('columns', () => {
  it.each([
    ['tenant,started_at\na,08:00:00', ['started_at', 'tenant']],
    ['Zeit;Mandant\n08:00:00;a', ['Zeit', 'Mandant']],
    ['request_id,lockName,timestamp,job,elapsed_ms\n1,a,08:00:00,mail,5', ['timestamp', 'lockName', 'elapsed_ms']],
    ['time,created,key,lock_key,wait_ms,duration_ms\n08:00:00,09:00:00,a,b,1,2', ['time', 'key', 'duration_ms']],
    ['job_start,job_id\n1799138980,7', ['job_start', 'job_id']],
    ['Lock requests, production\n\ntime,key,host\n08:00:00,a,b', ['time', 'key']],
    ['1799138980;a;0,5s', []],
  ])('finds them in %j', (text, columns) => expect(parseTraffic(text).columns).toEqual(columns));

  it('joins a date and a time, and skips a repeated header', () => {
    const text = 'Date,Time,Key\n2027-01-05,23:59:59,a\nDate,Time,Key\n2027-01-06,00:00:01,b';
    expect([...parseTraffic(text).atMs]).toEqual([0, 2000]);
  });

  it.each([
    ['time,request_id,shop\n08:00:00,1,a', /key could be in the column "request_id" or "shop"/],
    ['time,duration_ms\n08:00:00,1', /no column for the key/],
    ['size,key\n1,a', /no column for the time/],
    ['time,key\n', /no requests/],
    ['', /no header/],
    ['Title\n\ntime,key\n08:00:00,a\n\n08:00:01,', /line 6: "08:00:01," has no key/],
    ['time,key\n08:00:00,a\n08:00:01,a,b', /line 3: .* has 3 columns instead of 2/],
    ['time,key\n08:00:00,"a\n08:00:01,b', /line 2: .* quotation mark/],
    [`time,key\n${'\n'.repeat(1_999_999)}08:00:00,a`, /more than 2,000,000 lines/],
  ])('refuses the file %#', (text, message) => expect(() => parseTraffic(text)).toThrow(message));
});

const startMs = Date.UTC(2027, 0, 13, 23, 59);
const iso = new Intl.DateTimeFormat('sv', {
  ...({ year: 'numeric', month: '2-digit', day: '2-digit', hour: '2-digit', minute: '2-digit' } as const),
  second: '2-digit',
  fractionalSecondDigits: 3,
  timeZone: 'UTC',
});
const spellings: readonly ((ms: number) => string)[] = [
  String,
  (ms) => (ms / 1000).toFixed(3),
  (ms) => iso.format(ms),
  (ms) => iso.format(ms).replace(/(\d+)-(\d+)-(\d+)/, '$2/$3/$1'),
  (ms) => iso.format(ms).replace(/(\d+)-(\d+)-(\d+)/, '$3.$2.$1'),
];

it('reads the same requests from every spelling of a file', () => {
  const key = fc
    .string({ unit: fc.constantFrom(...'ab7ü=,;|"\t\n '.split('')), minLength: 1 })
    .map((text) => `k${text}`.trim());
  // An odd number of ms is never a whole second.
  const ms = fc.nat(60_000).map((half) => 2 * half + 1);
  const rows = fc.array(fc.record({ ms, key, jobMs: fc.nat(5000) }), { minLength: 1, maxLength: 12 });
  const form = fc.record({
    delimiter: fc.constantFrom(',', ';', '\t', '|'),
    newline: fc.constantFrom('\n', '\r\n', '\r', '\n\n'),
    title: fc.constantFrom('', 'Lock requests', 'Export, production; all'),
    spell: fc.constantFrom(...spellings),
    order: fc.shuffledSubarray([0, 1, 2], { minLength: 3 }),
  });
  const property = fc.property(rows, form, (given, { delimiter, newline, title, spell, order }) => {
    const line = (cells: readonly string[]): string =>
      order.map((at) => `"${cells[at].replaceAll('"', '""')}"`).join(delimiter);
    const lines = given.map((row) => line([spell(startMs + row.ms), row.key, String(row.jobMs)]));
    const traffic = parseTraffic([title, line(['time', 'key', 'duration_ms']), ...lines].join(newline));
    const sorted = given.toSorted((a, b) => a.ms - b.ms);
    expect(traffic.keys.map((name, at) => [traffic.atMs[at], name, traffic.jobsMs![at]])).toEqual(
      sorted.map((row) => [row.ms - sorted[0].ms, row.key, row.jobMs]),
    );
  });
  fc.assert(property, { seed: 1, numRuns: 200 });
});
