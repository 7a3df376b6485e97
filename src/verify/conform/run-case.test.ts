import { expect, it } from 'vitest';
import { nowMs } from '../../base/clock.js';
import { runCase, wasTooBusy, type Surroundings } from './run-case.js';
import { Undecided, Violation } from './verify.js';
import type { CaseWorld } from './world.js';

const worldOf = (dependsOnTime: boolean) =>
  ({ close: () => Promise.resolve(), dependsOnTime: () => dependsOnTime }) as CaseWorld;
const surroundings: Surroundings = {
  claims: { exclusion: true, expires: true, ownerRelease: true, toleratesDown: 0, toleratesLoss: 0 },
  masters: 0,
  replicas: 0,
  control: false,
  prepare: () => Promise.resolve(),
  reset: () => Promise.resolve(),
  world: () => worldOf(true),
  isStarved: () => false,
  watchReplies: () => () => 0,
  strayErrors: () => [],
};

/** Runs a case that blocks the event loop and then throws, in each of its first `stalls` runs. */
async function verdictAfter(stalls: number, error: Error): Promise<string> {
  let runs = 0;
  const run = (): Promise<void> => {
    if ((runs += 1) > stalls) return Promise.resolve();
    const untilMs = nowMs() + 40;
    while (nowMs() < untilMs);
    return Promise.reject(error);
  };
  return (await runCase({ name: 'a', behaviour: '', source: '', claims: [], run }, surroundings)).verdict;
}

it.each([
  ['fail', new Violation('wrong')],
  ['error', new Error('too slow')],
  ['undecided', new Undecided('too slow')],
])('a case that ends with "%s" after a stall runs again, but only twice', async (verdict, error) => {
  expect([await verdictAfter(2, error), await verdictAfter(3, error)]).toEqual(['pass', verdict]);
});

it.each([
  [[30], 'pass'],
  [[30, 30], 'pass'],
  [[30, 30, 30], 'fail'],
])('a case that fails only while a server is late by %j ms ends with "%s"', async (lateMs, verdict) => {
  const run = (): Promise<void> => (lateMs.length > 0 ? Promise.reject(new Violation('timeout')) : Promise.resolve());
  const result = await runCase(
    { name: 'a', behaviour: '', source: '', claims: [], run },
    { ...surroundings, watchReplies: () => () => lateMs.shift() ?? 0 },
  );
  expect(result.verdict).toBe(verdict);
});

it.each([
  [[true, true, true], true, 'undecided'],
  [[true, true, true], false, 'fail'],
  [[true, false, false], true, 'fail'],
  [[false, false, false], true, 'fail'],
])(
  'a case that always fails, in runs that are starved %j and depend on time (%s), ends with "%s"',
  async (starved, dependsOnTime, verdict) => {
    const run = (): Promise<void> => Promise.reject(new Violation('late'));
    const isStarved = (): boolean => starved.shift() === true;
    const result = await runCase(
      { name: 'a', behaviour: '', source: '', claims: [], run },
      { ...surroundings, isStarved, world: () => worldOf(dependsOnTime) },
    );
    expect([result.verdict, wasTooBusy(result)]).toEqual([verdict, verdict === 'undecided']);
  },
);
