import { expect, it } from 'vitest';
import { longestClearMs, StarvationWatch } from './starvation.js';

it.each([
  ['beside one busy thread', 500, 500, false],
  ['beside three busy threads', 250, 750, false],
  ['beside nine busy threads', 100, 900, true],
  ['that mostly sleeps', 10, 160, false],
])('a thread %s runs %d ms and waits %d ms in each second. Starved: %s', (_, cpuMs, queuedMs, isStarved) => {
  let second = 0;
  const watch = new StarvationWatch(1000, () => [{ cpuNs: second * cpuMs * 1e6, queuedNs: second * queuedMs * 1e6 }]);
  for (; second <= 3; second += 0.5) watch.look(second * 1e9);
  expect(watch.periods).toEqual(isStarved ? [{ fromNs: 0, toNs: 3e9 }] : []);
});

it('finds the longest time between periods that overlap, in any order', () => {
  const period = (fromMs: number, toMs: number) => ({ fromNs: fromMs * 1e6, toNs: toMs * 1e6 });
  expect(longestClearMs(period(10, 100), [period(80, 90), period(0, 50), period(20, 30), period(500, 600)])).toBe(30);
});
