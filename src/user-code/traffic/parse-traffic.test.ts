import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { columnsOption } from '../../rules/replay.js';
import type { TrafficRefusal } from './bad-cell.js';
import type { ColumnOptions } from './columns.js';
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
    ['20270105T235959Z', '20270106T000001.5Z', 2500],
    ['2027-01-05T09:00:00+01:00[Europe/Berlin]', '2027-01-05T08:00:01Z', 1000],
    ['Tue Jan 05 2027 09:00:00 GMT+0100 (Central European Standard Time)', '2027-01-05T08:00:01Z', 1000],
    ['2027/1/5 上午 11:59:59', '2027/1/5 下午 1:00:00', 3_601_000],
    ['2027. 1. 5. 오후 12:59:59', '2027. 1. 5. 오후 1:00:00', 1000],
    ['Di, 05.01.2027 um 08:00:00', 'Mi, 06.01.2027 um 08:00:00', dayMs],
    ['Feb 28 08:00:00', 'Feb 29 08:00:00', dayMs],
    ['31 Jan 08:00:00', '1 Feb 08:00:00', dayMs],
    ['13-01-27 08:00:00', '14-01-27 08:00:00', dayMs],
    ['2026-01-05 08:00:00', '2027-01-05 08:00:00', 365 * dayMs],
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
    ['0', '250', /line 2: "0" has no unit, so the time could be in s, ms or, as a spreadsheet counts, days/],
    ['Feb 28 23:59:59', 'Mar  1 00:00:01', /line 3: .* it has no year with four digits/],
    ['Dec 31 23:59:59', 'Jan  1 00:00:01', /line 2: .* it has no year with four digits/],
    ['27-01-05 23:59:59', '27-01-06 00:00:01', /line 3: .* it has no year with four digits/],
    ['5.1.2027 ÖS 12:59:59', '5.1.2027 ÖS 1:00:00', /line 2: .* may mean AM or PM/],
    ['1799138980', '1799138980123', /has no unit/],
    ['1.79914E+12', '1.79914E+12', /rounded by a spreadsheet/],
  ])('refuses %s and %s', (first, second, message) => expect(() => timesOf('time', first, second)).toThrow(message));

  const change = ['02:30:00', '02:59:58', '02:59:57', '02:59:59', '02:00:01', '02:00:02', '02:10:00', '02:11:00'];
  const on = (times: readonly string[], zone = '') => times.map((time) => `2026-10-25 ${time}${zone}`);

  it.each([
    ['oldest', on(change), /line 6: "2026-10-25 02:00:01" follows "2026-10-25 02:59:59", so the file repeats an hour/],
    ['newest', on(change.toReversed()), /line 6: .* repeats an hour/],
  ])('refuses local times that repeat an hour, with the %s first', (_, times, message) => {
    expect(() => timesOf('time', ...times)).toThrow(message);
  });

  it.each([
    ['in UTC', on(change, 'Z')],
    ['by day, when no clock changes', on(change.map((time) => time.replace('02', '10')))],
    ['that are unsorted', on([...change, ...change])],
    ['of two short logs', on(['02:00:00', '02:05:00', '02:10:00', '02:00:01', '02:05:01'])],
  ])('accepts steps back in times %s', (_, times) => expect(timesOf('time', ...times)).toHaveLength(times.length));

  it('refuses mixed time zones in a column of their own, if the times depend on them', () => {
    const text = (zones: readonly string[], suffix = '') =>
      ['time,tz,key', ...zones.map((zone, at) => `2027-01-05 08:00:0${at}${suffix},${zone},a`)].join('\n');
    expect(() => parseTraffic(text(['UTC', 'CET']))).toThrow(
      /line 3: the row has another time zone in "tz" than "UTC"/,
    );
    for (const valid of [text(['CET', 'CET']), text(['UTC', 'CET'], 'Z'), text(['eu-west-1a', 'eu-west-1b'])])
      expect([...parseTraffic(valid).atMs]).toEqual([0, 1000]);
  });

  it('spreads whole seconds over their second, in the order of the file', () => {
    const traffic = parseTraffic('time_s,key\n7,e\n5,a\n5,b\n7,f\n5,c\n5,d\n9,g');
    expect([...traffic.atMs]).toEqual([0, 250, 500, 750, 2000, 2500, 4000]);
    expect([traffic.keys.join(''), traffic.timeTexts[0], traffic.source.isSpread]).toEqual(['abcdefg', '5', true]);
  });

  it('keeps simultaneous requests if any time has a fraction', () => {
    const { atMs, source } = parseTraffic('time_s,key\n5,a\n5,b\n5.5,c');
    expect([[...atMs], source.isSpread]).toEqual([[0, 0, 500], false]);
  });
});

