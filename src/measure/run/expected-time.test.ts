import { expect, it } from 'vitest';
import { silent, type Tick } from '../../base/observer.js';
import { rangeText, type TimeRange } from '../../base/time-range.js';
import { openCatalogue } from '../../plan/catalogue.js';
import type { RawOptions } from '../../plan/options.js';
import { resolvePlan } from '../../plan/resolve.js';
import { expectedTime } from './expected-time.js';
import { RunClock } from './run-clock.js';

const catalogue = await openCatalogue({});
const planOf = (options: RawOptions = {}) =>
  resolvePlan({ strategy: 'single', keys: 1, warmup: '1s', duration: '10s', ...options }, catalogue, 1);
const added = (time: TimeRange | null): number[] => time!.map((ms, at) => ms - expectedTime([planOf()])![at]);

it.each<[string, RawOptions, number[]]>([
  ['a longer measurement', { duration: '30s' }, [20_000, 20_000]],
  ['a longer warm-up', { warmup: '5s' }, [4000, 4000]],
  ['the automatic warm-up', { warmup: undefined }, [1000, 5000]],
  ['a drain that may wait longer', { wait: '15s' }, [0, 10_000]],
])('includes %s', (_, options, ms) => expect(added(expectedTime([planOf(options)]))).toEqual(ms));

it('includes the simulation of an adapter once for a whole sweep', () => {
  const plan = { ...planOf(), strategies: [{ ...planOf().strategies[0], file: 'lock.mjs', env: [] }] };
  const [first, later] = [false, true].map((isSearched) => expectedTime([plan, plan], isSearched ? 'none' : 'search')!);
  expect([first[0] - later[0], first[1] - later[1]]).toEqual([3000, 30_000]);
});

it('allows each of three failovers to end as soon as it is decided', () => {
  const [leastMs, mostMs] = expectedTime([
    planOf({ strategy: 'failover', fault: 'failover', ttl: '1s', duration: undefined }),
  ])!;
  expect(leastMs).toBeGreaterThan(3 * 11_000);
  expect(leastMs).toBeLessThan(3 * 15_000);
  expect(mostMs).toBeGreaterThan(3 * 37_000);
});

it('gives no estimate for a number of operations', () => {
  expect(expectedTime([planOf({ operations: 100 })])).toBeNull();
});

it.each<[TimeRange, string]>([
  [[20_000, 24_000], 'about 22 s'],
  [[20_000, 30_000], '20 to 30 s'],
  [[300_000, 540_000], '5 to 9 min'],
])('%j ms is %s', (range, text) => expect(rangeText(range)).toBe(text));

it.each([
  ['2s', true],
  ['10min', false],
])('reports the progress of the whole run, halfway through 2 × %s', (duration, isRough) => {
  const clock = new RunClock(planOf({ duration, repeat: 2 }));
  const ticks: Tick[] = [];
  clock.finished('setup');
  clock.finished('chosen');
  clock.observe({ ...silent, tick: (one) => ticks.push(one) }, 'chosen').tick({ label: 'single' } as Tick);
  expect(ticks).toMatchObject([{ isRough, doneShare: expect.closeTo(0.48, 1) }]);
});
