import { describe, expect, it } from 'vitest';
import { benchmarkRenderer, renderer, shownError, shownName, shownNames, type Meaning } from './outside-data.js';
import { rememberPassword } from './passwords.js';
import { numbered } from './placeholders.js';
import { rememberPasswords } from '../servers/endpoint.js';

const nowMs = 1_800_000_000_000;
const supplied = { names: 'the-lock', durationsMs: [2500], counters: [77], nowMs };
const shown = (meaning: Meaning, text: string): string => numbered(renderer(supplied)(meaning, text));

describe('a value', () => {
  it.each([
    '',
    '0',
    '-1',
    't',
    'false',
    'null',
    '2500',
    '2.5',
    '3',
    '77',
    '30s',
    '1 ms',
    '5 minutes',
    'seconds',
    '1800000030',
    '1800000030000',
    '1800000030000000',
    '1800000030.25',
    '2027-01-15 08:00:30.5+00',
    'the-lock',
    'lock:{the-lock}:queue',
  ])('stays if it is a flag, a time, or from lockbench: %j', (text) => expect(shown('value', text)).toBe(text));

  it.each([
    '42',
    '4711',
    '01701234567',
    '4111111111111111',
    '1700000000',
    '1800090000',
    '1984-03-02 00:00:00+00',
    'taken',
    'SECRET',
    'NX',
    'Sommer-2027!',
    'user1@example.com',
    '{"key":"the-lock","password":"summer"}',
    `the-lock:${'a:'.repeat(600)}`,
  ])('is replaced as a whole otherwise: %j', (text) => expect(shown('value', text)).toBe('<1>'));

  it('is a number only where the grammar has one', () => {
    expect(['4711', '-2.5', '47x11'].map((text) => shown('number', text))).toEqual(['4711', '-2.5', '<1>']);
  });
});

describe('a name', () => {
  it.each(['evt_1001', '*:*', 'segment.admin', 'tenant:12:order:12345', 'OrderLock:v2:ID', '/locks/größe', 'TTL 2s'])(
    'keeps its plain words and short numbers: %s',
    (text) => expect(shown('name', text)).toBe(text),
  );

  it.each([
    ['session:user1@example.com', 'session:<1>'],
    ['john.smith@example.com', '<1>'],
    ['order-123456', 'order-<1>'],
    ['call:555-123-4567', 'call:<1>'],
    ['+49 170 1234567', '<1>'],
    ['DE89 3704 0044 0532 0130 00', '<1>'],
    ['sk_live_abcdefghijklmnop', '<1>'],
    ['deadbeef-face-feed-beef-deadbeefface', '<1>'],
    ['sess_9f8a7b6c5d:V1StGXR8_Z5jdHi6B-myT:aBcDeFgH', 'sess_<1>:<2>:<3>'],
    ['the-lock.3f2504e0-4f89-11d3-9a0c-0305e82c3301-', 'the-lock.<1>-'],
  ])('loses the rest: %s', (text, expected) => expect(shown('name', text)).toBe(expected));

  it('is KEY for a lock of a benchmark', () => {
    const render = benchmarkRenderer('lockbench:0a1b2c3d:', [2000]);
    const texts = [render('name', 'a:lockbench:0a1b2c3d:1234567:b'), render('value', '2000'), render('name', 'KEYS')];
    expect(texts).toEqual(['a:KEY:b', '2000', 'KEYS']);
  });

  it('is numbered in a list, and not alone', () => {
    expect(shownNames(['b@x.org', 'k:a@x.org', 'k:b@x.org'])).toEqual(['<1>', 'k:<2>', 'k:<1>']);
    expect(shownName('k:a@x.org')).toBe('k:?');
  });
});

