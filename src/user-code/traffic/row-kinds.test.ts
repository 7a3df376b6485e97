import { describe, expect, it } from 'vitest';
import type { TrafficRefusal } from './bad-cell.js';
import type { ColumnOptions } from './columns.js';
import { parseTraffic } from './parse-traffic.js';

const logOf = (...lines: readonly object[]): string =>
  lines.map((line, at) => JSON.stringify({ time: 1.8e12 + at, key: `k${at}`, heldMs: 5, ...line })).join('\n');
const withMessages = (...messages: readonly string[]): string => logOf(...messages.map((msg) => ({ msg })));

function refusalOf(text: string, options?: ColumnOptions): string {
  try {
    return `read ${parseTraffic(text, options).keys.length}`;
  } catch (error) {
    return `${(error as Error).message}\n${(error as TrafficRefusal).hint}`;
  }
}

describe('with a wait column', () => {
  const columns = 'released=time,key=key,wait=waitMs,duration=heldMs';
  const released = { msg: 'lock released', waitMs: 1 };

  it('skips the lines whose message never has a wait, and names the messages of those with a key', () => {
    const text = logOf(
      { msg: 'gave up on ann@example.com', heldMs: null },
      { msg: 'query started' },
      { msg: 'query done in 1ms' },
      released,
      { msg: 'query done in 22ms' },
      { msg: 'listening', key: null },
    );
    const { keys, source } = parseTraffic(text, { columns });
    expect([keys, source.skippedLines]).toEqual([['k3'], 5]);
    expect(source.skippedMessages).toEqual([
      { message: 'query done in 1ms', lines: 2 },
      { message: 'gave up on ?', lines: 1 },
      { message: 'query started', lines: 1 },
    ]);
  });

  it.each([
    ['the same message', { msg: 'lock released' }, released],
    ['no message', {}, { waitMs: 1 }],
    ['the key in its message', { key: 'ann', msg: 'freed ann' }, { key: 'bob', msg: 'freed bob', waitMs: 1 }],
    ['numbers in its message', { msg: 'try 1 freed after 5ms' }, { msg: 'try 2 freed after 17ms', waitMs: 1 }],
  ])('refuses a line without a wait that has %s', (_, lacking, complete) => {
    expect(refusalOf(logOf({ key: null }, lacking, lacking, complete), { columns })).toMatch(
      /^line 2: the row has no wait/,
    );
  });

  it('does not ask about several messages', () => {
    expect(refusalOf(logOf(released, { msg: 'lock busy', waitMs: 9 }), { columns })).toBe('read 2');
  });
});

describe('without one', () => {
  it('lists the values with their counts, and offers each choice', () => {
    expect(refusalOf(withMessages('lock request', 'cache hit', 'cache hit')).split('\n')).toEqual([
      'the column "msg" has 2 values, so some rows may not be lock requests',
      'The values of "msg", with the number of their rows:',
      '  2  "cache hit"',
      '  1  "lock request"',
      'Choose the lock requests with --where msg=VALUE, and spell the value as the file does.',
      "If every row is one: --where 'msg=lock request' --where 'msg=cache hit'",
    ]);
  });

  it('hides what may be secret', () => {
    const refusal = refusalOf(withMessages('pay 4111111111111111', 'mail ann@example.com'));
    expect(refusal).toMatch(/"pay \?"\n.*"mail \?"/);
    expect(refusal).not.toMatch(/4111|example/);
  });

  it.each([
    [1, /^read 21/],
    [2, /has 2 values/],
    [20, /has 20 values/],
    [21, /^read 21/],
  ])('decides about %i values', (count, outcome) => {
    expect(refusalOf(withMessages(...Array.from({ length: 21 }, (_, at) => `kind ${at % count}`)))).toMatch(outcome);
  });

  it.each([
    ['msg', /has 2 values/],
    ['@Message', /has 2 values/],
    ['metric_name', /has 2 values/],
    ['err.message', /^read 2/],
    ['host', /^read 2/],
  ])('decides about the column %s of CSV', (header, outcome) => {
    expect(refusalOf(`time_ms,key,${header}\n1,a,x\n2,a,y`)).toMatch(outcome);
  });

  it('asks before it refuses rows of the other kind, and ignores lines that are no requests', () => {
    expect(refusalOf('time_ms,key,metric_name\n1,,vus\n2,a,http_reqs')).toMatch(/has 2 values/);
    expect(refusalOf(logOf({ msg: 'a' }, { msg: 'b', key: null }, { msg: 'c', heldMs: null }))).toBe('read 1');
  });
});

describe('--where', () => {
  const csv = 'time_ms,key,msg,host\n1,a,lock=1,x\n2,b,cache hit,x\n3,c,lock=1,y\n4,d,,x\n5,,vus,x';

  it.each([
    [['msg=lock=1'], 'ac'],
    [['MSG = lock=1', 'msg=cache hit'], 'abc'],
    [['msg=lock=1', 'host=x', '3=cache hit'], 'ab'],
    [['msg='], 'd'],
    [['host=y'], 'c'],
  ])('selects rows with %j', (where, keys) => expect(parseTraffic(csv, { where }).keys.join('')).toBe(keys));

  it('compares the numbers and flags of JSON as text, and reports what it left out', () => {
    const where = ['lock.shard=1', 'ok=true', 'ok=yes'];
    const text = logOf({ lock: { shard: 1 }, ok: true }, { lock: { shard: 2 }, ok: true }, {});
    const { keys, source } = parseTraffic(text, { where });
    expect([keys, source.where]).toEqual([['k0'], { conditions: where, leftOut: 2, unmatched: ['ok=yes'] }]);
  });

  it.each([
    [['host=x'], /"msg" has 4 values/],
    [['msg'], /needs FIELD=VALUE/],
    [['mgs=a'], /no column "mgs" for --where\nThe columns/],
    [['host=z'], /selects no request\n.*\n {2}4 {2}"x"\n {2}1 {2}"y"$/],
  ])('refuses %j', (where, message) => expect(refusalOf(csv, { where })).toMatch(message));

  it('hides the values of other columns as samples', () => {
    expect(refusalOf(logOf({ user: 'Ann Miller' }), { where: ['user=x'] })).toMatch(/1 {2}"<1>"$/);
  });

  it('does not let two stages pass as two requests', () => {
    const where = ['msg=lock acquired', 'msg=lock released'];
    expect(refusalOf(withMessages('lock acquired', 'lock released'), { where })).toMatch(/has both/);
  });
});

it.each(['[Redacted]', 'REDACTED', '[Filtered]', '***', '[object Object]'])('refuses the key %s', (key) => {
  expect(refusalOf(logOf({}, { key }))).toMatch(/^line 2: .* is a placeholder/);
});

it.each(['hidden', '*', 'redacted-docs'])('reads the key %s', (key) =>
  expect(refusalOf(logOf({ key }))).toBe('read 1'),
);