describe('durations', () => {
  it.each([
    ['duration_s', ['0,020', '1,250'], [20, 1250]],
    ['duration_ms', ['1.250', '0,5', '1.000,5'], [1250, 0.5, 1000.5]],
    ['duration_ms', ['1,250', '0.5', '1 000'], [1250, 0.5, 1000]],
    ['duration', ['20ms', '2 S', '1e3us', '5000000ns'], [20, 2000, 1, 5]],
    ['held', ['00:00:00.034', '01:02:03', 'PT0.5S'], [34, 3_723_000, 500]],
    ['held', ['1m2.5s', '1h0m1s', '0 days 00:00:00.019'], [62_500, 3_601_000, 19]],
    ['job time (s)', ['2'], [2000]],
  ])('reads the column %s with %j', (header, jobs, ms) => expect(jobsOf(header, ...jobs)).toEqual(ms));

  it.each([
    ['duration', '20', /line 2: "20" has no unit, so the duration could be in s, ms/],
    ['duration_ms', '1,250', /"1,250" is ambiguous/],
    ['duration_ms', '1.250', /"1.250" is ambiguous/],
    ['duration_ms', '-5', /is not a duration/],
    ['duration_ms', '5 weeks', /unknown unit/],
    ['duration_ms', '1e999', /too large/],
    ['duration_s', '86401', /more than 24 hours/],
  ])('refuses the column %s with %s', (header, job, message) => expect(() => jobsOf(header, job)).toThrow(message));

  it.each([
    ['08:00:00,5', '1.211', '2', /"1.211" is ambiguous/],
    ['08:00:00.5', '1.211', '0,5', /"1.211" is ambiguous/],
    ['08:00:00.5', '0,5', '1.211', /"1.211" is ambiguous/],
    ['08:00:00,5', '0.211', '2', /accepted/],
    ['08:00:00.5', '1.211', '1,000.5', /accepted/],
    ['Jan 5, 2027 @ 08:00:00.5', '1.211', '2', /accepted/],
  ])('asks only if the other columns leave doubt: %s, %s and %s', (time, held, wait, message) => {
    const text = `t\tk\td\tw\tprice\n${time}\ta\t${held}\t${wait}\t0,5`;
    expect(refusalOf(text, { columns: 'requested=t,key=k,duration=d:ms,wait=w:ms' })).toMatch(message);
  });

  it('reads a point as a decimal mark in a file with commas', () => {
    expect([...parseTraffic('time_s,key,duration_s\n1,a,1.250').jobsMs!]).toEqual([1250]);
  });
});

/** Returns the message of a refusal, with its advice. */
function refusalOf(text: string, options?: ColumnOptions): string {
  try {
    parseTraffic(text, options);
  } catch (error) {
    return `${(error as Error).message}\n${(error as TrafficRefusal).hint}`;
  }
  return 'accepted';
}

