import { expect, it } from 'vitest';
import { wantedHz } from '../../../base/ramp.js';
import type { Plan } from '../../../contract/index.js';
import { emptyHistogram } from '../../record/histogram.js';
import { OutageWatch } from './outages.js';
import { Series } from './series.js';
import type { Snapshot } from './snapshot.js';

const plan = { rateHz: 300, durationMs: 10_000, holdMs: 2, thinkMs: 0, faults: [] } as unknown as Plan;

/** All requests have the same waiting time. */
function snapshot(second: number): Snapshot {
  const [response, grants] = [emptyHistogram(), 300 * second];
  response[2000] = grants;
  return { atMs: 1000 * second, grants, failed: 0, errors: 0, responses: grants, response, busyMs: [] };
}

it('each point has a p99, although no second has enough samples for one', () => {
  const series = new Series(plan, snapshot(0));
  for (let second = 1; second <= 10; second += 1) series.add(snapshot(second), 'unknown');
  const known = (): number => series.points.filter(({ p99Us }) => p99Us !== null).length;
  expect(known()).toBe(8);
  series.end();
  expect(known()).toBe(10);
});

it('a ramp grows by the same factor in each second', () => {
  const ramp = { rateHz: 100, rampToHz: 10_000, durationMs: 10_000 };
  expect([-1000, 5000, 11_000].map((ms) => Math.round(wantedHz(ramp, ms, ms)!))).toEqual([100, 1000, 10_000]);
  expect(wantedHz(ramp, 0, 10_000)).toBeCloseTo(9900 / Math.log(100));
});

it.each([
  ['a silent server', ['primary'], true, [{ fromMs: 1000, untilMs: 4000, silentServers: ['primary'] }]],
  ['waiting clients', [], true, [{ fromMs: 1000, untilMs: 4000, silentServers: [] }]],
  ['idle clients', [], false, []],
])('three seconds without a grant, with %s', async (_, silent, isWaiting, outages) => {
  const watch = new OutageWatch(
    plan,
    () => Promise.resolve(silent),
    () => {},
  );
  for (let ms = 0; ms <= 5000; ms += 20) {
    watch.look(ms, ms < 4000 ? Math.min(ms, 1000) : ms, isWaiting);
    await Promise.resolve();
  }
  expect(watch.end(5000)).toEqual(outages);
});
