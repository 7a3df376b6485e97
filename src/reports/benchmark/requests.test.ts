import { expect, it } from 'vitest';
import type { PlannedRequests } from '../../contract/index.js';
import { faultTexts, lostRequestsText } from './requests.js';
import { fault, run, series } from './testing.js';

const all = { asked: 100, succeeded: 100, gaveUp: 0, failed: 0, open: 0 };

it('names each way in which requests were lost, and is silent if none was', () => {
  const requests = { asked: 3000, succeeded: 2974, gaveUp: 23, failed: 2, open: 1 };
  expect(lostRequestsText(run('single', { requests }))).toEqual([
    'of 3,000 requests, 2,974 succeeded, 23 gave up waiting for a lock, 2 failed and 1 was still open after the run',
  ]);
  expect(lostRequestsText(run('single', { requests: all }))).toEqual([]);
});

it('tells what a fault did to the requests that were planned while it lasted', () => {
  const points = series([100, 100, 0, 200]).map((point, at) => ({
    ...point,
    tMs: 1000 * (at + 1),
    planned: { ...all, maxUs: 2000, ...(at === 2 && { maxUs: 800_000, succeeded: 95, gaveUp: 5 }) } as PlannedRequests,
  }));
  const freeze = fault({ name: 'freeze', startedMs: 2100, healedMs: 2900, longestGap: null });
  const faults = [freeze, { ...freeze, effective: false }];
  expect(faultTexts(run('single', { series: points, faults, seriesRound: freeze.round }))).toEqual([
    'the fault freeze (master 2, master 4) ran from 2.10s to 2.90s, and in that time requests took up to 800ms (before it: 2.00ms), and 5 gave up waiting for a lock',
  ]);
});
