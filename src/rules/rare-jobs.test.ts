import { expect, it } from 'vitest';
import type { Hold, ThresholdPlan } from '../contract/index.js';
import { parseHold } from './hold.js';
import { sameKeyShare } from './keys.js';
import { rareJobsFor, type JobLoad } from './rare-jobs.js';

// About 0.2 % of the jobs take 800 ms. Each one delays the requests of 700 ms by more than the limit.
const hold = parseHold('p50=1ms,p99.79=4ms,p99.8=800ms,max=800ms') as Hold;
const load: JobLoad = { ...hold, rateHz: 80, clients: 4, thinkMs: 10, keys: 1, keyChoice: 'uniform' };
const threshold = { metric: 'wait.p99', operator: '<', limit: 100_000 } as const;

it('needs seven times the jobs among which one is long', () => {
  const rare = rareJobsFor(threshold, load)!;
  expect(rare.leastMs).toBeCloseTo(720);
  expect(rare.neededJobs / (7 / 0.002)).toBeCloseTo(1, 1);
});

it.each<[string, Partial<ThresholdPlan>, Partial<JobLoad>, boolean]>([
  ['delay 1.1 % of the requests', {}, { rateHz: 8 }, true],
  ['delay 0.9 % of the requests', {}, { rateHz: 6.4 }, false],
  ['delay 11 % and a p90 is limited', { metric: 'response.p90' }, {}, true],
  ['delay 11 % and a median is limited', { metric: 'wait.p50' }, {}, false],
  ['block one of 20 keys', {}, { keys: 20 }, false],
  ['are within the limit', { limit: 800_000 }, {}, false],
  ['delay 4 other clients of a closed loop', {}, { rateHz: null, clients: 5 }, false],
  ['delay 6 other clients of a closed loop', {}, { rateHz: null, clients: 7 }, true],
  ['delay clients that mostly think', {}, { rateHz: null, clients: 7, thinkMs: 5000 }, false],
  ['delay the service of only 3 other clients', { metric: 'service.p99' }, {}, false],
  ['cannot delay a release', { metric: 'release.p99' }, {}, false],
  ['cannot break a lower limit', { operator: '>' }, {}, false],
  ['are not asked for by a mean', { metric: 'wait.mean' }, {}, false],
])('long jobs that %s', (_, changes, more, areNeeded) => {
  expect(rareJobsFor({ ...threshold, ...changes }, { ...load, ...more }) !== null).toBe(areNeeded);
});

it.each([
  ['own', 8, 0],
  ['uniform', 1, 1],
  ['uniform', 8, 1 / 8],
  ['hot', 2, 0.95 ** 2 + 0.05 ** 2],
  ['zipf', 2, (1 + 0.5035 ** 2) / 1.5035 ** 2],
] as const)('two clients with %s choice among %i keys meet with the probability %d', (choice, keys, share) => {
  expect(sameKeyShare(choice, keys)).toBeCloseTo(share, 3);
});
