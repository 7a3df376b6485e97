import { describe, expect, it } from 'vitest';
import type { MeasuredOutage } from '../../../contract/index.js';
import { exactMaxNs, exactSumNs } from '../../record/histogram.js';
import { bucketOfNs } from '../../record/request-log.js';
import { logOf, type WrittenSlots } from './slots.testing.js';
import { correctionOf, type ClosedLoop, type Correction } from './unsent.js';

const outage = (fromMs: number, untilMs: number, hasEnded = true): MeasuredOutage => ({
  round: 1,
  fromMs,
  untilMs,
  hasEnded,
});

/** Two clients, which together send one request in 10 ms before the fault. */
const loop: ClosedLoop = {
  logs: [logOf({ 0: { succeeded: 12 }, 1: { succeeded: 8 } })],
  slotMs: 100,
  clients: 2,
  faultMs: 250,
  warmup: { grants: 0, fromMs: 0 },
};

function corrected(outages: MeasuredOutage[], further: WrittenSlots = {}): Correction {
  return correctionOf({ ...loop, logs: [...loop.logs, logOf(further)] }, outages) ?? expect.fail('nothing is added');
}

describe('the pace of a closed loop', () => {
  const warmup = { grants: 150, fromMs: -500 };
  const inOneSecond = (slots: WrittenSlots, changes: Partial<ClosedLoop>) =>
    correctionOf({ ...loop, logs: [logOf(slots)], ...changes }, [outage(1000, 2000)]);

  it.each<[string, WrittenSlots, Partial<ClosedLoop>, number]>([
    [
      'all requests in the whole slots before the fault',
      { 0: { succeeded: 30 }, 1: { gaveUp: 10 }, 2: { succeeded: 99 } },
      { warmup },
      200,
    ],
    ['the warm-up, if the fault is in the first slot', { 0: { succeeded: 99 } }, { faultMs: 50, warmup }, 300],
    [
      'the grants in the slot of the fault, without a warm-up',
      { 0: { succeeded: 3, failed: 9 }, 1: { succeeded: 99 } },
      { faultMs: 50 },
      60,
    ],
  ])('comes from %s', (_, slots, changes, perSecond) => {
    expect(inOneSecond(slots, changes)?.unsent.count).toBe(perSecond - loop.clients);
  });

  it('is unknown after only one grant for each client, or without any time before the fault', () => {
    expect(inOneSecond({ 0: { succeeded: 2 }, 12: { failed: 5 } }, { faultMs: 50 })).toBeNull();
    expect(inOneSecond({ 0: { succeeded: 99 } }, { faultMs: 0 })).toBeNull();
  });
});

describe('the number of added requests', () => {
  it.each<[string, MeasuredOutage[]]>([
    ['without an outage', []],
    ['for an outage before the fault', [outage(0, 250)]],
    ['if only one request of each client was due', [outage(300, 324)]],
  ])('is 0 %s', (_, outages) => expect(correctionOf(loop, outages)).toBeNull());

  it('is the number that was due, less one of each client, in each outage that lasts beyond the fault', () => {
    const { unsent } = corrected([outage(0, 100), outage(200, 500), outage(1000, 1496, false)]);
    expect(unsent).toEqual({ count: 28 + 48, failed: 0, open: 48, surplus: 0 });
  });

  it('is lower by the real failures in the slots that the outage touches', () => {
    const real = {
      2: { failed: 20 },
      3: { failed: 1 },
      5: { gaveUp: 3 },
      8: { failed: 5, succeeded: 7 },
      9: { failed: 30 },
    };
    expect(corrected([outage(360, 840)], real).unsent.count).toBe(48 - 9 - 2);
  });

  it('is 0 if more requests failed than were due, and the rest is the surplus', () => {
    const { unsent } = corrected([outage(300, 600), outage(1000, 1400)], { 4: { failed: 35 }, 11: { failed: 47 } });
    expect(unsent).toEqual({ count: 0, failed: 0, open: 0, surplus: 5 + 7 });
  });
});

