import { describe, expect, it } from 'vitest';
import type { CpuGrowth, Soak } from '../../contract/index.js';
import type { WorkerSecond } from '../record/round.js';
import { soakOf, worstSoak } from './soak.js';

const mb = 1e6;

/** Returns 100 s of two busy workers, with 1,000 acquires per second for 50 us each. */
function secondsOf(changes: (second: number) => Partial<WorkerSecond> = () => ({})): readonly WorkerSecond[] {
  const usual = {
    ms: 1000,
    grants: 1000,
    waiting: 1,
    busyMs: 900,
    queuedUs: 0,
    cpuUs: [20_000, 30_000],
    heapBytes: [0, 0],
  };
  return Array.from({ length: 100 }, (_, at) => ({
    ...usual,
    tMs: 1000 * (at + 1),
    keptBytes: [10 * mb, 12 * mb],
    ...changes(at),
  }));
}

const costing = (us: number): Partial<WorkerSecond> => ({ cpuUs: [400 * us, 600 * us] });
const soak = (seconds: readonly WorkerSecond[], isOpenLoop = false, finalBytes = [10 * mb, 12 * mb]): Soak =>
  soakOf(seconds, finalBytes, isOpenLoop)!;
const cpuOf = (changes: (second: number) => Partial<WorkerSecond>, isOpenLoop = false) =>
  soak(secondsOf(changes), isOpenLoop).cpu as CpuGrowth;

describe('the CPU time', () => {
  it('is compared between the first tenth and the median of the last three', () => {
    // The means of the tenths are 54.5, 64.5 and so on, up to 144.5 us.
    expect(cpuOf((at) => costing(50 + at))).toEqual({
      fromUs: 54.5,
      toUs: 134.5,
      factor: 134.5 / 54.5,
      followsMachine: false,
    });
  });

  it('does not let a slow start hide the growth', () => {
    expect(cpuOf((at) => costing(at < 10 ? 500 : 50 + at))).toMatchObject({ fromUs: 74.5, toUs: 134.5 });
  });

  it('grows if busy workers achieve fewer acquires', () => {
    expect(cpuOf((at) => ({ grants: at < 10 ? 1000 : 250 })).factor).toBe(4);
  });

  it('does not grow if idle workers achieve fewer acquires, or if the machine changes the throughput', () => {
    expect(cpuOf((at) => ({ busyMs: at < 10 ? 900 : 240, grants: at < 10 ? 1000 : 250 })).factor).toBe(1);
    expect(cpuOf((at) => (at < 10 ? {} : { grants: 500, cpuUs: [10_000, 15_000] })).factor).toBe(1);
  });

  it('grows if idle workers use more of it', () => {
    expect(cpuOf((at) => ({ busyMs: 50, ...costing(at < 10 ? 50 : 150) })).factor).toBe(3);
  });

  it.each([10, 40, 70])('follows the machine if it steps up at second %i, when the workers wait for a core', (step) => {
    const stepOf = (queuedUs: number) => cpuOf((at) => (at < step ? costing(50) : { ...costing(150), queuedUs }));
    expect([stepOf(16_000), stepOf(14_000)].map(({ followsMachine }) => followsMachine)).toEqual([true, false]);
  });

  it('does not follow the machine if it keeps rising, or if the machine was always that busy', () => {
    expect(cpuOf((at) => ({ ...costing(50 + at), queuedUs: at < 50 ? 0 : 90_000 })).followsMachine).toBe(false);
    const usOf = (at: number): number => (at < 50 ? 50 : 150);
    expect(cpuOf((at) => ({ ...costing(usOf(at)), queuedUs: 2000 * usOf(at) })).followsMachine).toBe(false);
  });

  it('ignores one expensive tenth at the end', () => {
    expect(cpuOf((at) => costing(at < 90 ? 50 : 500)).factor).toBe(1);
  });

  it('counts only the time before the backlog of an open loop', () => {
    const late = (at: number): Partial<WorkerSecond> => (at < 80 ? {} : { waiting: 5, ...costing(500) });
    const slower = (at: number): Partial<WorkerSecond> => ({ ...costing(50 + 2 * at), ...late(at) });
    expect([cpuOf(late, true).factor, cpuOf(late).factor]).toEqual([1, 10]);
    expect(cpuOf(slower, true)).toMatchObject({ fromUs: 57, toUs: 185 });
  });

  it.each<[string, (second: number) => Partial<WorkerSecond>]>([
    ['backlog', (at) => ({ waiting: 100 * at, ...costing(50 + 10 * at) })],
    ['few-acquires', () => ({ grants: 2 })],
    ['few-acquires', (at) => ({ grants: at < 50 ? 1000 : 0 })],
    ['no-cpu-times', () => ({ cpuUs: [0, 0] })],
  ])('is not compared because of %s', (why, changes) => {
    expect(cpuOf(changes, true)).toBe(why);
  });

  it('leaves out a first row that is too short', () => {
    expect(cpuOf((at) => (at === 0 ? { ms: 40, cpuUs: [0, 0] } : {})).factor).toBe(1);
  });
});

describe('the heap', () => {
  it('is that of the worker that grew most, after the last collection', () => {
    const { heap, points } = soak(
      secondsOf((at) => ({ keptBytes: [(10 + at) * mb, 200 * mb], heapBytes: [900 * mb, 900 * mb] })),
      false,
      [115 * mb, 210 * mb],
    );
    expect(heap).toEqual({ fromBytes: 10 * mb, toBytes: 115 * mb, keepsRising: true });
    expect(points.slice(-2)).toEqual([
      { tMs: 90_000, cpuUs: 50, heapBytes: 200 * mb },
      { tMs: 100_000, cpuUs: 50, heapBytes: 210 * mb },
    ]);
  });

  it.each([
    [49, false],
    [50, true],
  ])('that is full from second %i on keeps rising: %s', (fullAt, keepsRising) => {
    const seconds = secondsOf((at) => ({ keptBytes: [(at < fullAt ? 10 : 105) * mb, mb] }));
    expect(soak(seconds, false, [110 * mb, mb]).heap.keepsRising).toBe(keepsRising);
  });

  it('does not count from 0 if the first counters were late', () => {
    const { heap } = soak(secondsOf((at) => (at === 0 ? { keptBytes: [0, 0] } : {})));
    expect(heap.toBytes - heap.fromBytes).toBe(0);
  });
});

it('makes no claim about a round that ended early', () => {
  expect(soakOf(secondsOf().slice(0, 9), [mb, mb], false)).toBeUndefined();
});

it('keeps the largest growths of repeated rounds', () => {
  const [calm, slow] = [soak(secondsOf()), soak(secondsOf((at) => costing(50 + at)))];
  const leaky = soak(secondsOf(), false, [90 * mb, mb]);
  expect(worstSoak([{ soak: calm }, { soak: slow }, {}, { soak: leaky }]).soak).toMatchObject({
    cpu: slow.cpu,
    heap: leaky.heap,
  });
  expect(worstSoak([{}])).toEqual({});
});
