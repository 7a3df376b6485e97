import { describe, expect, it } from 'vitest';
import { defaultRetry, type LockTest, type RunResult, type ThresholdPlan } from '../../contract/index.js';
import { run } from '../../reports/benchmark/testing.js';
import { whyLossHelps } from './lost-requests.js';
import { evaluateThreshold, firstImpossibleThreshold } from './thresholds.js';

function below(metric: string, more: Partial<ThresholdPlan> = {}): ThresholdPlan {
  return { text: metric, strategy: null, metric, operator: '<', limit: 1e9, unit: 'us', ...more };
}

function givingUp(gaveUp: number, more: Partial<RunResult> = {}): RunResult {
  return run('single', { requests: { asked: 1000, succeeded: 1000 - gaveUp, gaveUp, failed: 0, open: 0 }, ...more });
}

it.each([
  ['wait.p99', 10, false],
  ['wait.p99', 11, true],
  ['response.p90', 100, false],
  ['response.p90', 101, true],
  ['service.p50', 501, true],
  ['wait.max', 0, false],
  ['wait.max', 1, true],
  ['wait.mean', 1, true],
  ['wait.count', 500, false],
  ['acquire.p99', 500, false],
  ['release.p99', 500, false],
])('a limit on %s fails if %i of 1,000 requests gave up: %s', (metric, gaveUp, fails) => {
  expect(whyLossHelps(below(metric), givingUp(gaveUp), []) !== null).toBe(fails);
});

it('says how many requests gave up', () => {
  expect(evaluateThreshold(below('wait.p99'), givingUp(30))).toMatchObject({
    ok: false,
    why: expect.stringMatching(/^30 of 1,000 requests \(3\.00 %\) gave up, and the p99 leaves out only 1 %/),
  });
});

it('keeps the value of a limit that fails anyway, and ignores a lower limit', () => {
  expect(evaluateThreshold(below('wait.p99', { limit: 0 }), givingUp(30)).observed).toBeGreaterThan(0);
  expect(evaluateThreshold(below('wait.p99', { operator: '>', limit: 0 }), givingUp(30)).ok).toBe(true);
});

it("applies to acquire if that includes the lock's own waiting", () => {
  const lockTest = { waitsByItself: true } as LockTest;
  expect(whyLossHelps(below('acquire.p99'), { ...givingUp(30), lockTest }, [])).not.toBeNull();
});

it('leaves the decision to --retries or a threshold on failed', () => {
  expect(evaluateThreshold(below('wait.p99'), givingUp(30, { retry: { ...defaultRetry, limit: 0 } })).ok).toBe(true);
  expect(firstImpossibleThreshold([below('wait.p99'), below('failed')], givingUp(30), true)).toBeNull();
  expect(firstImpossibleThreshold([below('wait.p99'), below('errors')], givingUp(30), true)).not.toBeNull();
});

it.each([
  ['pay', false],
  [undefined, false],
  ['browse', true],
])('with a threshold on failed for the call %s, a limit for pay fails: %s', (call, fails) => {
  const all = [{ metric: 'failed', ...(call && { call }) }];
  expect(whyLossHelps(below('wait.p99', { call: 'pay' }), givingUp(30), all) !== null).toBe(fails);
});

describe('of 1,000 requests, 100 gave up, 50 threw and 50 found too few servers', () => {
  const mixed = (more: Partial<RunResult> = {}): RunResult =>
    run('single', {
      requests: { asked: 1000, succeeded: 800, gaveUp: 100, failed: 100, open: 0 },
      refused: { busy: 100, tooLate: 10, unreachable: 40 },
      ...more,
    });
  const oneAttempt = { retry: { ...defaultRetry, limit: 0 } };
  const inOutage = { lostInOutages: { gaveUp: 70, failed: 60 } };

  it.each<[string, Partial<RunResult>, string[], string | undefined]>([
    ['nothing is accepted', {}, [], '200 of 1,000 requests (20.0 %) gave up or failed'],
    ['--retries accepts a busy lock', oneAttempt, [], '100 of 1,000 requests (10.0 %) failed'],
    ['errors accepts what it counts', oneAttempt, ['errors'], '50 of 1,000 requests (5.00 %) failed'],
    ['failed accepts all', {}, ['failed'], undefined],
    ['outage accepts nothing without one', oneAttempt, ['outage'], '100 of 1,000 requests (10.0 %) failed'],
    ['outage accepts those during one', inOutage, ['outage'], '70 of 1,000 requests (7.00 %) gave up or failed'],
    ['an outage alone accepts nothing', inOutage, [], '200 of 1,000 requests (20.0 %) gave up or failed'],
    [
      'repeated quick failures do not dilute the others',
      { ...inOutage, unsent: { count: 0, failed: 0, open: 0, surplus: 300 } },
      ['outage'],
      '70 of 700 requests (10.0 %) gave up or failed',
    ],
  ])('%s', (_, more, others, expected) => {
    const why = whyLossHelps(
      below('wait.p99'),
      mixed(more),
      others.map((metric) => ({ metric })),
    );
    expect(why?.split(', and the')[0]).toBe(expected);
  });
});

it('applies to the uncontended phase', () => {
  const failing = { ...run('single'), freeKey: { failedShare: 0.02 } } as RunResult;
  const limit = below('uncontended.wait.p99');
  expect(whyLossHelps(limit, failing, [{ metric: 'failed' }])).toMatch(/^2\.00 % of the uncontended requests failed/);
  expect(whyLossHelps(limit, failing, [{ metric: 'uncontended.failed' }])).toBeNull();
  expect(whyLossHelps(below('uncontended.wait.p90'), failing, [])).toBeNull();
});
