import { afterAll, expect, it } from 'vitest';
import { nowMs } from './clock.js';
import { clientNowMs, setClientClockRate, stepWallClock, toRealMs } from './client-clock.js';

/** Reads several clocks at the same moment. Reads them again if the operating system paused this process in between. */
function atOnce(read: () => number): number {
  for (;;) {
    const startMs = nowMs();
    const value = read();
    if (nowMs() - startMs < 0.25) return value;
  }
}

const firstMs = atOnce(() => Date.now() - nowMs());
const offsetMs = (now = (): number => Date.now()): number => atOnce(() => now() - nowMs() - firstMs);
/** `stepWallClock` and `setClientClockRate` read the clocks themselves, and can be paused for this time. */
const pauseMs = 1000;

/** Sets both clocks right, because other tests in this process use them. */
afterAll(() => {
  setClientClockRate(0.1);
  while (clientNowMs() > nowMs());
  setClientClockRate(1);
  stepWallClock(-offsetMs());
});

it('changes the current time by steps that add up, and no other dates', () => {
  expect(Math.abs(stepWallClock(-5000) + 5000)).toBeLessThan(pauseMs);
  expect(Math.abs(stepWallClock(2000) - 2000)).toBeLessThan(pauseMs);
  expect(Math.abs(offsetMs() + 3000)).toBeLessThan(20);
  expect(Math.abs(offsetMs(() => new Date().getTime()) + 3000)).toBeLessThan(20);
  expect(new Date(1234).getTime()).toBe(1234);
  expect(new Date(2020, 1, 2).getFullYear()).toBe(2020);
  expect(Date.UTC(1970, 0)).toBe(0);
  const date = new Date();
  expect(date instanceof Date && date.constructor === Date).toBe(true);
  const texts = [new Date().toString(), Date(), new Date().toString()];
  expect([texts[0], texts[2]]).toContain(texts[1]);
  expect(stepWallClock(3000)).toBeGreaterThan(3000 - pauseMs);
  expect(Math.abs(offsetMs())).toBeLessThan(20);
});

it('changes the speed of all clocks of the client, without a jump', () => {
  const awaitMs = (ms: number): void => {
    const untilMs = nowMs() + ms;
    while (nowMs() < untilMs);
  };
  const aheadMs = (): number => atOnce(() => clientNowMs() - nowMs());
  expect(Math.abs(aheadMs())).toBeLessThan(20);
  const wallBefore = offsetMs();
  expect(Math.abs(setClientClockRate(3))).toBeLessThan(pauseMs);
  awaitMs(50);
  expect(aheadMs()).toBeGreaterThan(99);
  expect(offsetMs() - wallBefore).toBeGreaterThan(95);
  const leftMs = atOnce(() => toRealMs(clientNowMs() + 3000) - nowMs());
  expect(Math.abs(leftMs - 1000)).toBeLessThan(20);
  expect(setClientClockRate(1)).toBeGreaterThan(95);
  const afterMs = aheadMs();
  awaitMs(50);
  expect(Math.abs(aheadMs() - afterMs)).toBeLessThan(1);
});
