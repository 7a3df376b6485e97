/** The exact limits of a gap, in which a lock is free although a client waits. */
import { describe, expect, it } from 'vitest';
import { rowFlags, type Wait } from '../../../contract/index.js';
import { ns, waited } from '../outcomes.testing.js';
import { historyOf, type Step } from '../testing.js';
import { GapFinder, WorstKeyGaps } from './gaps.js';

function held(enter: number, leave: number, more: Partial<Step> = {}): Step {
  return { contender: 1, enter, leave, validUntil: enter + 2000, ...more };
}

/** Searches the first second for gaps of at least 100 ms. */
function searched(steps: Step[], waits: Wait[]): GapFinder {
  const history = historyOf(steps, { waits });
  const finder = new GapFinder(history, { leastNs: 100e6, windowNs: [ns(0), ns(1000)] });
  for (const block of history.rows.blocks()) finder.rows(block);
  finder.close();
  return finder;
}

const always = [waited(0, 1000)];
const crashed = { flags: rowFlags.open };

describe('the longest gap', () => {
  it.each<[string, Step[], Wait[], [fromMs: number, toMs: number] | null]>([
    ['is as long as the limit', [held(100, 1000)], always, [0, 100]],
    ['is missing below the limit', [held(99, 1000)], always, null],
    ['is missing if the wait is below the limit', [held(500, 1000)], [waited(401, 500)], null],
    ['is the first of two equal ones', [held(200, 300), held(500, 1000)], always, [0, 200]],
    ['is the longer of two', [held(200, 300), held(501, 1000)], always, [300, 501]],
    ['begins with the request of the next holder', [held(500, 1000, { acquireMs: 130 })], [], [370, 500]],
    ['ends with the measurement', [held(1400, 1500, { acquireMs: 700 })], [], [700, 1000]],
    ['begins when a lease ends before its job', [held(0, 900, { validUntil: 600 })], always, [600, 1000]],
    ['begins when the last of two holders stops', [held(0, 700), held(10, 20)], always, [700, 1000]],
    ['begins after the lease of a dead holder', [held(0, 50, { ...crashed, validUntil: 600 })], always, [600, 1000]],
    [
      'includes a dead holder without a lease',
      [held(20, 900, { ...crashed, validUntil: Infinity })],
      always,
      [20, 1000],
    ],
    ['is not ended by a request without an answer', [held(400, 400, { flags: rowFlags.unknown })], always, [0, 1000]],
    ['is not ended by a grant of another key', [held(400, 500, { key: 1 })], always, [0, 1000]],
    ['joins waits that touch, in any order', [], [waited(300, 450), waited(100, 300)], [100, 450]],
    [
      'is not cut short by a wait inside another',
      [],
      [waited(100, 600), waited(200, 300), waited(550, 700)],
      [100, 700],
    ],
    ['does not join waits with a pause', [], [waited(100, 300), waited(301, 650), waited(700, 850)], [301, 650]],
    ['is the first of two equal waits', [], [waited(100, 300), waited(400, 600)], [100, 300]],
  ])('%s', (_, steps, waits, span) => {
    expect(searched(steps, waits).longest).toEqual(span && { key: 0, fromNs: ns(span[0]), toNs: ns(span[1]) });
  });

  it('is found for a key that nobody ever got', () => {
    const { longest } = searched([held(0, 1000)], [waited(200, 700, 3), waited(0, 900)]);
    expect(longest).toEqual({ key: 3, fromNs: ns(200), toNs: ns(700) });
  });
});

it('counts the clients that wait at the end of a gap', () => {
  const steps = [
    held(300, 310, { acquireMs: 180 }),
    held(320, 330, { acquireMs: 250 }),
    // This client begins to wait when the gap ends.
    held(340, 1000, { acquireMs: 40 }),
  ];
  const waits = [waited(90, 300, 1), waited(130, 299), waited(140, 300), waited(150, 380), waited(300, 390)];
  expect(searched(steps, waits).ofKey.get(0)).toEqual({
    gaps: 1,
    ms: 230,
    shortestMs: 230,
    longestMs: 230,
    waiting: 4,
  });
});

it('adds a long wait to each gap that it spans', () => {
  const steps = [held(150, 200), held(500, 1000, { acquireMs: 470 })];
  expect(searched(steps, []).ofKey.get(0)).toEqual({ gaps: 2, ms: 420, shortestMs: 120, longestMs: 300, waiting: 1 });
});

it.each([
  [true, 100, 500.5, 0],
  [true, 200, 499.5, 0],
  [false, 99, 500, 0],
  [false, 200, 501, 0],
  [false, 200, 499, 0],
  [false, 200, 500, 1],
])('an attempt ends the wait from 100 to 500 ms: %s for %d to %d ms on key %d', (isLast, fromMs, toMs, key) => {
  const finder = searched([], [waited(0, 20), waited(100, 500)]);
  expect(finder.isLastAttempt(key, { fromNs: ns(fromMs), toNs: ns(toMs) })).toBe(isLast);
});

describe('the key with the worst gaps', () => {
  function worstOf(steps: Step[], waits: Wait[], ttlMs: number, retryMaxMs = 10): ReturnType<WorstKeyGaps['result']> {
    const history = historyOf(steps, { waits });
    const watch = new WorstKeyGaps(history, { ttlMs, retryMaxMs });
    for (const block of history.rows.blocks()) watch.rows(block);
    return watch.result();
  }

  it.each([
    [250, 100, 10],
    [400, 800, 10],
    [600, 800, 300],
  ])('needs a gap of %d ms with a TTL of %d ms and retries after %d ms', (leastMs, ttlMs, retryMaxMs) => {
    expect(worstOf([], [waited(0, leastMs)], ttlMs, retryMaxMs)?.ms).toBe(leastMs);
    expect(worstOf([], [waited(0, leastMs - 1)], ttlMs, retryMaxMs)).toBeNull();
  });

  it.each<[string, number, Step[], Wait[]]>([
    ['a failed wait of 90 % of the TTL', 1, [], [waited(1000, 1900)]],
    ['a shorter failed wait', 0, [], [waited(1000, 1899)]],
    ['a successful wait of 90 % of the TTL', 1, [held(3000, 3010, { acquireMs: 900 })], []],
    ['a shorter successful wait', 0, [held(3000, 3010, { acquireMs: 899 })], []],
    ['a wait whose last attempt is long', 1, [held(3000, 3010, { acquireMs: 900 })], [waited(2050, 3000)]],
    ['a request without an answer', 0, [held(3000, 3000, { acquireMs: 900, flags: rowFlags.unknown })], []],
    ['a wait for another key', 0, [], [waited(0, 950, 1)]],
  ])('counts %s as %d waits for a whole lease', (_, count, steps, waits) => {
    const gap = [waited(5000, 5600), waited(5600, 6200)];
    expect(worstOf(steps, [...waits, ...gap], 1000)).toMatchObject({ key: 0, leaseLongWaits: count });
  });
});