describe('the added requests', () => {
  it('start at even intervals, lie in the slots of their starts, and wait until the outage ends', () => {
    const slotWith = (...waitsMs: number[]) => ({
      isAdded: true,
      outcomes: [waitsMs.length, 0, 0, 0],
      maxNs: Math.max(0, ...waitsMs) * 1e6,
      buckets: new Map(waitsMs.map((ms) => [bucketOfNs(ms * 1e6), 1])),
      ended: 0,
      grants: 0,
    });
    // Four requests start at 292.5, 307.5, 322.5 and 337.5 ms.
    const { slots, waits } = corrected([outage(285, 345)]);
    expect(slots).toMatchObject([slotWith(), slotWith(), slotWith(52.5), slotWith(37.5, 22.5, 7.5)]);
    expect(exactSumNs(waits)).toBe(120e6);
  });

  it('are divided among the slots by the nearest whole numbers', () => {
    const countsIn = (one: MeasuredOutage): number[] => corrected([one]).slots.map(({ outcomes }) => outcomes[0]);
    expect(countsIn(outage(282, 352))).toEqual([0, 0, 1, 4]);
    expect(countsIn(outage(278, 348))).toEqual([0, 0, 2, 3]);
  });

  it('share 250 different times in a full slot, and none is lost', () => {
    const { unsent, slots, waits } = corrected([outage(300, 400)], { 0: { succeeded: 19_998 } });
    expect(unsent.count).toBe(10_007);
    expect([...slots[3].buckets.values()].reduce((sum, count) => sum + count)).toBe(10_007);
    expect(exactMaxNs(waits) / 1e6).toBeCloseTo(99.8);
    expect(exactSumNs(waits) / 1e6 / 10_007).toBeCloseTo(50, 1);
  });

  it.each([
    [49, 3],
    [50, 2],
  ])('fail after %s ms only if the outage is not over by then', (ms, failed) => {
    // Five requests start 90, 70, 50, 30 and 10 ms before the end.
    const real = { 3: { failed: 3, ms } };
    expect(corrected([outage(300, 400)], real).slots[3].outcomes).toEqual([5 - failed, 0, failed, 0]);
    expect(corrected([outage(300, 400, false)], real).unsent).toEqual({
      count: 5,
      failed,
      open: 5 - failed,
      surplus: 0,
    });
  });
});

describe('in an outage of 800 ms that covers the slots 4 to 10 and touches 3 and 11, the added requests', () => {
  const outages = [outage(350, 1150)];
  const outside = { 2: { failed: 9, ms: 5 }, 12: { failed: 9, ms: 5 } };
  const edges = { 3: { failed: 1, ms: 10 }, 11: { failed: 1, ms: 20 } };

  it.each<[string, WrittenSlots, number]>([
    [
      'the covered slots, if these have a failure for each client',
      { ...edges, 4: { failed: 1, ms: 60 }, 10: { gaveUp: 1, ms: 100 } },
      80,
    ],
    ['all touched slots, if the covered ones have fewer failures', { ...edges, 4: { failed: 1, ms: 60 } }, 30],
    ['a single failure in a covered slot', { 6: { failed: 1, ms: 60 } }, 60],
    ['failures at the start that took a quarter of the outage', { 3: { failed: 2, ms: 200 } }, 200],
    ['more failures at the start than there are clients', { 3: { failed: 3, ms: 10 } }, 10],
  ])('fail after the mean time of %s', (_, real, ms) => {
    expect(exactMaxNs(corrected(outages, { ...outside, ...real }).waits)).toBe(ms * 1e6);
  });

  it.each<[string, WrittenSlots]>([
    ['no real request failed', {}],
    ['only the requests that were under way failed quickly', { 3: { failed: 2, ms: 199 } }],
  ])('do not fail if %s', (_, real) => expect(corrected(outages, { ...outside, ...real }).unsent.failed).toBe(0));
});