describe('columns', () => {
  it.each([
    ['timestamp,host,lockKey,durationMs\n08:00:00,web1,a,5', ['timestamp', 'lockKey', 'durationMs']],
    ['request_id,lockName,@timestamp,job,elapsed_ms\n1,a,08:00:00,mail,5', ['@timestamp', 'lockName', 'elapsed_ms']],
    ['time,created,key,ttl_ms,duration_ms\n08:00:00,2027-01-05 09:00:00,a,1,2', ['time', 'key', 'duration_ms']],
    ['requested_at,lock_key,held\n2027-01-05 09:00:00,a,00:00:01', ['requested_at', 'lock_key', 'held']],
    [',Date,key,status,ttl_ms,user_id\n0,2027-01-05 09:00:00,a,200,5,7', ['Date', 'key']],
    ['Lock requests, production\nExported,2027-01-05 08:00\n\ntime,key,host\n08:00:00,a,b', ['time', 'key']],
    [' time | key \n------+-----\n 08:00:00 | a\n(1 row)', ['time', 'key']],
    ['+---+---+\n| time | key |\n+---+---+\n| 08:00:00 | a |\n+---+---+\n1 row in set (0.01 sec)', ['time', 'key']],
    ['Timing is on.\n time | key \n 08:00:00 | a\n(1 row)\n\nTime: 1204.5 ms (00:01.205)', ['time', 'key']],
    ['time,key\n----,---\n08:00:00,a\n\n(1 rows affected)', ['time', 'key']],
    ['| time | key |\n| --- | --- |\n| 08:00:00 | a |', ['time', 'key']],
    ['time,key,ua\n1799138980,a,"Mozilla/5.0 (Linux; U; Android; en-us; wv)"', ['time', 'key']],
    ['_time,date_second,key,duration_ms\n2027-01-05 09:00:00,10,a,5', ['_time', 'key', 'duration_ms']],
    ['time_ms,key\n1799138980123,a', ['time_ms', 'key']],
    ['1799138980;a;0,5s', []],
  ])('finds them in %j', (text, columns) => expect(parseTraffic(text).source.columns).toEqual(columns));

  it('joins a date and a time, and skips a repeated header', () => {
    const text = 'Date,Time,Key\n2027-01-05,23:59:59,a\nDate,Time,Key\n2027-01-06,00:00:01,b';
    expect([...parseTraffic(text).atMs]).toEqual([0, 2000]);
  });

  it.each(['20991399', '5 items 20', '1.2.27'])('does not take %s for a date', (cell) => {
    expect(refusalOf(`time,key,id\n08:00:00,a,${cell}`)).toBe('accepted');
  });

  it.each([
    ['05.01.2027', '06.01.2027'],
    ['5 Jan 2027', '6 Jan 2027'],
    ['05-JAN-27', '06-JAN-27'],
    ['January 5, 2027', 'January 6, 2027'],
    ['1/15/27', '1/16/27'],
    ['20270131', '20270201'],
  ])('drops no date such as %s in a column of another name', (first, second) => {
    const text = `Tag;time;key\n${first};08:00:00;a\n${second};08:00:00;b`;
    expect(refusalOf(text)).toMatch(/"Tag" has dates. Name the time "Tag\+time"/);
    expect([...parseTraffic(text, { columns: 'requested=Tag+time,key=key' }).atMs]).toEqual([0, dayMs]);
  });

  it.each([
    ['time,account,api_key\n08:00:00,a,b', /does not say which column is the key/],
    ['time,tenant\n08:00:00,a', /does not say which column is the key/],
    ['finished_at,key\n08:00:00,a', /does not say which column is the time/],
    ['time,key,lock_key\n08:00:00,a,b', /key could be in the column "key" or "lock_key"/],
    ['time,key,duration_ms,held_ms\n08:00:00,a,2,1', /duration could be in the column "duration_ms" or "held_ms"/],
    ['Date,time_ms,key\n2027-01-05 08:00:00,5,a', /time could be in the column "Date" or "time_ms"/],
    ['ts,got,key\n1799138980,2027-01-05 08:00:00,a', /time could be in the column "ts" or "got"/],
    ['08:00:00,web1,a,5ms', /has no header, and does not say which column is the time/],
    ['time,key,request_time\n08:00:00,a,0.5', /duration of the jobs may be in the column "request_time"/],
    ['time,key,end\n08:00:00,a,08:00:01', /duration of the jobs may be in the column "end"/],
    ['time,key,exec_ms\n08:00:00,a,\n08:00:00,a,', /duration of the jobs may be in the column "exec_ms"/],
    ['time,key,queued_ms,duration_ms\n08:00:00,a,1,2', /has waits in "queued_ms", so its times may be/],
    ['time,key,lockwait_ms,duration_ms\n08:00:00,a,1,2', /has waits in "lockwait_ms"/],
    ['time,key,timetoacquire,duration_ms\n08:00:00,a,1,2', /has waits in "timetoacquire"/],
    ['time,key,acquired_after_ms,duration_ms\n08:00:00,a,1,2', /has waits in "acquired_after_ms"/],
    ['time_ms,key\n1799138980.123,a', /"time_ms" looks like Unix time in another unit/],
    ['time,key,half\n08:00:00,a,PM', /AM and PM are in a column of their own/],
    ['time,key,Tag\n08:00:00,a,1/15/2027 0:00', /"Tag" has dates/],
    ['time,key\n08:00:00,a\n08:00:01,-', /line 3: the row has no key/],
    ['time_ms,key\n20270105235950001,a', /date without separators/],
    ['time,key\n', /no requests/],
    ['time key\n08:00:00 a', /no columns that are separated by/],
    ['\n', /is empty/],
    ['Title\n\ntime,key\n08:00:00,a\n\n08:00:01,', /line 6: the row has no key/],
    ['time,key\n08:00:00,a\n08:00:01,a,b', /line 3: .* has 3 columns instead of 2/],
    ['time,key\n08:00:00,"a\n08:00:01,b', /line 2: .* quotation mark/],
    ['time,key\n08:00:00,a\nunknown,b', /line 3: "unknown" is not a time/],
    ['time,key\n08:00:00,1.23457E+17', /line 2: .* was rounded by a spreadsheet/],
    ['time,key,duration_ms\n08:00:00,a,1\n08:00:01,a,', /line 3: the row has no duration/],
    ['key,time\na,08:00:00\ntime,key,host\n08:00:01,b,c', /line 3 is a header that differs from the first one/],
    ['time,key\n08:00:00,a\nkey,time\nb,08:00:01', /line 3 is a header that differs from the first one/],
    ['08:00:00,a\ntime,key\n08:00:01,b', /line 2 is a header with rows above it/],
    ['08:00:00,a\n08:00:01,b\ntime,key', /line 3 is a header with rows above it/],
    [`${'a,08:00:00\n'.repeat(21)}time,key\n08:00:01,b`, /line 22 is a header with rows above it/],
    [`time,key\n${'\n'.repeat(1_999_999)}08:00:00,a`, /more than 2,000,000 lines/],
  ])('refuses the file %#', (text, message) => expect(refusalOf(text)).toMatch(message));

  it('accepts a column that may be the duration only if the user gives the length of a job', () => {
    const [text, columns] = ['time,key,exec_ms\n08:00:00,a,5', 'requested=time,key=key'];
    expect(refusalOf(text, { columns })).toMatch(/may be in the column "exec_ms"/);
    expect(parseTraffic(text, { hasHold: true }).jobsMs).toBeNull();
    expect([...parseTraffic(text, { columns: `${columns},duration=exec_ms` }).jobsMs!]).toEqual([5]);
  });

  it('shows each column with a masked sample, and leaves the moment and all that is unclear to the user', () => {
    const header = 'requested_at,account,api_key,note,@lock.wait,took';
    const row = '08:00:00,ann@example.com,short,token sk_test_madeUp1Aa1Bb2Cc3 password=abc,12,5ms';
    expect(refusalOf(`${header}\n${row}`).split('\n').slice(1, -1)).toEqual([
      'The columns, with a sample of each:',
      '  requested_at  "08:00:00"',
      '  account       "<1>"',
      '  api_key       ***',
      '  note          "<2>"',
      '  @lock.wait    "12"',
      '  took          "5ms"',
      'Complete this option: --columns MOMENT=requested_at,key=NAME,wait=@lock.wait:UNIT,duration=NAME',
    ]);
  });

  it.each([
    ['x-api-key', 'made-up', '***'],
    ['Private Key', 'made-up', '***'],
    ['accessKey', 'made-up', '***'],
    ['db_pass', 'made-up', '***'],
    ['pwd', 'made-up', '***'],
    ['auth_header', 'made-up', '***'],
    ['url', '/pay?token=made-up&api_key=other&page=2', '"/<1>"'],
    ['message', 'Bearer made.up or Basic bWFkZQ== failed', '"<1>"'],
    ['lock_key', 'order-17', '"order-17"'],
  ])('shows the column %s with the sample %s as %s', (header, sample, shown) => {
    expect(refusalOf(`t,${header}\n08:00:00,${sample}`, { columns: 'requested=t' })).toContain(`${header}  ${shown}\n`);
  });

  it.each([
    ['Zeit;Schlüssel;Dauer, netto\n5;a;0,5', 'requested=zeit:s, key = Schlüssel,duration=Dauer, netto:s'],
    ['t_s,x,x,held_ms\n5,b,a,0.5', 'requested=t_s,key=3,duration=held_ms:s'],
    ['msec,k,d\n1799138980.123,a,0.5', 'requested=msec:s,key=k,duration=d:s'],
    ['a,web1,500,08:00:00', 'key=1,duration=3:ms,requested=4'],
  ])('reads %j with --columns %s, and again with the option that it stores', (text, columns) => {
    const traffic = parseTraffic(text, { columns });
    expect([traffic.keys, [...traffic.jobsMs!]]).toEqual([['a'], [500]]);
    expect(parseTraffic(text, { columns: columnsOption(traffic.source) })).toEqual(traffic);
  });

  it.each([
    ['MOMENT=t,key=k', /takes requested, acquired, released, key, wait and duration, but not "MOMENT"/],
    ['requested=t,key=NAME', /has no column "NAME"/],
    ['requested=x+t,key=k', /has no column "x\+t"/],
    ['requested=t,key=k,duration=d:UNIT', /"d:UNIT" has an unknown unit/],
    ['requested=t,released=w,key=k', /gives the time twice/],
    ['requested=t,key=k,wait=d,duration=d', /uses the column "d" twice/],
    ['key=k', /needs requested, acquired or released/],
    ['requested=t', /needs key/],
    ['acquired=t,key=k,duration=d', /needs wait with acquired.* the replay would show almost no waiting/],
    ['released=t,key=k,duration=d', /needs wait with released/],
    ['released=t,key=k,wait=w', /needs duration with released/],
  ])('refuses --columns %s', (columns, message) => {
    expect(refusalOf('t,k,w,d\n08:00:00,a,1ms,2ms', { columns })).toMatch(message);
  });
});

