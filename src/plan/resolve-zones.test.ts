import { describe, expect, it } from 'vitest';
import type { Addresses, StrategyPlan, Topology } from '../contract/index.js';
import { mixedUnits } from './missing-units.js';
import { withProblems } from './problems.testing.js';
import type { GivenOptions } from './read-options.js';
import {
  checkZones,
  farthestZoneMs,
  readZones,
  resolveLatency,
  withFittingTimer,
  zoneDefaults,
} from './resolve-zones.js';

const claims = { exclusion: true, expires: true, ownerRelease: true, toleratesDown: 0, toleratesLoss: 0 };

function lockOn(topology: Topology, more: Partial<StrategyPlan> = {}): StrategyPlan {
  return { label: 'mine', backend: 'redis', claims, topology, ...more } as StrategyPlan;
}

function withTimer(lock: StrategyPlan, timerMs: number): StrategyPlan {
  return { ...lock, topology: { ...lock.topology, timerMs } };
}

const single = lockOn({ kind: 'single', nodes: 1, replicas: 0 });
const hosted = lockOn({ kind: 'replicated', nodes: 1, replicas: 1 });
const sentinel = lockOn({ kind: 'sentinel', nodes: 1, replicas: 2 });
const redisCluster = lockOn({ kind: 'redis-cluster', nodes: 3, replicas: 3 });
const etcd = lockOn({ kind: 'cluster', nodes: 3, replicas: 0 }, { backend: 'etcd' });

describe('--latency', () => {
  const read = (text: string, locks = [single, sentinel]) =>
    withProblems((problems) => resolveLatency(text, locks, problems));
  const durations = 'durations up to 10s, one for each server, such as 1ms,1ms,20ms,80ms';

  it.each([
    ['', []],
    ['5ms', [5]],
    ['0, 500us ,10s', [0, 0.5, 10_000]],
  ])('reads %j', (text, value) => {
    expect(read(text)).toEqual({ value, problems: [] });
  });

  it.each([
    ['1ms,10001ms', durations],
    ['1ms,far', durations],
    ['1,20ms', mixedUnits + '. Did you mean 1.20ms?'],
    ['1ms,2ms,3ms,4ms', 'at most 3 durations, one for each server'],
  ])('refuses %s', (text, expected) => {
    expect(read(text)).toEqual({ value: [], problems: [`--latency: got "${text}", expected ${expected}`] });
  });

  it('takes one value for one server, and any number of values if there is no server', () => {
    expect(read('1ms,2ms', [single]).problems).toEqual([expect.stringContaining('at most 1 duration,')]);
    expect(read('1ms,2ms', [])).toEqual({ value: [1, 2], problems: [] });
  });

  it('is refused if any lock uses a Redis Cluster', () => {
    expect(read('', [redisCluster]).problems).toEqual([]);
    expect(read('1ms', [single, redisCluster]).problems).toEqual([
      expect.stringMatching(/^cannot use --latency 1ms, .* Redis Cluster clients connect to the nodes directly/),
    ]);
  });
});

describe('--zones', () => {
  const read = (given: GivenOptions) => withProblems((problems) => readZones(given, problems));
  const example = 'one for each zone, such as 1ms,1ms,1ms or 2ms,35ms,80ms';

  it('is off by default', () => expect(read({})).toStrictEqual({ value: {}, problems: [] }));

  it.each([
    ['400ms, 1ms', [400, 1]],
    ['1,2,3,4,5,6,7,8,9', [1, 2, 3, 4, 5, 6, 7, 8, 9]],
  ])('reads %s', (zones, zonesMs) => {
    expect(read({ zones })).toEqual({ value: { zonesMs }, problems: [] });
  });

  it.each(['1', '1,2,3,4,5,6,7,8,9,10'])('refuses the number of zones in %s', (zones) => {
    expect(read({ zones }).problems).toEqual([`--zones: got "${zones}", expected 2 to 9 round-trip times, ${example}`]);
  });

  it('assumes nine zones after a wrong value, so that a fault in a zone is no second error', () => {
    expect(read({ zones: '1ms,401ms' })).toEqual({
      value: { zonesMs: [0, 0, 0, 0, 0, 0, 0, 0, 0] },
      problems: [`--zones: got "1ms,401ms", expected durations up to 400ms, ${example}`],
    });
  });

  it('has a farthest zone, whose round trip is 0 without zones', () => {
    expect(farthestZoneMs({ zonesMs: [2, 80, 35] })).toBe(80);
    expect(farthestZoneMs({})).toBe(0);
  });

  it.each<[number, GivenOptions, GivenOptions]>([
    [100, {}, {}],
    [100.01, {}, { ttl: 2001, wait: 5003 }],
    [400, { ttl: 8000 }, {}],
    [400, { ttl: 7999 }, { ttl: 8000, wait: 20_000 }],
  ])('raises the default TTL to 20 round trips of %s ms, and the wait with it: %j', (ms, defaults, raised) => {
    expect(zoneDefaults({ zonesMs: [1, ms] }, defaults)).toEqual(raised);
  });
});

