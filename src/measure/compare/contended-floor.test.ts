import { expect, it } from 'vitest';
import { floorFor } from './contended-floor.js';
import { plan } from './testing.js';

const floor = { throughput: 0.25, p50: 0.25, isStrict: true, source: '' } as const;
const hot = { ...plan, keys: 1, contenders: 4, holdMs: 0, candidate: { ...plan.candidate, env: [] } };

it.each([
  ['a lock file under contention', hot, 1, true],
  ['jobs that take time', { ...hot, holdMs: 2 }, 0.25, true],
  ['free keys', { ...hot, keys: null }, 0.25, undefined],
  ['built-in locks', { ...hot, candidate: plan.candidate }, 0.25, undefined],
])('the limits for %s', (_, compared, ...limits) => {
  const { throughput, skipsMedian } = floorFor(compared, floor);
  expect([throughput, skipsMedian]).toEqual(limits);
});
