import { expect, it } from 'vitest';
import { delay, nowMs } from '../../base/clock.js';
import { withFakeTimers } from '../../measure/worker/contender.testing.js';
import { faultKinds, type Hit } from './faults.js';

it('busy processes take turns, and stall no longer than the fault lasts', async () => {
  const stalls: string[] = [];
  const impaired: unknown[] = [];
  const stage = {
    nowMs,
    after: (ms: number, run: () => void) => void delay(ms).then(run),
    pause: (process: number, ms: number) =>
      stalls.push(`${process}: ${Math.round(nowMs())}-${Math.round(nowMs() + ms)}`),
  };
  const hit = { stage, everyProcess: [1, 2, 3], forMs: 900, impair: (...values: unknown[]) => impaired.push(values) };
  await withFakeTimers(async () => {
    faultKinds['busy-processes']!.begin(hit as unknown as Hit);
    await delay(2000);
  });
  expect(stalls).toEqual(['1: 0-600', '2: 200-800', '3: 400-900', '1: 600-900', '2: 800-900']);
  expect(impaired).toEqual([['pause', [1, 2, 3]]]);
});
