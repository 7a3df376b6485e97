import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { RedisLockKind } from '../../contract/index.js';
import { commonPattern } from './commands.js';
import { Locks, type OnReply } from './locks.js';
import { part, Stopwatch } from './stopwatch.js';
import { loadSqlParser } from '../../base/sql/parse-sql.js';

await loadSqlParser();

let clockMs = 0;
beforeEach(() => {
  clockMs = 0;
  vi.spyOn(process, 'hrtime').mockImplementation(() => [0, clockMs * 1e6]);
});
afterEach(() => vi.restoreAllMocks());

const order: RedisLockKind = { pattern: 'order:*', take: 'set', success: 'some', release: 'del', ttlMs: null };

/** A number is a pause in ms. A request takes 1 ms, and its reply follows an arrow. Commands of Redis are in lower case. */
function runTestCase(...steps: readonly (string | number)[]): { readonly parts: Record<string, number>; locks: Locks } {
  const [locks, call] = [new Locks([order]), new Stopwatch('pay', true)];
  for (const step of steps) {
    if (typeof step === 'number') {
      clockMs += step;
      continue;
    }
    const [request, reply = '"OK"'] = step.split(' → ') as [string, string?];
    const [verb, ...args] = request.split(' ');
    const onReply: OnReply = /^[a-z]/.test(request)
      ? locks.command(call, verb!, args)
      : locks.statement(call, request, [7]);
    clockMs += 1;
    onReply(JSON.parse(reply));
  }
  locks.end(call);
  call.tick();
  const parts = Object.entries(part).map(([name, at]) => [name, call.partsMs[at]!] as const);
  return { parts: Object.fromEntries(parts.filter(([, ms]) => ms > 0)), locks };
}

const take = 'set order:1 x NX PX 100';
const row = 'SELECT * FROM orders WHERE id = $1 FOR UPDATE';

describe('the time of a call', () => {
  it.each<[string, (string | number)[], Record<string, number>]>([
    [
      'sleeps between attempts are waiting',
      [`${take} → null`, 20, take, 5, 'del order:1'],
      { lockWait: 22, holding: 6 },
    ],
    ['work after the last attempt is no waiting', [`${take} → null`, 20], { lockWait: 1, rest: 20 }],
    ['SET without NX takes no lock', ['set order:1 data', 20], { database: 1, rest: 20 }],
    [
      'a row lock ends with the commit',
      ['BEGIN', row, 5, 'COMMIT', 20],
      { database: 1, lockWait: 1, holding: 6, rest: 20 },
    ],
    ['a row lock outside a transaction ends at once', [row, 20], { lockWait: 1, rest: 20 }],
    [
      'a savepoint and a second transaction do not end it',
      ['BEGIN', row, 'ROLLBACK TO SAVEPOINT one', 'START TRANSACTION', 'COMMIT', 5, 'ROLLBACK', 20],
      { database: 1, lockWait: 1, holding: 9, rest: 20 },
    ],
    [
      'one request can begin and lock',
      ['/* pay */ BEGIN; SELECT pg_advisory_xact_lock(7)', 5, "SELECT 'a; commit'", '-- done\nCOMMIT', 20],
      { lockWait: 1, holding: 7, rest: 20 },
    ],
    [
      'a lock of the session outlasts the commit',
      ['BEGIN', 'SELECT pg_advisory_lock($1)', 'COMMIT', 5, 'SELECT pg_advisory_unlock($1)', 20],
      { database: 1, lockWait: 1, holding: 7, rest: 20 },
    ],
    [
      'a refused advisory lock is not held',
      ['SELECT pg_try_advisory_lock($1) → [{"a":false}]', 5],
      { lockWait: 1, rest: 5 },
    ],
    [
      'SKIP LOCKED holds the row that it finds',
      ['BEGIN', `${row} SKIP LOCKED → [{}]`, 5, 'COMMIT'],
      { database: 2, holding: 6 },
    ],
    ['SKIP LOCKED can find none', ['BEGIN', `${row} SKIP LOCKED → []`, 5, 'COMMIT'], { database: 3, rest: 5 }],
    [
      'polling with SKIP LOCKED is no waiting',
      [`${row} SKIP LOCKED → []`, 20, `${row} SKIP LOCKED → [{}]`],
      { database: 2, rest: 20 },
    ],
    ['a request with SKIP LOCKED can wait for another lock', [`${row} SKIP LOCKED; ${row}`], { lockWait: 1 }],
    [
      'a rollback to a savepoint ends later locks',
      ['BEGIN', 'SAVEPOINT one', row, 'ROLLBACK TO SAVEPOINT one', 20, 'COMMIT'],
      { database: 3, lockWait: 1, holding: 1, rest: 20 },
    ],
    [
      'one statement ends all advisory locks',
      ['SELECT pg_advisory_lock($1)', 'SELECT pg_advisory_unlock_all()', 20],
      { lockWait: 1, holding: 1, rest: 20 },
    ],
  ])('%s', (_, steps, parts) => {
    expect(runTestCase(...steps).parts).toEqual(parts);
  });
});

