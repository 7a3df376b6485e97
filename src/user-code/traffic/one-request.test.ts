import { expect, it } from 'vitest';
import { parseTraffic } from './parse-traffic.js';

const withColumn = (header: string, cells: readonly string[]): string =>
  [`time_ms,key,duration_ms,${header}`, ...cells.map((cell, at) => `${at},a,5,${cell}`)].join('\n');

it.each([
  ['acquired', 'released'],
  ['lockReleased', 'LOCK_ACQUIRED'],
  ['acquired a after 8ms', 'released the lock of a'],
  ['acquiring', 'acquired'],
  ['lock requested', 'lock released'],
  ['lock', 'unlock'],
  ['job 1 started', 'job 2 finished'],
  ['incoming request', 'request completed'],
  ['begin', 'end'],
  ['lock acquired (timeout 5000ms)', 'lock released'],
  ['acquired', 'job done'],
  ['got lock', 'released'],
])('refuses a column with %s and %s, however late the second comes', (first, second) => {
  const cells = ['ok', ...Array.from({ length: 5000 }, () => first), second];
  expect(() => parseTraffic(withColumn('event', cells))).toThrow(/"event" has both ".+" and ".+"/);
});

it.each([
  ['time_ms,key,e\n1,a,released\n2,a,acquired', 'released'],
  ['time_ms,key,duration_ms,e\n1,a,,acquired\n2,a,5,released', 'acquired'],
])('says which rows to filter out of %j', (text, word) => {
  const hint = expect.stringContaining(`filter out those with "${word}"`);
  expect(() => parseTraffic(text)).toThrow(expect.objectContaining({ hint }));
});

it.each([
  'count',
  'count(*)',
  'doc_count',
  'Count of records',
  'requests',
  'numRequests',
  'request_count',
  'hits',
  'count(key)',
  'n',
])('refuses the column %s, unless each row counts one request', (header) => {
  expect(() => parseTraffic(`time_ms,key,${header}\n1,a,1\n2,a,3`)).toThrow(/counts requests/);
  expect(parseTraffic(withColumn(header, ['1', '1'])).keys).toHaveLength(2);
});

it.each([
  ['host', 'front-end-1', 'start-2', 'my-release-api'],
  ['level', 'info', 'warn'],
  ['outcome', 'ok', 'timeout'],
  ['outcome', 'acquired', 'timeout'],
  [
    'text',
    'lock released',
    'lock busy',
    'could not acquire the lock',
    'acquire timed out',
    'acquireFailed',
    'not acquired',
  ],
  ['text', 'acquired and released', 'released'],
  ['route', '/session/start', '/session/end'],
  ['retries', '0', '3'],
  ['n', '0', '3'],
  ['retry_count', '0', '3'],
  ['total', '20', '35'],
  ['rows', '20', '35'],
  ['request_number', '1', '2'],
  ['events', 'concert', 'match'],
])('accepts the ordinary column %s with %s and %s', (header, ...cells) => {
  expect(parseTraffic(withColumn(header, cells)).keys).toHaveLength(cells.length);
});

it.each([
  ['outcome', 'timeout', '0', 1],
  ['outcome', 'lockBusy', '0.0ms', 1],
  ['acquired', 'false', '0', 1],
  ['timed_out', 'true', '0', 1],
  ['outcome', 'ok', '0', 0],
  ['cached', 'false', '0', 0],
  ['timed_out', 'false', '0', 0],
  ['outcome', 'error', '0.5', 0],
])('counts a row with %s=%s and a duration of %s as %i that gave up', (header, cell, held, count) => {
  const text = `t,k,w,d,${header}\n1,a,0,70,\n2,a,9,${held},${cell}`;
  const { gaveUp } = parseTraffic(text, { columns: 'requested=t:ms,key=k,wait=w:ms,duration=d:ms' });
  expect([...gaveUp!]).toEqual([0, count]);
});

const rows = Array.from({ length: 100 }, (_, at) => `${Math.floor(at / 3)},key-${at}`);
const fileOf = (...parts: readonly (readonly string[])[]): string => ['time_s,key', ...parts.flat()].join('\n');

it('refuses pages that overlap', () => {
  expect(() => parseTraffic(fileOf(rows.slice(0, 60), rows.slice(20)))).toThrow(/line 63 and .* from line 23/);
});

it.each([
  ['a burst of equal rows in two logs', [0, 1].flatMap(() => [...Array.from({ length: 20 }, () => '1,a'), '2,a'])],
  ['two logs of the same seconds', [...rows, ...rows.map((row, at) => (at % 9 === 0 ? row : `${row}b`))]],
])('accepts %s', (_, lines) => expect(parseTraffic(fileOf(lines)).keys).toHaveLength(lines.length));
