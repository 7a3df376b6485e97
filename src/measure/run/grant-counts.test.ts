import { describe, expect, it } from 'vitest';
import { rowFlags, type GrantRows } from '../../contract/index.js';
import { historyOf, type Step } from '../../verify/checks/testing.js';
import { series } from '../../reports/benchmark/testing.js';
import { Handoffs, LongestJob, OutlastingJobs, OrphanedLocks, ViolationSeries } from './grant-counts.js';

const [openNs] = historyOf([]).windowNs;
const closeNs = openNs + 1000e6;
const { measured, unknown, open } = rowFlags;

function grant(contender: number, enter: number, more: Partial<Step> = {}): Step {
  return { contender, enter, leave: enter + 10, validUntil: enter + 100, ...more };
}

function read<T extends { rows(block: GrantRows): void }>(reader: T, steps: readonly Step[]): T {
  for (const block of historyOf(steps).rows.blocks()) reader.rows(block);
  return reader;
}

describe('the violations in a chart', () => {
  /** The points end at 500, 1,000 and 1,500 ms. The live count of the last one is wrong. */
  function violationsAt(...times: number[]) {
    const steps = times.flatMap((ms) => [grant(0, ms - 1), grant(1, ms)]);
    const points = read(new ViolationSeries(1, series([7, 8, 9], { 2: 5 }), openNs), steps).result();
    return points.map(({ grants, violations, violationMs }) => [grants, violations, violationMs]);
  }

  it('belong to the point in which they begin, which keeps the first time', () => {
    expect(violationsAt(0, 300, 500)).toEqual([
      [7, 2, 0],
      [8, 1, 500],
      [9, 0, null],
    ]);
  });

  it('leave out the warm-up, and the time after the last point', () => {
    expect(violationsAt(-1, 1200, 1500, 1700)).toEqual([
      [7, 0, null],
      [8, 0, null],
      [9, 1, 1200],
    ]);
  });
});

it.each<[string, Step[], number]>([
  ['the first grant', [grant(3, 5)], 0],
  ['the same client again', [grant(3, 5), grant(3, 50)], 0],
  ['two clients in turn', [grant(0, 5), grant(1, 50), grant(0, 90)], 2],
  ['two clients with their own keys', [grant(0, 5), grant(1, 50, { key: 1 }), grant(0, 90)], 0],
  ['a request without an answer', [grant(0, 5), grant(1, 50, { flags: unknown }), grant(0, 90)], 0],
  ['the start of the measurement', [grant(0, -90), grant(1, -50), grant(0, 0)], 1],
  ['the end of the measurement', [grant(0, 900), grant(1, 980), grant(0, 1000)], 1],
])('counts the hand-offs with %s', (_, steps, count) => {
  expect(read(new Handoffs(2, [openNs, closeNs]), steps).count).toBe(count);
});

it.each<[string, Partial<Step>, number]>([
  ['ends with its lease', {}, 1],
  ['ends before its lease', { leave: 99 }, 0],
  ['belongs to the warm-up', { flags: 0 }, 0],
  ['got no answer', { flags: measured | unknown }, 0],
  ['was killed', { flags: measured | open }, 0],
  ['has lost its lock', { flags: measured | rowFlags.releaseLost }, 1],
])('counts a job that %s as cut short or not', (_, more, count) => {
  expect(read(new OutlastingJobs('guarded'), [grant(0, 0, { leave: 100, flags: measured, ...more })]).stopped).toBe(
    count,
  );
});

it('a job that stopped at an assumed lease is counted apart', () => {
  const jobs = [grant(0, 0, { leave: 100, flags: measured | rowFlags.assumedLease })];
  expect(read(new OutlastingJobs('guarded'), jobs)).toMatchObject({ stopped: 0, assumed: 1 });
});

describe('the lock of a holder that was killed at 110 ms', () => {
  const killed = grant(3, 100, { flags: open });

  it.each<[string, Step[], number, number]>([
    ['the next grant', [grant(1, 410), grant(2, 700)], 1, 300],
    ['the end, without another grant', [], 1, 890],
    ['the end, if the next grant comes after it', [grant(1, 1500)], 1, 890],
    ['a grant of its own key', [grant(1, 200, { key: 1 }), grant(1, 510)], 1, 400],
    ['a grant with an answer', [grant(1, 200, { flags: unknown }), grant(1, 610)], 1, 500],
    ['a grant after its death', [grant(1, 110), grant(2, 710)], 1, 600],
    ['the next grant, which is longer than for a second one', [grant(1, 810, { flags: open }), grant(2, 900)], 2, 700],
  ])('blocks until %s', (_, steps, count, longestMs) => {
    expect(read(new OrphanedLocks(closeNs), [killed, ...steps]).result()).toEqual({ count, longestMs });
  });

  it('names its holder', () => {
    const { dead } = read(new OrphanedLocks(closeNs), [grant(0, 0), killed]);
    expect(dead).toEqual([{ key: 0, contender: 3, leftNs: openNs + 110e6 }]);
  });
});

const { tooLong, assumedLease } = rowFlags;

it.each([
  ['auto', tooLong, 300, { stopped: 0, overrun: 1 }],
  ['auto', tooLong, 50, { stopped: 0, overrun: 1 }],
  ['auto', 0, 100, { stopped: 1, overrun: 0 }],
  ['auto', tooLong | assumedLease, 300, { stopped: 0, overrun: 0 }],
  ['guarded', tooLong, 50, { stopped: 1, overrun: 0 }],
  ['naive', tooLong, 300, { stopped: 0, overrun: 1 }],
  ['naive', 0, 300, { stopped: 0, overrun: 0 }],
] as const)(
  'with --holder %s, a job with the flags %i that ends at %i ms counts as %j',
  (holder, flags, leave, counts) => {
    const jobs = [grant(0, 0, { leave, flags: measured | flags })];
    expect(read(new OutlastingJobs(holder), jobs)).toMatchObject({ ...counts, assumed: 0 });
  },
);

it('the longest job lies completely within the measured time', () => {
  const jobs = [grant(0, -1, { leave: 500 }), grant(1, 0, { leave: 70 }), grant(2, 90), grant(3, 800, { leave: 1001 })];
  expect(read(new LongestJob([openNs, closeNs]), jobs).ms).toBe(70);
});
