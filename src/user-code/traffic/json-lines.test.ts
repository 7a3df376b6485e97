import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { columnsOption } from '../../rules/replay.js';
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
  [
    [{ key: 'a' }, '{"time":1,"password":"ab', { key: 'b' }],
    /^line 2 is not complete JSON. Repair the line, or delete it$/,
  ],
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

describe('where platforms put JSON', () => {
  const released = 'released=time,key=key,wait=waitMs,duration=heldMs';
  const lines = [0, 1, 2].map((at) => JSON.stringify({ time: startMs + 9 * at, key: `k${at}`, waitMs: at, heldMs: 5 }));
  const read = (text: readonly string[]) => parseTraffic(text.join('\n'), { columns: released });
  const requestsIn = (text: readonly string[]) => ({ ...read(text), source: null });
  const iso = '2027-01-05T08:49:10.123456789Z';
  const inCell = (line: string): string => `"${line.replaceAll('"', '""')}"`;

  it.each<[string, readonly string[], (line: string) => string]>([
    ['Docker', ['{"log":"listening\\n"}'], (line) => JSON.stringify({ log: `${line}\n`, stream: 'stdout', time: iso })],
    ['Loki', [], (line) => JSON.stringify({ labels: { app: 'api' }, line, timestamp: iso })],
    ['Lambda', [], (line) => JSON.stringify({ timestamp: 1, message: `${iso}\t7f3a\tINFO\t${line}` })],
    ['CloudWatch as CSV', ['@timestamp,@message', `${iso},START`], (line) => `${iso},${inCell(line)}`],
    ['a table with tabs', ['at\tline'], (line) => `${iso}\t${line}`],
    ['Compose', ['Attaching to api-1', `db-1  | SELECT '{"a":1}' FROM t`], (line) => `api-1  | ${line}`],
    ['Compose with times', [], (line) => `api-1  | ${iso} ${line}`],
    ['kubectl', [], (line) => `[pod/api-7c9f/api] ${iso} ${line}`],
    ['logcli', [], (line) => `${iso} {app="api", env="prod"} ${line}`],
    ['Python', [], (line) => `2027-01-05 08:49:10,123 INFO ${line}`],
  ])('reads %s', (_, head, wrap) => expect(requestsIn([...head, ...lines.map(wrap)])).toEqual(requestsIn(lines)));

  it('finds plain headers in a text field, and reads the same again with the stored columns', () => {
    const text = logOf(...['a', 'b'].map((key) => ({ log: JSON.stringify({ key, heldMs: 5 }) })));
    const traffic = parseTraffic(text);
    expect([traffic.keys, [...traffic.jobsMs!]]).toEqual([
      ['a', 'b'],
      [5, 5],
    ]);
    expect(parseTraffic(text, { columns: columnsOption(traffic.source) })).toEqual(traffic);
  });

  it('leaves a text field alone if the line has the key, unless --where names a field in it', () => {
    const text = logOf({ key: 'a', body: '{"key":"x","heldMs":9}' }, { key: 'b', body: '{"kind":"pay"}' });
    expect(parseTraffic(text)).toMatchObject({ keys: ['a', 'b'], jobsMs: null });
    expect(
      parseTraffic(text, { columns: 'requested=time,key=key', hasHold: true, where: ['key=b', 'kind=pay'] }).keys,
    ).toEqual(['b']);
  });

  it.each([
    ['in its last column', 'time\tkey\textra\n08:00:00\ta\t{"key":1}\n08:00:01\tb\tgot {"key":2}'],
    ['in its title', 'query {"term":"x"}\ntime,key\n08:00:00,a\n08:00:01,b'],
  ])('reads a table with JSON %s as a table', (_, text) => expect(parseTraffic(text).keys).toEqual(['a', 'b']));

  it('takes the words before the fields as the message, but not the source or the time', () => {
    const withPrefixes = (...prefixes: readonly string[]) =>
      parseTraffic(prefixes.map((prefix) => `${prefix} {"time":${startMs},"key":"a"}`).join('\n'));
    expect(withPrefixes('api-1 |', `worker | ${iso}`, '[pod/api]').keys).toHaveLength(3);
    expect(() => withPrefixes('info: lock acquired', 'info: lock released')).toThrow(/has both/);
    expect(() => withPrefixes('api | info: lock request', 'api | info: cache hit')).toThrow(/has 2 values/);
  });

  it.each(['', 'api-1 | '])('skips only a last line that is cut off, after the prefix %j', (prefix) => {
    const [first, second, third] = lines.map((line) => prefix + line);
    const { keys, source } = read([first, second, third.slice(0, -9), '']);
    expect([keys, source.isCutOff, source.skippedLines]).toEqual([['k0', 'k1'], true, undefined]);
    expect(read([first, second]).source.isCutOff).toBeUndefined();
    expect(() => read([first, second.slice(0, -9), third])).toThrow(/line 2 is not complete JSON/);
  });

  it('says that a wrapped log is cut off', () => {
    const wrapped = lines.map((log) => JSON.stringify({ log }));
    expect(read([...wrapped, '{"log":"{']).source.isCutOff).toBe(true);
  });
});
