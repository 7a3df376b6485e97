import { expect, it } from 'vitest';
import { runsOfPlan } from '../rules/failover-runs.js';
import { openCatalogue } from './catalogue.js';
import type { RawOptions } from './options.js';
import { resolvePlan } from './resolve.js';
import { restorePlan } from './stored-plan.js';
import { parseStoredPlan } from '../stored/plan.js';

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

it.each([
  [{ strategy: 'redlock-v5,failover-sentinel', nodes: '5' }, ['quorum 5', 'sentinel 1']],
  [{ strategy: 'redlock-v5,failover-sentinel' }, ['sentinel 1', 'sentinel 1']],
  [{ strategy: 'redlock-v5,redlock', nodes: '3' }, ['sentinel 1', 'quorum 3']],
])('with --topology sentinel, %j gets %j', (raw, expected) => {
  const { strategies } = plan({ ...raw, topology: 'sentinel' });
  expect(strategies.map(({ topology }) => `${topology.kind} ${topology.nodes}`)).toEqual(expected);
});

it('refuses connections=closed without a hosted address', () => {
  const raw = { strategy: 'failover-sentinel', fault: 'failover,connections=closed' };
  expect(() => plan(raw)).toThrow('only a managed endpoint');
});

it('gives each design the failovers that it has', () => {
  const runs = runsOfPlan(plan({ strategy: 'setnx,failover,etcd', fault: 'failover' }));
  expect(runs.map(({ failover }) => failover?.how).join(' ')).toBe('crash silent crash silent planned crash silent');
  expect(() => plan({ strategy: 'redlock', fault: 'failover,how=planned' })).toThrow(
    'does not support a planned switchover',
  );
});