it.each<[string, (string | number)[], number]>([
  ['a job within the TTL', [99], 0],
  ['a job beyond the TTL', [101], 1],
  ['a renewal in time', [80, 'pexpire order:1 100 → 1', 80], 0],
  ['a renewal that fails', [80, 'pexpire order:1 100 → 0', 80], 1],
  ['a late renewal', [120, 'pexpire order:1 100 → 1', 10], 1],
])('counts the overruns of %s', (_, steps, overruns) => {
  expect(runTestCase(take, ...steps, 'del order:1').locks.counts.get('order:*')).toMatchObject({
    overruns,
    ttlMs: 100,
  });
});

it('counts an advisory lock whose unlock returns false', () => {
  const { locks } = runTestCase('SELECT pg_advisory_lock($1)', 'SELECT pg_advisory_unlock($1) → [{"a":false}]');
  expect(locks.counts.get('advisory lock *')?.unreleased).toBe(1);
});

describe('a key that its call has not released', () => {
  /** The call ends 5 ms after it has taken the key. Returns the counts 2 s later. */
  function after(
    action: (locks: Locks, call: Stopwatch) => void,
    seesReleases = true,
  ): readonly [unreleased: number, heldMs: number] {
    const [locks, call] = [
      seesReleases ? runTestCase('set order:2 x NX', 'del order:2').locks : new Locks([order]),
      new Stopwatch('pay', true),
    ];
    clockMs = 0;
    locks.command(call, 'set', take.split(' ').slice(1))('OK');
    clockMs = 5;
    locks.end(call);
    clockMs = 20;
    action(locks, call);
    clockMs = 2000;
    locks.finish();
    return [locks.counts.get('order:*')!.unreleased, locks.keys.get('order:1')!.heldMs];
  }

  it('is held until its lease ends', () => expect(after(() => {})).toEqual([1, 100]));
  it('can be released after the call', () =>
    expect(after((locks, call) => locks.command(call, 'del', ['order:1'])(1))).toEqual([0, 20]));
  it('can be released by background work', () =>
    expect(after((locks) => locks.outside('del', ['order:1']))).toEqual([0, 20]));
  it('is not blamed if the next call gets it early', () => {
    const next = (locks: Locks): void =>
      locks.command(new Stopwatch('pay', true), 'set', take.split(' ').slice(1))('OK');
    expect(after(next)).toEqual([0, 0]);
  });
  it('is not blamed if no release was ever seen', () => expect(after(() => {}, false)).toEqual([0, 0]));
});

it.each([
  ['cron', 'cron', 'cron'],
  ['user:ann:lock', 'user:bob:lock', 'user:*:lock'],
  ['lock:ann@example.com', 'lock:andy@example.com', 'lock:*'],
  ['lock:ann', 'lock:ann:smith', 'lock:*'],
  ['lock:ann:smith', 'lock:ann', 'lock:*'],
  ['lock_ann', 'lock_andy', 'lock_*'],
  ['ann.lock', 'bob.lock', '*.lock'],
])('the keys %s and %s have the pattern %s', (one, other, pattern) => {
  expect(commonPattern(one, other)).toBe(pattern);
});
