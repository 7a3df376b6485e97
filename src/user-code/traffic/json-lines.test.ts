import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseTraffic } from './parse-traffic.js';

const startMs = 1_799_138_990_001;
const logOf = (...lines: readonly (object | string)[]): string =>
  lines
    .map((line, at) => (typeof line === 'string' ? line : JSON.stringify({ time: startMs + at, ...line })))
    .join('\n');
const columns = 'requested=time,key=lock.key,wait=lock.waitMs,duration=heldMs';

it('skips and counts the other lines of a service, also those of a child logger', () => {
  const lock = { key: 'a' };
  const log = logOf(
    '> api@1.0.0 start',
    '',
    { msg: 'listening', heldMs: 1 },
    { lock, msg: 'lock acquired' },
    '{ printed: 1 }',
    { lock: { ...lock, waitMs: 3 }, heldMs: 1.211, msg: 'lock released' },
    { lock: { key: null, waitMs: 1 } },
    { lock: { ...lock, waitMs: 2000 }, heldMs: null, msg: 'lock busy' },
  );
  const { atMs, waitsMs, jobsMs, gaveUp, source } = parseTraffic(log, { columns });
  expect([atMs, waitsMs!, jobsMs!, gaveUp!].map((values) => [...values])).toEqual([
    [0, 2],
    [3, 2000],
    [1.211, 1.211],
    [0, 1],
  ]);
  expect(source.skippedLines).toBe(5);
});

it('takes every line with the key if neither a wait nor a duration is chosen', () => {
  const { keys, source } = parseTraffic(logOf({ key: 'a' }, { key: 7 }, { key: ['b'] }));
  expect([keys, source]).toEqual([['a', '7', '["b"]'], { columns: ['time', 'key'], isSpread: false }]);
});

it('finds fields that first appear far into the log', () => {
  const start = Array.from({ length: 3000 }, () => ({ msg: 'migrating the tables', duration_ms: '-' }));
  expect([...parseTraffic(logOf(...start, { key: 'a', duration_ms: 5 })).jobsMs!]).toEqual([5]);
});

it('keeps IDs apart that a double would round', () => {
  const lines = ['1', '2'].map((digit) => `{"time":${startMs},"key":123456789012345678${digit}}`);
  expect(parseTraffic(logOf(...lines)).keys).toEqual(['1234567890123456781', '1234567890123456782']);
});

it('reads a number with a decimal point, whatever the times have', () => {
  expect([...parseTraffic(logOf({ time: '08:00:00,123', key: 'a', duration_ms: 1.211 })).jobsMs!]).toEqual([1.211]);
});

it('does not take JSON in a cell of CSV for a log', () => {
  expect(parseTraffic('time,key,message\n08:00:00,a,"got\n{""id"":1}\n"').keys).toEqual(['a']);
});

it.each([
  [[{ key: 'a' }, '{"time":1,"password":"ab'], /^line 2 is not complete JSON. Repair the line, or delete it$/],
  [[{ key: 'a' }, { duration_ms: 5 }], /no line has the key together with/],
  [['', { key: 'a' }, { key: 'b', time: null }], /line 3: the row has no time/],
  [[{ key: 'a' }, { key: 'b', time: 'soon' }], /line 2: "soon" is not a time/],
  [[{ key: 'a', waitMs: 3 }], /has waits in "waitMs"/],
  [
    [
      { key: 'a', msg: 'lock acquired' },
      { key: 'a', msg: 'lock released' },
    ],
    /"msg" has both/,
  ],
  [Array.from({ length: 1000 }, (_, at) => ({ [`id${at}`]: 1 })), /more than 1,000 fields/],
])('refuses the log %#', (lines, message) => expect(() => parseTraffic(logOf(...lines))).toThrow(message));

it('reads the same requests as from CSV', async () => {
  const row = fc.record({
    time: fc.nat(60_000),
    key: fc.stringMatching(/^k[a-z"{ü]{0,4}$/),
    waitMs: fc.nat(99),
    heldMs: fc.nat(99),
  });
  const property = fc.property(
    fc.array(row, { minLength: 1, maxLength: 9 }),
    fc.constantFrom('\n', '\r\n'),
    (rows, newline) => {
      const options = { columns: 'released=time:ms,key=key,wait=waitMs,duration=heldMs' };
      const csv = [
        'time,key,waitMs,heldMs',
        ...rows.map(({ time, key, waitMs, heldMs }) => [time, key, waitMs, heldMs].join()),
      ];
      const json = rows.map((one) => JSON.stringify(one));
      expect(parseTraffic(json.join(newline), options)).toEqual(parseTraffic(csv.join(newline), options));
    },
  );
  await fc.assert(property, { seed: 1, numRuns: 100 });
});
