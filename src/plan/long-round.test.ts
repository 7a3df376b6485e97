import { describe, expect, it } from 'vitest';
import type { Plan } from '../contract/index.js';
import { partsOf } from '../measure/run/expected-time.js';
import { warmupMs } from '../measure/run/steady-state.js';
import { drainOf } from '../rules/drain.js';
import { roundPlanOf } from '../rules/round-plan.js';
import { withRoundReplanned } from '../rules/waiting-load.js';
import { openCatalogue } from './catalogue.js';
import { describePlan } from './describe.js';
import { resolvePlan } from './resolve.js';
import { restorePlan } from './stored-plan.js';

const catalogue = await openCatalogue();
const planOf = (options: object): Plan =>
  resolvePlan({ strategy: 'single,redlock', hold: '200ms', workers: 2, contenders: 4, ...options }, catalogue, 1);
const mainOf = (plan: Plan) => plan.measurements.find(({ name }) => name === 'hot' || name === 'chosen')!;

describe('a load that mostly waits', () => {
  it.each([
    ['165 requests', {}, 33_000, 2800],
    ['at least 30 s', { hold: '20ms' }, 30_000, 280],
    ['at most 60 s for its requests', { hold: '1s' }, 60_000, 5000],
    ['30 jobs', { hold: '3s', ttl: '10s' }, 90_000, 5000],
    ['30 jobs on all keys together', { hold: '12s', ttl: '20s', 'key-choice': 'own' }, 60_000, 0],
    ['three of its longest jobs', { hold: '40s', ttl: '1m', contenders: 50, 'key-choice': 'own' }, 120_000, 0],
    ['three times --wait', { hold: '1s', wait: '30s' }, 90_000, 14_000],
    ['no --wait that nobody reaches', { hold: '50ms', wait: '5m' }, 30_000, 700],
    ['at most 5 minutes', { hold: '20s', ttl: '1m' }, 300_000, 5000],
    ['the samples of a threshold', { threshold: 'wait.p99<1s' }, 218_000, 2800],
    ['70 % of --duration', { duration: '10s' }, 7000, 2800],
    ['the --duration of a custom load', { duration: '4s', keys: 1 }, 4000, 2800],
    ['the --warmup that the user has set', { warmup: '100ms' }, 33_000, 100],
    ['a short queue at half of the capacity', { rate: 10, hold: '50ms', keys: 1 }, 30_000, 400],
    ['the timeouts of an overload', { rate: 22, hold: '50ms', keys: 1 }, 30_000, 55_000],
    ['a warm-up that fits a short run', { rate: 22, hold: '50ms', keys: 1, duration: '4s' }, 4000, 8000],
    ['a short queue at full use', { rate: 2, hold: '500ms', keys: 1, wait: '1s' }, 60_000, 3000],
  ])('gets one round for all locks, with time for %s', (_, options, windowMs, queueWarmupMs) => {
    const main = mainOf(planOf(options));
    expect(main).toMatchObject({ windows: 1, generations: 1, windowMs, queueWarmupMs, isConcurrent: true });
  });

  it.each([
    [{}, 400],
    [{ warmup: '1s' }, 1000],
  ])('gets the warm-up of each rate in a search, with %j', (options, queueWarmupMs) => {
    const first = planOf({ rate: 200, hold: '50ms', keys: 1, ...options });
    expect(mainOf(withRoundReplanned({ ...first, rateHz: 10 }))).toEqual({ ...mainOf(first), queueWarmupMs });
  });

  it('leaves the other phases as they are', () => {
    const others = (hold: string) => planOf({ hold }).measurements.filter(({ name }) => name !== 'hot');
    expect(others('200ms')).toEqual(others('2ms'));
  });

  it('has its own warm-up and drain, and counts once in the time estimate', () => {
    const plan = planOf({});
    expect(warmupMs(plan, plan.measurements, mainOf(plan), 0)).toBe(2800);
    expect(drainOf(roundPlanOf(plan, 'hot', plan.strategies[0]), 'hot').limitMs).toBe(6000);
    expect(partsOf(plan).find(({ name }) => name === 'hot')?.count).toBe(1);
    expect(describePlan(plan).join('\n')).toContain('33s under contention, for all locks at the same time');
  });

  it('sets the duration of a custom load, and is repeated by its stored plan', () => {
    expect(planOf({ keys: 1 })).toMatchObject({ durationMs: 33_000, generations: 1 });
    const plan = planOf({ hold: '1s' });
    expect(restorePlan(JSON.parse(JSON.stringify(plan)), catalogue).measurements).toEqual(plan.measurements);
  });

  it.each([
    ['there is only one lock', { strategy: 'single' }],
    ['all locks together need the CPU', { strategy: 'single,redlock,setnx', rate: 1500, keys: 5000, hold: '20ms' }],
  ])('has long rounds one after another if %s', (_, options) => {
    const { isConcurrent, windowMs } = mainOf(planOf(options));
    expect([isConcurrent, windowMs >= 30_000]).toEqual([undefined, true]);
  });
});

it.each([
  ['short jobs', { hold: '19ms' }],
  ['many requests', { rate: 2500, keys: 5000, hold: '20ms' }],
  ['a fault', { fault: 'kill' }],
  ['a ramp', { rate: '1..4' }],
  ['a number of operations', { operations: 10 }],
])('a load with %s gets no long round', (_, options) => {
  expect(mainOf(planOf(options)).queueWarmupMs).toBeUndefined();
});

it.each([{ retry: 'fixed:2ms' }, { contenders: 200 }])('polling takes no long round away: %j', (options) => {
  expect(mainOf(planOf(options)).queueWarmupMs).toBeDefined();
});

it("a load on the user's servers gets no long round", () => {
  const external = { redis: [{ host: '127.0.0.1', port: 1, tls: false }] };
  const plan = resolvePlan({ strategy: 'single', hold: '200ms' }, catalogue, 1, external);
  expect(mainOf(plan).queueWarmupMs).toBeUndefined();
});
