import { expect, it } from 'vitest';
import { openCatalogue } from './catalogue.js';
import { describePlan } from './describe.js';
import type { RawOptions } from './options.js';
import { resolvePlan } from './resolve.js';
import { restorePlan } from './stored-plan.js';
import { parseStoredPlan } from '../stored/plan.js';

const catalogue = await openCatalogue();
const plan = (threshold: string, more: RawOptions = {}) => resolvePlan({ threshold, ...more }, catalogue, 7);
const hotMs = (...given: Parameters<typeof plan>): number => {
  const { windowMs, generations } = plan(...given).measurements.find(({ name }) => name === 'hot')!;
  return windowMs * generations;
};

it('measures contended locks for the whole duration if there is a threshold', () => {
  expect(hotMs('violations==0')).toBe(10_000);
  expect(hotMs('acquire.p99<50ms', { duration: '4s' })).toBe(4000);
});

it('measures longer if a percentile needs more values', () => {
  expect([hotMs('acquire.p50<50ms'), hotMs('wait.p99<50ms'), hotMs('redlock:release.p999<50ms')]).toEqual([
    10_000, 20_000, 200_000,
  ]);
  expect(hotMs('acquire.p99<1s', { hold: '50ms' })).toBeGreaterThan(hotMs('acquire.p99<1s'));
  expect(hotMs('acquire.p99<1s', { repeat: '4' })).toBe(10_000);
});

it('depends on how often clients ask for locks and extend leases', () => {
  expect(plan('response.p99<1s', { rate: '20' }).durationMs).toBe(50_000);
  expect(plan('acquire.p99<1s', { keys: '1000' }).durationMs).toBe(10_000);
  expect(hotMs('extend.p99<1s', { hold: '100ms', 'extend-every': '50ms' })).toBe(59_000);
});

it('is part of the plan and its description', () => {
  const one = plan('acquire.p99<50ms');
  expect(describePlan(one).join('\n')).toContain('contended phase, which lasts 20s');
  expect(restorePlan(parseStoredPlan(JSON.stringify(one)), catalogue)).toEqual(one);
});
