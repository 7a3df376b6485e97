import { describe, expect, it } from 'vitest';
import { hasCollapsed, looksCollapsed } from './collapse.js';
import { conclude, type Evidence } from './conclude.js';
import { countedPairs, type WorkerSetResults } from './worker-set.js';
import { designFor, shortestBudgetMs } from './plan.js';
import { noisy, pairOf, repeated, setOf, type Changes } from './steady.testing.js';
import { hasEnoughPairs, stopReasonOf } from './stopping.js';
import { evidence, generationsOf, still } from './testing.js';

const floors = { throughput: 0.25, p50: 0.25, isStrict: true } as const;
const rule = { planned: 6, floors, seed: 1, inconclusiveFails: false };

/** Returns a set of workers on a noisy machine, whose baseline has 1,000 acquires in each window. */
function set(...counts: number[]): WorkerSetResults {
  const pairs = counts.map((locks) => pairOf({ locks }));
  return setOf(pairs, noisy);
}

const collapsed = set(20, 20, 20);

describe('a collapse', () => {
  it.each<[Changes, number, boolean]>([
    [{ locks: 199 }, 0.25, true],
    [{ locks: 200 }, 0.25, false],
    [{ locks: 1999, windowMs: 2000 }, 0.25, true],
    [{ locks: 0 }, 0.25, true],
    [{ locks: 124 }, 1, true],
    [{ locks: 125 }, 1, false],
  ])('is suspected for %j against 1,000 acquires in 200 ms, with the limit %s: %s', (candidate, throughput, is) => {
    expect(looksCollapsed([pairOf(candidate)], { ...floors, throughput })).toBe(is);
  });

  it.each<[string, WorkerSetResults[], boolean]>([
    ['two sets agree', [collapsed, collapsed], true],
    ['one set is alone', [set(...repeated(8, 20))], false],
    ['the second set is only 4 times slower', [set(...repeated(20, 1)), set(900, 1, 1, 1, 1, 1, 1, 900)], false],
    ['the first of five sets is only 4 times slower', [set(250, 250, 250), ...repeated(4, collapsed)], true],
    ['the interval reaches below 5 times', repeated(2, set(100, 150, 250)), false],
    ['there are too few windows for an interval', [set(20), set(20)], false],
  ])('if %s', (_, sets, isCollapse) => {
    expect(hasCollapsed(sets, floors, 1)).toBe(isCollapse);
  });

  it('is a confirmed regression, despite the noise and the time limit', () => {
    // On an overloaded core, the four clients of a slow lock finish together, and then not again for a while.
    const pairs = [42, 65, 69].map((locks, at) => pairOf({ locks: at === 0 ? 4 : 0 }, { locks }));
    const overloaded = evidence(repeated(2, setOf(pairs, noisy)), { floors, reachedLimitMs: 45_000 });
    const { metrics, verdict, invalid, confirmation } = conclude(overloaded);
    expect([verdict, invalid, metrics[0].verdict]).toEqual(['regression', [], 'regression']);
    expect(confirmation).toEqual({ alarmed: ['throughput'], confirmed: true, generations: 1, metrics });
  });

  it.each<[string, Partial<Evidence>]>([
    ['two locks are compared', { floors: { throughput: 0.25, p50: 0.25 } }],
    ['an accepted cost raises the limit', { floors: { ...floors, throughput: 12 } }],
    ['a server was restarted', { disturbances: { changes: ['primary was restarted'], doubts: [] } }],
  ])('has no verdict on a noisy machine if %s', (_, more) => {
    expect(conclude(evidence(repeated(6, collapsed), { floors, ...more })).verdict).toBe('invalid');
  });

  it('is found in a lock that is 100 times slower, and not in an equal one, on an overloaded machine', () => {
    const isFound = (times: number, seed: number): boolean => {
      const sets = generationsOf({ ...still, effect: Math.log(times), generations: 6, slices: 3, noise: 1 }, seed);
      return sets.some((_, at) => hasCollapsed(sets.slice(0, at + 1), floors, seed));
    };
    const seeds = Array.from({ length: 500 }, (_, at) => at);
    expect(seeds.filter((seed) => isFound(1, seed))).toEqual([]);
    expect(seeds.filter((seed) => !isFound(100, seed))).toEqual([]);
  });
});

describe('the time limit', () => {
  it.each<[string, WorkerSetResults[], boolean, string | null]>([
    ['does not matter for a confirmed collapse', [collapsed, collapsed], false, 'collapse'],
    ['waits for the confirmation of a collapse', [collapsed], true, null],
    ['ends the measurement of a smaller slowdown', [collapsed, set(400, 400, 400)], true, 'time limit'],
    ['ends nothing before it is reached', [collapsed, set(400, 400, 400)], false, null],
    ['keeps a clear result', [setOf(repeated(4, pairOf()))], true, 'decided'],
  ])('%s', (_, sets, isOverdue, reason) => {
    expect(stopReasonOf(sets, rule, isOverdue)).toBe(reason);
  });

  it.each<[number[], boolean, boolean]>([
    [[20, 20], true, false],
    [[20, 20, 20], false, true],
    [[400], true, true],
    [[400, 400, 400], false, false],
    [[], true, false],
  ])('leaves a set of workers at the windows %j (overdue: %s): %s', (counts, isOverdue, isEnough) => {
    expect(hasEnoughPairs(set(...counts).pairs, floors, isOverdue)).toBe(isEnough);
  });
});

it('the shortest budget has room for one pair of long windows in each round', () => {
  expect(designFor(shortestBudgetMs(50, true), 50, true)).toMatchObject({ generations: 6, slices: 1, sliceMs: 1000 });
});

// Each word is one pair of windows, and names the locks in whose window a stall was seen.
it.each([
  ['- c b bc -', [0, 4]],
  ['c c c', [0, 1, 2]],
  ['b b b', [0, 1, 2]],
  ['c bc c c', [0, 2, 3]],
  ['c c', []],
  ['c c c -', [3]],
  ['c b c c', []],
  ['bc bc bc', []],
])('with the stalls "%s", the pairs %j count', (stalls, counted) => {
  const timed = stalls.split(' ').map((word, at) => ({
    pair: pairOf({ locks: at }),
    stalled: { baseline: word.includes('b'), candidate: word.includes('c') },
  }));
  expect(countedPairs(timed).map(({ candidate }) => candidate.locks)).toEqual(counted);
});
