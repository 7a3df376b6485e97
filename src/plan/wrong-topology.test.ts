import { expect, it } from 'vitest';
import { openCatalogue } from './catalogue.js';
import type { RawOptions } from './options.js';
import { resolvePlan } from './resolve.js';
import { parseStoredPlan, restorePlan } from './stored-plan.js';

const catalogue = await openCatalogue();
const plan = (raw: RawOptions) => resolvePlan(raw, catalogue, 1);

it.each(['replicated', 'sentinel', 'redis-cluster'])('a library takes downAfter on %s', (kind) => {
  const first = plan({ strategy: 'redis-semaphore@downAfter=7s', topology: kind });
  expect(first.strategies[0].topology).toMatchObject({ kind, timerMs: 7000 });
  expect(restorePlan(parseStoredPlan(JSON.stringify(first)), catalogue)).toEqual(first);
});

it.each([
  [{ strategy: 'redis-semaphore@downAfter=7s' }, /--strategy '?redis-semaphore@downAfter=7s'? --topology replicated/],
  [{ strategy: 'single', topology: 'sentinel' }, /--strategy redis-semaphore --topology sentinel/],
])('%j is refused with a command', (raw, command) => expect(() => plan(raw)).toThrow(command));

it.each([
  [{ fault: 'sentinel-failover' }, 35_000],
  [{ fault: 'sentinel-failover,how=kill' }, 5000],
  [{ fault: 'sentinel-failover', ttl: '3s' }, 3000],
])('with a timer of 30 s, %j has a TTL of %i ms', (raw, ttlMs) =>
  expect(plan({ strategy: 'failover-sentinel@downAfter=30s', ...raw }).ttlMs).toBe(ttlMs),
);