describe('a log with waits', () => {
  const text = 'at_ms,key,wait_ms,held_ms\n1000,a,0,100\n1050,b,300,50\n1200,c,400,NULL\n1300,d,10,100';
  const read = (moment: string) =>
    parseTraffic(text, { columns: `${moment}=at_ms,key=key,wait=wait_ms,duration=held_ms` });

  it.each([
    ['requested', 'abcd', [0, 50, 200, 300]],
    ['acquired', 'bcad', [0, 50, 250, 540]],
    ['released', 'bcad', [0, 100, 200, 490]],
  ])('calculates the starts from the times %s', (moment, keys, atMs) => {
    const traffic = read(moment);
    expect([traffic.keys.join(''), [...traffic.atMs]]).toEqual([keys, atMs]);
    expect(columnsOption(traffic.source)).toBe(`${moment}=at_ms,key=key,duration=held_ms,wait=wait_ms`);
  });

  it('gives a request that gave up the length of another job', () => {
    const { jobsMs, waitsMs, gaveUp } = read('released');
    expect([[...waitsMs!], [...gaveUp!]]).toEqual([
      [300, 400, 0, 10],
      [0, 1, 0, 0],
    ]);
    expect([...jobsMs!]).toEqual([50, expect.toBeOneOf([50, 100]), 100, 100]);
  });

  it('needs no duration, and does not take its column of waits for one', () => {
    const traffic = parseTraffic('at_ms,key,blocked_ms\n1000,a,0\n1050,b,300', {
      columns: 'acquired=at_ms,key=key,wait=blocked_ms',
    });
    expect([[...traffic.atMs], traffic.jobsMs, traffic.gaveUp]).toEqual([[0, 250], null, null]);
  });

  it('draws these lengths from all other rows', () => {
    const rows = Array.from({ length: 300 }, (_, at) => `${at},a,1,${['10', '20', ''][at % 3]}`);
    const { jobsMs } = parseTraffic(['t,k,w,d', ...rows].join('\n'), {
      columns: 'requested=t:ms,key=k,wait=w:ms,duration=d:ms',
    });
    expect(new Set(jobsMs!.filter((_, at) => at % 3 === 2))).toEqual(new Set([10, 20]));
  });

  it.each([
    ['1,a,,5', /line 2: the row has no wait/],
    ['1,a,5,', /no row has a duration/],
  ])('refuses the only row %s', (row, message) => {
    expect(refusalOf(`t_s,k,w_ms,d_ms\n${row}`, { columns: 'released=t_s,key=k,wait=w_ms,duration=d_ms' })).toMatch(
      message,
    );
  });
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

it('reads the same requests from every spelling of a file', async () => {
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
  await fc.assert(property, { seed: 1, numRuns: 200 });
});
