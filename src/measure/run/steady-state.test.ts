import { expect, it } from 'vitest';
import { isSteady, sampleEveryMs } from './steady-state.js';

/** Returns the time at which a worker with this speed is steady. Null if it is not within 10 s. */
function steadyAtMs(rateHzAt: (ms: number) => number): number | null {
  const samples = [{ atMs: 0, locks: 0 }];
  for (let atMs = sampleEveryMs; atMs <= 10_000; atMs += sampleEveryMs) {
    samples.push({ atMs, locks: samples.at(-1)!.locks + (rateHzAt(atMs) * sampleEveryMs) / 1000 });
    if (isSteady(samples)) return atMs;
  }
  return null;
}

it.each([
  ['is warm at once', () => 20_000, 500],
  ['becomes faster after a second', (ms: number) => (ms <= 1000 ? 1000 : 4000), 1750],
  ['triples its speed within 8 s', (ms: number) => 2500 + Math.min(ms, 8000) / 1.6, null],
  ['is slow', () => 50, 2500],
  ['keeps becoming faster', (ms: number) => 10 * ms, null],
])('the warm-up of a lock that %s', (_, rateHzAt, ms) => expect(steadyAtMs(rateHzAt)).toBe(ms));

it.each([
  ['is 2.9 % faster than before', [0, 1000, 2000, 3000, 4058], true],
  ['is 3.1 % faster than before', [0, 1000, 2000, 3000, 4062], false],
  ['has 4,000 locks', [0, 1000, 2000, 3000, 4000], true],
  ['has 3,999 locks', [0, 1000, 2000, 3000, 3999], false],
  ['is back at its best speed', [0, 1000, 2000, 2100, 2200, 3200, 4200], true],
])('a worker that %s (locks: %j) is warm: %s', (_, counts, expected) => {
  expect(isSteady(counts.map((locks, at) => ({ locks, atMs: at * sampleEveryMs })))).toBe(expected);
});
