import { expect, it } from 'vitest';
import { wantedHz } from '../../../rules/ramp.js';
import type { Plan } from '../../../contract/index.js';
import { OutageWatch } from './outages.js';
import { wholeRoundOf } from '../../../rules/round-plan.js';

const plan = { rateHz: 300, durationMs: 10_000, holdMs: 2, thinkMs: 0, faults: [], latencyMs: [] } as unknown as Plan;

it('a ramp grows by the same factor in each second', () => {
  const ramp = { rateHz: 100, rampToHz: 10_000, durationMs: 10_000 };
  expect([-1000, 5000, 11_000].map((ms) => Math.round(wantedHz(ramp, ms, ms)!))).toEqual([100, 1000, 10_000]);
  expect(wantedHz(ramp, 0, 10_000)).toBeCloseTo(9900 / Math.log(100));
});

it.each([
  ['a silent server', ['primary'], 1, 0, 1980, [{ fromMs: 1000, untilMs: 4000, silentServers: ['primary'] }]],
  ['waiting clients', [], 1, 0, 1980, []],
  ['a long job', [], 1, 1, null, []],
  ['idle clients', [], 0, 0, null, []],
])('three seconds without a grant, with %s', async (_, silent, waiting, holding, shownMs, outages) => {
  const watch = new OutageWatch(
    wholeRoundOf(plan),
    500,
    () => Promise.resolve(silent),
    () => {},
  );
  for (let ms = 0; ms <= 5000; ms += 20) {
    watch.look(ms, { grants: ms < 4000 ? Math.min(ms, 1000) : ms, failed: 0, waiting, holding });
    if (ms === 3000) expect(watch.currentMs()).toBe(shownMs);
    await Promise.resolve();
  }
  expect(watch.currentMs()).toBeNull();
  expect(watch.end(5000)).toEqual(outages);
});
