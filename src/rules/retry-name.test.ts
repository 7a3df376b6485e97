import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { defaultRetry, meanRetryMs, usualBackoff } from '../contract/index.js';
import { parseRetry } from '../plan/retry-text.js';
import { mostReplayedCommands } from './replay.js';
import { formatRetry, longestSleepMs, type Waiter } from './retry-name.js';

it('polls by default like the generated locks', () => {
  const code = readFileSync(new URL('../../../docs/code/with-lock.ts', import.meta.url), 'utf8');
  expect(code).toContain(`export const retryMs = ${meanRetryMs};`);
  expect(formatRetry(defaultRetry)).toBe(`uniform:${meanRetryMs / 2}ms-${1.5 * meanRetryMs}ms`);
  expect(parseRetry('full-jitter')).toEqual({ value: { kind: 'full-jitter', minMs: 5, maxMs: 500 } });
});

it.each<[string, Partial<Waiter>, number]>([
  ['a built-in lock', { file: null }, 30],
  ['a tuned library', { options: { profile: 'tuned' } }, 30],
  ['a library with its own settings', { options: { profile: 'default' } }, 500],
  ["a user's lock", { file: './ours.mjs' }, 500],
  ["a user's lock with --retry", { file: './ours.mjs', retry: { ...defaultRetry, maxMs: 40 } }, 40],
  ['a backoff', { retry: usualBackoff }, 500],
])('a waiter of %s can sleep while its key is free', (_, waiter, ms) => {
  expect(longestSleepMs({ retry: defaultRetry, options: {}, ...waiter })).toBe(ms);
});

it('lets a replay poll as long as it could back off', () => {
  expect([defaultRetry, { ...defaultRetry, limit: 0 }].map(mostReplayedCommands)).toEqual([2_500_000, 200_000]);
});
