import { expect, it } from 'vitest';
import { blended, patternOf, withoutTokens } from './message-patterns.js';

it.each([
  ['owner 3f2504e0-4f89-11d3-9a0c-0305e82c3301 is gone', 'owner TOKEN is gone'],
  ['token 9f86d081884c7d659a2feaa0c55ad015', 'token TOKEN'],
  ['id k3j9x0qzlm', 'id TOKEN'],
  ['id V1StGXR8_Z5jdHi6B-myT', 'id TOKEN'],
  ['read ECONNRESET from redlock-v5 after 12000000ms', 'read ECONNRESET from redlock-v5 after 12000000ms'],
  ['ExecutionError: failed\n    at retry (lock.js:3:1)', 'ExecutionError: failed'],
  ['x '.repeat(200), `${'x '.repeat(150)}…`],
])('the message %j is shown as %j', (message, shown) => expect(withoutTokens(message)).toBe(shown));

it('messages that differ only in numbers are one kind, which keeps the numbers that they share', () => {
  const [first, second, third] = [7, 12.5, 7].map((ms) => `NOPERM: No luck in 10 attempts and ${ms}ms`);
  const combined = blended(blended(first, second), third);
  expect(combined).toBe('NOPERM: No luck in 10 attempts and Nms');
  expect(new Set([first, second, combined].map(patternOf)).size).toBe(1);
  expect(patternOf('NOPERM: No luck')).not.toBe(patternOf(first));
});
