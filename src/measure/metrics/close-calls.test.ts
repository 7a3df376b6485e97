import { expect, it } from 'vitest';
import type { ThresholdResult, TimeBlock } from '../../contract/index.js';
import { round, run } from '../../reports/benchmark/testing.js';
import { closeCallsOf, isTie } from './close-calls.js';

const block = (failed: number, p99: number): TimeBlock => ({
  throughputHz: p99,
  requests: 500,
  failed,
  waitUs: { mean: 1, p50: 1, p90: 1, p99, max: p99 },
});
const bursty = [block(0, 400), block(0, 900), block(9, 400), block(0, 900), block(9, 400), block(0, 900)];
const clean = bursty.map(() => block(0, 600));

function callsOf(blocks: readonly TimeBlock[], metric: string, observed: number, limit: number, more = {}) {
  const threshold = { metric, observed, limit, operator: '<', ok: observed < limit, ...more } as ThresholdResult;
  return closeCallsOf(run('a', { durationMs: 30_000, repeats: [{ ...round(1, 1), blocks }], thresholds: [threshold] }));
}

it.each([
  ['failures in bursts', bursty, 'failed', 0.006, 0.014, true],
  ['failures far below the limit', bursty, 'failed', 0.006, 0.02, false],
  ['a limit of 0', bursty, 'failed', 0.006, 0, false],
  ['no failure in too few requests', clean, 'failed', 0, 0.0005, true],
  ['no failure in enough requests', clean, 'failed', 0, 0.002, false],
  ['a p99 just below its limit', bursty, 'wait.p99', 600, 900, true],
  ['a response time just below its limit', bursty, 'response.p99', 600, 900, true],
  ['a p99 just above its limit, which has failed', bursty, 'wait.p99', 600, 400, false],
  ['a p99 far below its limit', bursty, 'wait.p99', 600, 1000, false],
  ['a p99 far above its limit', bursty, 'wait.p99', 600, 350, false],
  ['a steady p90', bursty, 'wait.p90', 600, 601, false],
  ['an unsteady throughput', bursty, 'throughput', 600, 900, true],
  ['a run without blocks', [], 'wait.p99', 600, 601, false],
])('finds whether %s is too close to tell', (_, blocks, metric, observed, limit, isClose) => {
  expect(callsOf(blocks, metric, observed, limit)).toHaveLength(Number(isClose));
});

it('trusts a maximum that meets the limit of a percentile', () => {
  expect(callsOf(bursty, 'wait.p99', 600, 900, { isUpperBound: true })).toEqual([]);
});

it('needs four times as long to halve the margin', () => {
  const [{ high }] = callsOf(bursty, 'wait.p99', 600, 900);
  expect(callsOf(bursty, 'wait.p99', 600, (600 + high) / 2)[0].neededMs).toBeCloseTo(120_000);
});

it('tells steady runs apart by a small difference only if they were measured at the same time', () => {
  const separate = run('a', { repeats: [{ ...round(1, 1), blocks: clean }] });
  const concurrent = { ...separate, isConcurrent: true } as const;
  const ties = [separate, concurrent].map((one) => isTie('wait.p99', { run: one, us: 600 }, { run: one, us: 900 }));
  expect(ties).toEqual([true, false]);
});
