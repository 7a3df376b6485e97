/** A run that ends before the lease of a crashed holder says nothing about recovery. */
import { expect, it } from 'vitest';
import type { RunResult, ThresholdPlan } from '../../contract/index.js';
import { troubleAnswer } from '../../reports/benchmark/fault-answer.js';
import { fault, run } from '../../reports/benchmark/testing.js';
import { exitCodeOf } from './assessment.js';
import { assessAlone } from './status.js';
import { evaluateThreshold } from './thresholds.js';

function crashed(more: Partial<RunResult>, limitsMs: readonly number[] = []): RunResult {
  const outages = [{ round: 1, fromMs: 1000, untilMs: 3000, hasEnded: false }];
  const measured = run('single', { faults: [fault({ name: 'crash-holder' })], outages, ttlMs: 10_000, ...more });
  const limitOf = (ms: number): ThresholdPlan => {
    return { text: `outage<${ms}ms`, strategy: null, metric: 'outage', operator: '<', limit: 1000 * ms, unit: 'us' };
  };
  return { ...measured, thresholds: limitsMs.map((ms) => evaluateThreshold(limitOf(ms), measured)) };
}

it.each<[string, Partial<RunResult>, number[], number]>([
  ['the lease is still running', {}, [15_000], 6],
  ['the outage has exceeded the limit already', {}, [1000], 4],
  ['another limit has failed', {}, [15_000, 1000], 4],
  ['the lease has ended', { ttlMs: 1000 }, [15_000], 4],
  ['the longest lease is still running', { ttlMs: 1000, longestLeaseMs: 5000 }, [15_000], 6],
  ['the lock never expires', { claims: { ...run('setnx').claims, expires: false } }, [15_000], 4],
  ['a server is down', { faults: [fault({ name: 'kill' })] }, [15_000], 4],
])('a limit on the outage if %s', (_, more, limitsMs, exitCode) => {
  expect(exitCodeOf([crashed(more, limitsMs)], false)).toBe(exitCode);
});

it('is inconclusive without a threshold, and says how long to measure', () => {
  const { status, warnings } = assessAlone(crashed({}), false);
  expect([status, warnings.map(({ code }) => code)]).toEqual(['INCONCLUSIVE', ['recovery-untested']]);
  expect(troubleAnswer([crashed({})])).toEqual([
    "single may still recover, because the run ended before the holder's lease. Use --duration 13s.",
  ]);
  expect(assessAlone(crashed({ ttlMs: 1000 }), false).status).toBe('WARN');
});
