import { expect, it } from 'vitest';
import { rowFlags } from '../../contract/index.js';
import { historyOf, type Step } from '../../verify/checks/testing.js';
import { JobCounts } from './job-rate.js';
import { logOf } from './outages/slots.testing.js';
import { blockEdgesMs, timeBlocksOf } from './time-blocks.js';

const job = (enter: number, leave: number, more: Partial<Step> = {}): Step => ({
  contender: 0,
  enter,
  leave,
  validUntil: leave + 1,
  ...more,
});

function jobsIn(edgesMs: readonly number[], steps: readonly Step[]): readonly number[] {
  const { rows, windowNs } = historyOf(steps);
  const counts = new JobCounts(
    edgesMs.map((ms) => windowNs[0] + ms * 1e6),
    200,
  );
  for (const block of rows.blocks()) counts.rows(block);
  return counts.jobs;
}

it.each<[string, Step[], number]>([
  ['three starts in the time of 2.25 jobs', [job(100, 300), job(300, 500), job(500, 700)], 2.25],
  ['a job from the warm-up', [job(0, 200)], 0.5],
  ['a job that the end of the run has cut short', [job(500, 560)], 0.25],
  ['a short job inside', [job(200, 210)], 1],
  ['jobs without a length', [job(99, 99), job(100, 100), job(550, 550)], 1],
  ['two holders, above the capacity', [job(100, 550), job(100, 550, { contender: 1 })], 2],
  ['an acquire without a reply', [job(200, 210, { flags: rowFlags.unknown })], 0],
])('counts %s', (_, steps, count) => {
  expect(jobsIn([100, 550], steps)).toEqual([count]);
});

it('divides a job between blocks', () => {
  expect(jobsIn([0, 100, 400], [job(50, 250)])).toEqual([0.25, 0.75]);
});

it.each([
  [33_000, [0, 6000, 11_000, 17_000, 22_000, 28_000, 33_000]],
  [3500, [0, 1000, 2000, 3500]],
  [2900, [0, 2900]],
])('a round of %i ms has blocks of whole slots', (windowMs, edges) => {
  expect(blockEdgesMs(windowMs, 1000)).toEqual(edges);
});

it('gives each block the requests that were due in it', () => {
  const logs = [logOf({ 0: { succeeded: 3, ms: 10 }, 3: { failed: 1, ms: 4 } }), logOf({ 1: { gaveUp: 1, ms: 50 } })];
  expect(timeBlocksOf([0, 2000, 3000, 3500], [3, 0, 1], logs, 1000)).toMatchObject([
    {
      throughputHz: 1.5,
      requests: 4,
      failed: 1,
      waitUs: { mean: 20_000, p50: expect.closeTo(10_000, -3), max: 50_000 },
    },
    { throughputHz: 0, requests: 0, failed: 0, waitUs: null },
    { throughputHz: 2, requests: 1, failed: 1 },
  ]);
});