describe('the check of --zones against other options', () => {
  const zones = '1ms,2ms';
  const ownRedis = { redis: [{ host: '127.0.0.1', port: 1, tls: false }] };
  const app = { ...single, calls: { redis: [], postgres: [] } };
  const check = (given: GivenOptions, locks = [single], external: Addresses = {}) =>
    withProblems((problems) => checkZones(given, locks, external, problems)).problems;

  it('accepts servers that lockbench starts as processes', () => {
    expect(check({ zones, servers: 'process', latency: '', machines: 0 }, [single, etcd])).toEqual([]);
  });

  it.each<[string, GivenOptions, StrategyPlan, Addresses]>([
    ['--latency is also set', { latency: '1ms' }, single, {}],
    ['--machines is also set', { machines: 2 }, single, {}],
    ['between containers', { servers: 'container' }, single, {}],
    ['between your own servers', {}, single, ownRedis],
    ['Redis Cluster clients', {}, redisCluster, {}],
    ['an application test', {}, app, {}],
  ])('says "%s", but only with zones', (reason, given, lock, external) => {
    expect(check(given, [etcd, lock], external)).toEqual([]);
    expect(check({ ...given, zones }, [etcd, lock], external)).toEqual([
      expect.stringMatching(`^cannot use --zones 1ms,2ms, because .*${reason}`),
    ]);
  });

  it('reports all conflicts', () => expect(check({ zones, latency: '1ms', machines: 2 })).toHaveLength(2));

  it("refuses a timer for the user's own servers, unless zones may have set it", () => {
    const timed = withTimer(sentinel, 900);
    expect(check({}, [timed], ownRedis)).toEqual([
      'cannot use --strategy mine, because lockbench does not change the timeouts of the servers in --redis',
    ]);
    expect(check({}, [withTimer(etcd, 900)], ownRedis)).toEqual([]);
    expect(check({ zones }, [timed], ownRedis)).toEqual([expect.stringContaining('cannot use --zones')]);
  });
});

describe('the timer of a failover', () => {
  it.each([
    ['one server', single, 80],
    ['a hosted address, which works at any distance', hosted, 80],
    ['Sentinel without zones', sentinel, 0],
    ['a chosen timer that equals the default', withTimer(etcd, 250), 0],
  ])('changes nothing for %s', (_, lock, farthestMs) => expect(withFittingTimer(lock, farthestMs)).toEqual(lock));

  it.each([
    ['a default that just fits', etcd, 25, 1500],
    ['a default that is longer than needed', etcd, 1, 1020],
    ['a chosen timer that is too short', withTimer(etcd, 300), 80, 2800],
    ['a chosen timer without zones', withTimer(etcd, 300), 0, 1200],
    ['a chosen timer of a hosted address', withTimer(hosted, 5000), 10, 20_200],
  ])('stays, and allows an outage of 4 timers and 20 round-trip times, with %s', (_, lock, farthestMs, recoversMs) => {
    expect(withFittingTimer(lock, farthestMs)).toEqual({ ...lock, claims: { ...claims, recoversMs } });
  });

  it('is raised to whole ms that fit the distance, and adds to what the plan has already', () => {
    const lock = { ...etcd, claims: { ...claims, recoversMs: 7 }, raisedMs: { timeout: 640 } };
    expect(withFittingTimer(lock, 80.125)).toEqual({
      ...withTimer(etcd, 802),
      claims: { ...claims, recoversMs: 7 + 4 * 802 + 20 * 80.125 },
      raisedMs: { timeout: 640, electionTimeout: 802 },
    });
  });
});
