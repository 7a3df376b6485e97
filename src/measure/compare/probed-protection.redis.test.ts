/** Compares the protection of more versions of a lock than `probed-protection.test.ts`, also on the wall clock. */
import { afterAll, expect, it } from 'vitest';
import type { LockTest } from '../../contract/index.js';
import { lostProtection } from './lost-protection.js';
import { renewingLock } from './renewing-lock.testing.js';

const { simulated, timed, remove } = await renewingLock();
afterAll(remove);

async function lossesOf(...versions: Promise<LockTest>[]): Promise<string[]> {
  const [before, now] = await Promise.all(versions);
  return lostProtection(before, now, [], []).map(({ name }) => name);
}

let limited: Promise<LockTest> | undefined;
it.each([
  ['a higher limit', { limit: 6 }],
  ['a longer lease', { limit: 3, factor: 3 }],
])('passes %s', async (_, now) => {
  expect(await lossesOf((limited ??= simulated({ limit: 3 })), simulated(now))).toEqual([]);
});

let sound: Promise<LockTest> | undefined;
it.each([
  ['a single renewal', { limit: 1 }, ['no-renewal']],
  ['a lost signal', { hasSignal: false }, ['no-signal']],
  ['no change', {}, []],
])('judges %s on the wall clock', async (_, now, names) => {
  expect(await lossesOf((sound ??= timed({})), timed(now))).toEqual(names);
});
