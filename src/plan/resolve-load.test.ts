import { expect, it } from 'vitest';
import { openCatalogue } from './catalogue.js';
import type { RawOptions } from './options.js';
import { resolvePlan } from './resolve.js';
import { restorePlan } from './stored-plan.js';
import { parseStoredPlan } from '../stored/plan.js';

const catalogue = await openCatalogue();
const load = { strategy: 'single', workers: 2, rate: 100, hold: '200ms', keys: 100_000 };
const plan = (raw: RawOptions, external = {}) => resolvePlan({ ...load, ...raw }, catalogue, 1, external);

it.each<[RawOptions, number]>([
  [{}, 20],
  [{ keys: 25 }, 200],
  [{ hold: 0, keys: 20, fault: 'freeze@1s+2s' }, 200],
  [{ rate: '10..1000' }, 200],
  [{ hold: 0, latency: '200ms' }, 60],
  [{ hold: 0, zones: '1ms,200ms' }, 60],
  [{ hold: 0, load: 'bursts', think: '2s' }, 200],
  [{ hold: 0, fault: 'freeze@1s+2s' }, 200],
  [{ hold: 0, fault: 'kill@1s', wait: '1s' }, 100],
])('%j gets enough clients for %i requests at once', (raw, busy) => {
  const clients = 2 * plan(raw).contenders;
  expect(clients).toBeGreaterThan(busy);
  expect(clients).toBeLessThan(3 * busy);
});

it.each<[RawOptions, number]>([
  [{ rate: undefined }, 8],
  [{ hold: '2ms' }, 8],
  [{ hold: '2ms', fault: 'crash-holder' }, 8],
  [{ keys: 1 }, 8],
  [{ keys: 1, rate: 100_000, fault: 'freeze@1s+2s' }, 8],
  [{ rate: 100_000 }, 2000],
  [{ rate: 100_000, strategy: 'postgres' }, 128],
  [{ rate: 100_000, strategy: 'postgres,postgres-lease', workers: 8 }, 240],
  [{ clients: 2 }, 2],
  [{ contenders: 4 }, 8],
  [{ 'key-choice': 'own' }, 8],
  [{ threshold: 'jain>0.9' }, 8],
  [{ threshold: 'starved==0' }, 8],
])('%j is limited to %i clients', (raw, clients) => {
  const { workers, contenders } = plan(raw);
  expect(workers * contenders).toBe(clients);
});

it.each<RawOptions>([
  { keys: 10, hold: '10ms', latency: '5ms' },
  { keys: 4, hold: '20ms' },
  { keys: 50, 'key-choice': 'zipf', load: 'bursts' },
  { keys: 20, fault: 'freeze@1s+2s' },
])('with %j, a higher rate never gets fewer clients', (raw) => {
  const counts = Array.from({ length: 60 }, (_, at) => plan({ ...raw, rate: Math.ceil(1.2 ** at) }).contenders);
  expect(counts).toEqual(counts.toSorted((a, b) => a - b));
  expect(counts.at(-1)).toBeGreaterThan(50);
});

it('gives an overload the clients of the rate that saturates the keys', () => {
  expect(plan({ keys: 12, rate: 100_000 }).contenders).toBe(plan({ keys: 12, rate: 60 }).contenders);
});

it("adds no clients on the user's servers", () => {
  expect(plan({}, { redis: [{ host: '127.0.0.1', port: 1, tls: false }] }).contenders).toBe(4);
});

it.each([{}, { contenders: 4 }, { zones: '1ms,2ms' }])('a stored plan of %j keeps its clients', (raw) => {
  expect(restorePlan(parseStoredPlan(JSON.stringify(plan(raw))), catalogue)).toEqual(plan(raw));
});
