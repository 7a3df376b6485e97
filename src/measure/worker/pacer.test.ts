import { afterEach, describe, expect, it } from 'vitest';
import { CancelSource } from '../../base/cancel.js';
import { nowMs, nowNs } from '../../base/clock.js';
import { entriesBetween, pacerMemory, wordAt } from './pacer-clock.js';
import { Pacer } from './pacer.js';

const waiters = 8;
const opened: Pacer[] = [];

async function open() {
  const ending = new CancelSource();
  const pacer = await Pacer.open(waiters, ending, (error) => {
    throw error;
  });
  opened.push(pacer);
  return { pacer, ending };
}

afterEach(async () => {
  for (const pacer of opened.splice(0)) await pacer.close();
});

describe('Pacer', () => {
  it('starts all operations in the order of their times, and none too early', async () => {
    const { pacer } = await open();
    const begun: number[] = [];
    const tooEarly: number[] = [];
    const firstMs = nowMs() + 20;
    let next = 0;
    const contender = async (): Promise<void> => {
      while (next < 400) {
        const one = next;
        next += 1;
        const dueMs = firstMs + one / 4;
        await pacer.until(dueMs);
        begun.push(one);
        if (nowNs() < dueMs * 1e6) tooEarly.push(one);
      }
    };
    await Promise.all(Array.from({ length: waiters }, contender));
    expect(begun).toEqual(Array.from({ length: 400 }, (_, i) => i));
    expect(tooEarly).toEqual([]);
  });

  it('starts the operation with the earliest time first, even if it was added last', async () => {
    const { pacer, ending } = await open();
    const begun: string[] = [];
    const last = pacer.until(nowMs() + 60_000).then(() => begun.push('in a minute'));
    const middle = pacer.until(nowMs() + 40).then(() => begun.push('in 40 ms'));
    const first = pacer.until(nowMs() + 10).then(() => begun.push('in 10 ms'));
    await Promise.all([first, middle]);
    ending.cancel();
    await last;
    expect(begun).toEqual(['in 10 ms', 'in 40 ms', 'in a minute']);
  });

  it('starts due operations at once, and all waiting operations when the run ends', async () => {
    const { pacer, ending } = await open();
    await pacer.until(nowMs() - 1);
    const waiting = Promise.all([pacer.until(nowMs() + 60_000), pacer.until(Infinity)]);
    ending.cancel();
    expect(await waiting).toEqual([undefined, undefined]);
    expect(await pacer.until(Infinity)).toBeUndefined();
  });

  it('recalls all waiting operations with their times, and still starts later ones', async () => {
    const { pacer } = await open();
    const dueMs = Math.round(nowMs()) + 60_000;
    const waiting = Promise.all([pacer.until(dueMs + 1), pacer.until(dueMs)]);
    expect(pacer.recall()).toEqual([dueMs, dueMs + 1]);
    expect(await waiting).toEqual(['recalled', 'recalled']);
    expect(await pacer.until(nowMs() + 2)).toBeUndefined();
    expect(pacer.recall()).toEqual([]);
  });

  it('starts overdue operations at once after the event loop was blocked', async () => {
    const { pacer } = await open();
    const dueMs = nowMs() + 5;
    const all = Promise.all(Array.from({ length: waiters }, (_, i) => pacer.until(dueMs + i)));
    while (nowMs() < dueMs + 30);
    await all;
    expect(pacer.recall()).toEqual([]);
    expect(await pacer.until(nowMs() + 5)).toBeUndefined();
  });
});

describe('the shared memory of a pacer', () => {
  it('has room for all waiting operations, and its counters may wrap around', () => {
    expect(pacerMemory(1).dueNs.length).toBe(2);
    expect(pacerMemory(8).dueNs.length).toBe(8);
    expect(pacerMemory(9).dueNs.length).toBe(16);
    const { words } = pacerMemory(1);
    words[wordAt.put] = 2 ** 31 - 1;
    Atomics.add(words, wordAt.put, 2);
    expect(entriesBetween(2 ** 31 - 1, words[wordAt.put])).toBe(2);
  });
});
