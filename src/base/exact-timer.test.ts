import { expect, it } from 'vitest';
import { nowMs } from './clock.js';
import { exactlyAfter } from './exact-timer.js';

it('is never early, and does not call a timer that was stopped', async () => {
  const called: number[] = [];
  const startMs = nowMs();
  for (const ms of [0.2, 3]) exactlyAfter(ms, () => called.push(ms))();
  const lateMs = await Promise.all(
    [0, 0.3, 1.2, 6].map((ms) => new Promise<number>((end) => exactlyAfter(ms, () => end(nowMs() - startMs - ms)))),
  );
  expect(Math.min(...lateMs)).toBeGreaterThanOrEqual(0);
  expect(called).toEqual([]);
});