describe('a sample', () => {
  it.each([
    '2027-01-05',
    '2027-01-05T08:49:40.123+01:00',
    '05.01.2027 08:49',
    '1/5/27 8:49:40 PM',
    '20270105T084940Z',
    '[05/Jan/2027:08:49:40 +0000]',
    'Tue Jan 5 08:49:40 CET 2027',
    '1736066980',
    '1736066980123',
    '1736066980.25',
    '250',
    '-3',
    '120000',
    '0,25',
    '1,234.5',
    '1.5 s',
    '250ms',
    '1.23457E+17',
    'evt_1001',
  ])('shows a date, an amount or a plain key: %s', (text) => expect(shown('sample', text)).toBe(text));

  it.each([
    '+49 170 1234567',
    '01701234567',
    '2025550123',
    '06.12.34.56.78',
    '123-45-6789',
    '4111111111111111',
    'DE89 3704 0044 0532 0130 00',
    'DE89370400440532013000',
    'Jane Doe',
    'Bearer made.up',
    '08:49 call 01701234567',
    '2027-01-05 paid by Jane Doe',
    '1234 Mainst',
  ])('hides anything else: %s', (text) => expect(shown('sample', text)).toBe('<1>'));
});

describe('an error', () => {
  it.each([
    'relation "locks" does not exist',
    'duplicate key value violates unique constraint "locks_pkey"',
    "NOPERM User app has no permissions to run the 'client|setinfo' command",
    "TypeError: Cannot read properties of undefined (reading 'release')",
    "ModuleNotFoundError: No module named 'redis'",
    `can't take "the-lock", it's busy for '30s'`,
  ])('keeps its message and the names in it: %s', (text) => expect(shownError(text, supplied)).toBe(text));

  it.each([
    ['invalid input syntax for type integer: "Winter"', 'invalid input syntax for type integer: "?"'],
    ['bad json: "{"user": "ann", "pin": 4711}"', 'bad json: "?'],
    [`held by 'o'hara' since "today".`, `held by '?' since "?".`],
    [
      'unknown command `x`, with args beginning with: `ann`, `cut',
      'unknown command `x`, with args beginning with: `?`, `?',
    ],
    ['role "ann@example.com" does not exist', 'role "?" does not exist'],
    ['owner 9f86d081884c7d65 is gone\n  at x.js', 'owner TOKEN is gone'],
  ])('loses its quoted values: %s', (text, expected) => expect(shownError(text)).toBe(expected));
});

it('masks a known secret even where its position is harmless', () => {
  rememberPassword('wintertime');
  rememberPassword('908172');
  const texts = [shown('name', 'a:wintertime'), shown('code', 'wintertime'), shown('error', 'no wintertime')];
  expect([...texts, shown('number', '908172'), shown('sample', '908172')].join()).toBe('a:***,***,no ***,***,***');
});

describe('the unquoted text of an error', () => {
  it.each([
    [
      'quota exceeded for ann@example.com (+491701234567), card 4111 1111 1111 1111.',
      'quota exceeded for ? (+?), card ?.',
    ],
    ['call +49 170 123 4567, (555) 123-4567 or 555.123.4567', 'call ?, ? or ?'],
    ['Key (email)=(ann@example.com) exists, id=cus_NffrFeUfNV2Hib', 'Key (email)=(?) exists, id=cus_?'],
    ['connect ETIMEDOUT 10.120.33.4:5432 for account 1234567', 'connect ETIMEDOUT ?:5432 for account ?'],
  ])('hides the values in %s', (message, shown) => expect(shownError(message)).toBe(shown));

  it.each([
    'Error: connect ECONNREFUSED 127.0.0.1:6379',
    'MaxRetriesPerRequestError: attempt 3 of 10, 2 of 5 servers, PostgreSQL 15.18, code 40P01',
    'ERR_STREAM_WRITE_AFTER_END in ZREMRANGEBYSCORE at /app/lib/lock.js:370:28 and 20240101-lock.mjs:12',
    "TypeError: this.client.setAsync isn't a function",
    'timeout after 120000ms, waited 300000 ms at 2020-01-09T11:00:00.123Z',
  ])('keeps %s', (message) => expect(shownError(message)).toBe(message));

  it("keeps the run's own numbers and hosts", () => {
    rememberPasswords([{ host: '10.120.33.5', port: 6379, tls: false }]);
    const message = 'lease 120000 refused by 10.120.33.5:6379';
    expect([shownError(message, { durationsMs: [120_000] }), shownError(message)]).toEqual([
      message,
      'lease ? refused by 10.120.33.5:6379',
    ]);
  });
});
