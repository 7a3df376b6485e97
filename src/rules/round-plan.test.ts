import { expect, it } from 'vitest';
import { planOf } from '../measure/run/testing.js';
import { roundPlanOf } from './round-plan.js';

it('every phase raises the TTL to the least that the lock supports, and never lowers it', async () => {
  const plan = await planOf({ strategy: 'single', ttl: '3s' });
  const [lock] = plan.strategies;
  expect(plan.measurements.map(({ name }) => name)).toEqual(expect.arrayContaining(['free', 'hot']));
  for (const { name } of plan.measurements)
    expect(roundPlanOf(plan, name, { ...lock, leastTtlMs: 3_600_000 }).ttlMs).toBe(3_600_000);
  expect(roundPlanOf(plan, 'hot', { ...lock, leastTtlMs: 1 }).ttlMs).toBe(3000);
});
