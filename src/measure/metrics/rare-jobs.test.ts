import { describe, expect, it } from 'vitest';
import type { Hold, RunResult, ThresholdPlan } from '../../contract/index.js';
import { thresholdText } from '../../reports/benchmark/facts.js';
import { result, run } from '../../reports/benchmark/testing.js';
import { parseHold } from '../../rules/hold.js';
import { rateRangeOf } from '../sweeps/rate-search.js';
import type { SweepRun } from '../sweeps/runs.js';
import { exitCodeOf } from './assessment.js';
import { evaluateThreshold } from './thresholds.js';

const p99: ThresholdPlan = {
  text: 'wait.p99<100ms',
  strategy: null,
  metric: 'wait.p99',
  operator: '<',
  limit: 100_000,
  unit: 'us',
};
const usual = run('single');

describe('a percentile that rare long jobs decide', () => {
  const hold = parseHold('p50=1ms,p99.7=4ms,p99.8=800ms,max=800ms') as Hold;
  const evaluated = (more: Partial<RunResult>, thresholds = [p99]): RunResult => {
    const one = { ...usual, ...hold, keys: 1, contenders: 16, grants: 350, durationMs: 4000, ttlMs: 600, ...more };
    return { ...one, thresholds: thresholds.map((threshold) => evaluateThreshold(threshold, one)) };
  };

  it.each<[string, Partial<RunResult>, number]>([
    ['is inconclusive without such a job', { longestMeasuredJobMs: 700 }, 6],
    ['passes once one has run', { longestMeasuredJobMs: 730 }, 0],
    ['passes if the lease stopped one', { longestMeasuredJobMs: 590, cutShortJobs: 1 }, 0],
    ['is inconclusive if the lease stopped only a short job', { longestMeasuredJobMs: 5, cutShortJobs: 1 }, 6],
    ['passes in a result that did not record its jobs', {}, 0],
    ['fails if the other jobs exceed it', { longestMeasuredJobMs: 5, waitUs: { ...usual.waitUs, p99: 2e5 } }, 4],
  ])('%s', (_, more, exitCode) => expect(exitCodeOf([evaluated(more)], false)).toBe(exitCode));

  it('names the missing jobs, and a duration with seven of them', () => {
    const [threshold] = evaluated({ longestMeasuredJobMs: 5 }).thresholds;
    expect(thresholdText(threshold)).toMatch(/^inconclusive, because no job of 720ms or more ran/);
    expect(threshold.missingJobs?.neededDurationMs).toBeGreaterThan(38_000);
    expect(threshold.missingJobs?.neededDurationMs).toBeLessThan(43_000);
  });

  it('does not hide another threshold that failed', () => {
    const mean = { ...p99, metric: 'wait.mean', limit: 0 };
    expect(exitCodeOf([evaluated({ longestMeasuredJobMs: 5 }, [p99, mean])], false)).toBe(4);
  });
});

describe('a percentile with too few samples', () => {
  const waitUs = { count: 150, mean: 1000, p50: 150_000, p90: 260_000, p95: null, p99: null, p999: null, max: 400_000 };
  const few = { ...usual, waitUs, latencyUs: { ...usual.latencyUs, response: waitUs } };

  it('fails with the highest lower percentile that exceeds the limit', () => {
    const threshold = evaluateThreshold(p99, few);
    expect(threshold).toMatchObject({ ok: false, observed: 260_000, lowerPercentile: 'p90' });
    expect(thresholdText(threshold)).toMatch(/^at least 260ms \(the p90, /);
  });

  it.each([{ limit: 300_000 }, { operator: '>', limit: 300_000 }] as const)('has no value with %j', (more) => {
    expect(evaluateThreshold({ ...p99, ...more }, few)).toMatchObject({ ok: false, observed: null });
  });
});

it('--rate max does not count a run without its long jobs as overloaded', () => {
  const missingJobs = { leastMs: 720, neededDurationMs: 9000 };
  const one = { ...usual, thresholds: [{ ...p99, observed: null, ok: false, why: '', missingJobs }] };
  const runs = [{ settings: { rate: '200' }, result: result([one]), exitCode: 6 }] as unknown as SweepRun[];
  expect(rateRangeOf(runs, 'single')).toMatchObject({ missed: null, undecided: { rateHz: 200 } });
});
