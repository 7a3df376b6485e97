import { expect, it } from 'vitest';
import type { SeriesPoint } from '../../contract/index.js';
import { onlyGrants, fault, run } from '../../reports/benchmark/testing.js';
import { missedRateBeforeFault } from './run-validity.js';
import { heldTwice } from './assessment.testing.js';

/** Returns one point for each second, with 100 new requests. */
function seriesOf(grantsEachSecond: readonly number[]): SeriesPoint[] {
  const requests = { asked: 100, succeeded: 100, gaveUp: 0, failed: 0, open: 0, minUs: 1, meanUs: 1, maxUs: 1 };
  let backlog = 0;
  return grantsEachSecond.map((grants, at) => {
    backlog += requests.asked - grants;
    return { ...onlyGrants, tMs: 1000 * (at + 1), grants, planned: { ...requests, backlog } };
  });
}

it.each([
  [[100, 100, 0, 0], false],
  [[50, 50, 50, 50], true],
])('grants of %j missed the rate before a fault at 2s: %s', (grants, isMissed) => {
  const load = { shape: 'rate', targetHz: 100, achievedHz: 50 };
  const faults = [{ ...fault(), startedMs: 2000 }];
  expect(missedRateBeforeFault(run('single', { load, faults, series: seriesOf(grants) }))).toBe(isMissed);
});

it('clients that never share a key do not show that a lock is never held twice', () => {
  const shared = run('single', { detectionPower: null });
  expect(heldTwice(shared)).toBe('never');
  expect(heldTwice({ ...shared, contenders: 1 })).toBe('not decided');
  expect(heldTwice({ ...shared, keyChoice: 'own' })).toBe('not decided');
});
