import { beforeAll, expect, it } from 'vitest';
import { openCatalogue, type Catalogue } from './catalogue.js';
import type { RawOptions } from './options.js';
import { resolvePlan } from './resolve.js';
import { restorePlan } from './stored-plan.js';
import { parseStoredPlan } from '../stored/plan.js';

let catalogue: Catalogue;
beforeAll(async () => {
  catalogue = await openCatalogue();
});
const plan = (raw: RawOptions, external = {}) =>
  resolvePlan({ zones: '2ms, 35ms,80ms', ...raw }, catalogue, 1, external);

it('raises the timeouts that the user has not set, and repeats them from a stored plan', () => {
  const first = plan({
    strategy: 'redlock,redlock@nodeTimeout=60ms,etcd,etcd@electionTimeout=300ms,failover-sentinel',
    fault: 'kill:zone-1',
  });
  expect(first.strategies.map(({ raisedMs }) => raisedMs)).toEqual([
    { nodeTimeout: 240 },
    undefined,
    { timeout: 640, electionTimeout: 800 },
    { timeout: 640 },
    { waitTimeout: 320, downAfter: 1600 },
  ]);
  expect(first.measurements.map(({ name }) => name)).toEqual(['free', 'chosen']);
  expect(restorePlan(parseStoredPlan(JSON.stringify(first)), catalogue)).toEqual(first);
});

it('a longer timer makes the run and the allowed outage longer', () => {
  const { durationMs, strategies } = plan({
    zones: undefined,
    strategy: 'failover-sentinel@downAfter=30s',
    fault: 'kill',
  });
  expect(durationMs).toBeGreaterThan(60_000);
  expect(strategies[0].claims.recoversMs).toBeGreaterThan(60_000);
});

it.each([
  [{ zones: '2ms' }, '2 to 9 round-trip times'],
  [{ zones: '2ms,1s' }, 'up to 400ms'],
  [{ zones: 'eu,us' }, 'one for each zone'],
  [{ latency: '1ms' }, 'delays only the clients'],
  [{ servers: 'container' }, 'between containers'],
  [{ strategy: 'redlock-v5@topology=redis-cluster' }, 'Redis Cluster'],
  [{ fault: 'kill:zone-4' }, 'from zone-1 to zone-3'],
  [{ fault: 'delay:zone-1' }, 'Use kill, freeze or cut'],
  [{ fault: 'kill:zone-1', zones: undefined }, 'such as --zones'],
  [{ strategy: 'single@downAfter=1s' }, 'do not fail over automatically'],
  [{ strategy: 'etcd@electionTimeout=1h' }, 'electionTimeout'],
])('refuses %j', (raw, text) => expect(() => plan(raw)).toThrow(text));

it("refuses the user's own servers", () => {
  const redis = [{ host: '127.0.0.1', port: 1, tls: false }];
  expect(() => plan({ strategy: 'single' }, { redis })).toThrow('between your own servers');
});

it('warms up until the speed is steady, also with a fault, unless --warmup is set', () => {
  const options = { strategy: 'zookeeper', fault: 'kill:zone-1' };
  expect(plan(options).steadyLimitMs).toBe(10_000);
  expect(plan({ ...options, warmup: '1s' }).steadyLimitMs).toBeUndefined();
});
