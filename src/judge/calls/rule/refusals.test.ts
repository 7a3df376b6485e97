import { expect, it } from 'vitest';
import type { Run, Step } from '../record.js';
import { answerItem } from './items.js';
import { isRefused } from './refusals.js';

const nothing = { value: null, error: null };

/** Parses "verb target values → reply". Upper case is SQL, and the target `f()` is a function in the database. */
function stepOf(line: string): Step {
  const [request, text = '1'] = line.split(' → ');
  const [verb, target, ...values] = request.toLowerCase().split(' ');
  return {
    caller: 0,
    server: /^[A-Z]/.test(line) ? 'PostgreSQL' : 'Redis',
    access: { verb, target, reads: [], writes: verb === 'select' && target !== 'f()' ? [] : [target] },
    commands: [[verb, target, ...values]],
    result: { text, error: null, isEmpty: text === '0' || text === 'nil' },
  } as never;
}

const runOf = (steps: string): Run => ({ steps: steps.split('; ').map(stepOf), answers: [nothing] }) as never;

it.each([
  ['stops without the lock', 'set lock; UPDATE a; del lock', 'set lock → nil', true],
  ['stops at a lock in a set', 'sadd locks; hset a; srem locks', 'sadd locks → 0', true],
  ['stops at a lock that counts', 'incr lock; UPDATE a; decr lock → 0', 'incr lock → 2; decr lock', true],
  ['loses a conditional update', 'UPDATE a', 'UPDATE a → 0', true],
  ['loses a transaction on Redis', 'hset a', 'hset a → nil', true],
  ['logs its conflict', 'UPDATE a; INSERT log done', 'UPDATE a → 0; INSERT log conflict', true],
  ['skips its work, and logs as always', 'INSERT locks; UPDATE a; INSERT log', 'INSERT locks → 0; INSERT log', true],
  ['ignores a conflict', 'UPDATE a; INSERT b 1800000000001', 'UPDATE a → 0; INSERT b 1800000000002', false],
  ['overwrites a field', 'hset a', 'hset a → 0', false],
  ['writes by a script without a reply', 'script a → nil', 'script a → nil', false],
  ['writes by a function', 'SELECT a; SELECT f()', 'SELECT a; SELECT f()', false],
  ['reads a row, and writes a key', 'SELECT a; set sum', 'SELECT a; set sum', false],
])('tells whether a call was refused that returns nothing and %s', (_, asFirst, atOnce, expected) => {
  const answer = answerItem('work', nothing);
  const others = runOf(asFirst).steps.map((step) => ({ ...step, caller: 1 }));
  const run = { ...runOf(atOnce), steps: [...others, ...runOf(atOnce).steps] };
  expect(isRefused(run, 0, answer, [answer, answer], runOf(asFirst))).toBe(expected);
});
