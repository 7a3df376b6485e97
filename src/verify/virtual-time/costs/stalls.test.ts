import { expect, it } from 'vitest';
import { hasSleptThrough } from './stalls.js';

it.each([
  ['slept until its timer ended', { startMs: 50, endMs: 300.4 }, true],
  ['was woken before its timer ended', { startMs: 50, endMs: 500 }, false],
  ['was woken, and then waited for a random delay', { startMs: 101, endMs: 300 }, false],
])('tells whether a waiter %s', (_, timer, hasSlept) => {
  expect(hasSleptThrough(100, 300, [timer])).toBe(hasSlept);
});
