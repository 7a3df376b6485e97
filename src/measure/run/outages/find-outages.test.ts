import { describe, expect, it } from 'vitest';
import type { Demand, GrantGap } from '../../../rules/outages.js';
import type { FaultRecord, MeasuredOutage } from '../../../contract/index.js';
import { faultOf } from '../../../verify/checks/testing.js';
import { run } from '../../../reports/benchmark/testing.js';
import { findOutages, outagesToStore, withSilentServers, type RoundFacts } from './find-outages.js';

type Facts = Partial<RoundFacts>;

/** Each of these locks has a longest retry delay of 500 ms. */
const single = run('single');
const tolerant = { ...single, claims: { ...single.claims, toleratesDown: 1 } };
const quorum = { ...tolerant, topology: { kind: 'quorum', nodes: 3, replicas: 0 } } as const;
const redisCluster = { ...tolerant, topology: { kind: 'redis-cluster', nodes: 3, replicas: 3 } } as const;

const kill = faultOf('kill', ['a'], 10_000, 20_000);
const killTwo = { ...kill, servers: ['a', 'b'] };
const notStarted = { ...kill, startedMs: null, healedMs: null };
const failover = { ...kill, steps: [11_000, 13_000, 15_000].map((atMs) => ({ atMs, what: '', server: null })) };

/** Returns a gap with one request. By default, the request waits for a free key all the time. */
function gap(fromMs: number, untilMs: number, demand: Partial<Demand> = {}): GrantGap {
  return {
    fromMs,
    untilMs,
    isLast: false,
    demands: [{ fromMs, untilMs, heldUntilMs: -Infinity, hasFailed: false, ...demand }],
  };
}

function find(gaps: GrantGap[], facts: Facts = {}): MeasuredOutage[] {
  return findOutages(gaps, { round: 3, strategy: single, faults: [kill], silences: [], quickMs: 10, ...facts });
}

const outage = (fromMs: number, untilMs: number, hasEnded = true): MeasuredOutage => ({
  round: 3,
  fromMs,
  untilMs,
  hasEnded,
});

describe('a wait is an outage, with a fault from 10 s to 20 s,', () => {
  const silences = [{ fromMs: 5000, untilMs: 6000 }];

  it.each<[number, string, number, Facts]>([
    [250, 'at the start of the fault', 10_000, {}],
    [250, 'if it reaches the start of the fault', 9749, {}],
    [250, 'up to 250 ms and one quick request after the start', 10_260, {}],
    [1500, 'later in the fault', 10_261, {}],
    [250, 'at the end of the fault', 20_000, {}],
    [1500, 'before the fault', 0, {}],
    [1500, 'if the fault never began', 0, { faults: [notStarted] }],
    [250, 'at a step of a failover', 13_000, { faults: [failover] }],
    [250, 'while probes get no answer', 5500, { faults: [], silences }],
    [600, 'if a quick request takes 300 ms', 10_550, { quickMs: 300 }],
    [800, 'if a hand-over takes 400 ms', 10_650, { strategy: { ...single, handOverMs: 400 } }],
    [1800, 'away from the fault, if a hand-over takes 900 ms', 30_000, { strategy: { ...single, handOverMs: 900 } }],
    [520, 'if a quorum keeps its majority', 10_000, { strategy: quorum }],
    [250, 'if a quorum loses its majority', 10_000, { strategy: quorum, faults: [killTwo] }],
    [
      250,
      'if a fault also hits a client of a quorum',
      10_000,
      { strategy: quorum, faults: [kill, faultOf('pause', [], 10_000, 20_000)] },
    ],
    [250, 'if a quorum is silent without a fault', 5500, { strategy: quorum, faults: [], silences }],
    [250, 'if the lock tolerates the fault, but has no quorum', 10_000, { strategy: tolerant }],
  ])('above %s ms %s', (leastMs, _, fromMs, facts) => {
    const untilMs = fromMs + leastMs;
    expect(find([gap(fromMs, untilMs)], facts)).toEqual([]);
    expect(find([gap(fromMs, untilMs + 1)], facts)).toEqual([outage(fromMs, untilMs + 1)]);
  });

  it.each<[number, string, GrantGap[]]>([
    [800, 'which is twice the longest wait before the fault', [gap(0, 300), gap(1000, 1400), gap(2000, 2300)]],
    [1500, 'however long the waits before the fault were', [gap(0, 1200)]],
    [400, 'if a holder explains all but 200 ms of an earlier wait', [gap(0, 700, { heldUntilMs: 500 })]],
    [250, 'if a holder explains an earlier wait', [gap(0, 700, { heldUntilMs: 700 })]],
    [250, 'whatever the waits during the fault were', [gap(12_000, 12_700)]],
  ])('above %s ms, %s', (leastMs, _, earlier) => {
    const untilMs = 20_000 + leastMs;
    expect(find([...earlier, gap(20_000, untilMs)])).toEqual([]);
    expect(find([...earlier, gap(20_000, untilMs + 1)])).toEqual([outage(20_000, untilMs + 1)]);
  });
});

describe('a live holder', () => {
  const held = [gap(5000, 30_000, { heldUntilMs: 30_000 })];
  const withHolderInside = { ...kill, keptInside: { name: 'w0.0', fromMs: 5000, untilMs: 30_000 } };

  it.each<[string, Facts, MeasuredOutage]>([
    ['the only server is down', {}, outage(10_000, 20_000)],
    ['the server stays down', { faults: [{ ...kill, healedMs: null }] }, outage(10_000, 30_000)],
    ['a script blocks the server', { faults: [{ ...kill, name: 'busy-script' }] }, outage(10_000, 20_000)],
    ['a majority is down', { strategy: quorum, faults: [killTwo] }, outage(10_000, 20_000)],
    [
      'its primary in a Redis Cluster is down',
      { strategy: redisCluster, faults: [withHolderInside] },
      outage(10_000, 20_000),
    ],
    [
      'a failover is under way',
      { strategy: tolerant, faults: [failover], isPlannedSwitch: false },
      outage(11_000, 15_000),
    ],
  ])('explains no wait while %s', (_, facts, expected) => expect(find(held, facts)).toEqual([expected]));

  it.each<[string, Facts]>([
    ['the fault never began', { faults: [notStarted] }],
    ['the fault stops no server', { faults: [{ ...kill, name: 'delay' }] }],
    ['a minority is down', { strategy: quorum, faults: [withHolderInside] }],
    ['some server of a Redis Cluster is down', { strategy: redisCluster }],
    ['the old primary works during the failover', { faults: [failover], isPlannedSwitch: true }],
  ])('explains a wait if %s', (_, facts) => expect(find(held, facts)).toEqual([]));
});

describe('at the end of a run of 30 s,', () => {
  const healedAt = (healedMs: number | null): FaultRecord => ({ ...kill, healedMs });
  const lastGap = (fromMs: number, demand: Partial<Demand> = {}): GrantGap => ({
    ...gap(fromMs, 30_000, demand),
    isLast: true,
  });

  it('the end of a fault makes a short wait an outage only if it lies within the run', () => {
    expect(find([lastGap(29_500)], { faults: [healedAt(29_999)] })).toEqual([outage(29_500, 30_000, false)]);
    expect(find([lastGap(29_500)], { faults: [healedAt(30_000)] })).toEqual([]);
  });

  it.each<[(number | null)[], MeasuredOutage]>([
    [[null], outage(10_000, 30_000, false)],
    [[30_000], outage(10_000, 30_000, false)],
    [[12_000], outage(10_000, 30_000, false)],
    [[12_000, 29_999], outage(10_000, 15_000)],
  ])('a failure at 15 s lasts, unless a fault has ended since: faults end at %j', (ends, expected) => {
    const failing = lastGap(10_000, { untilMs: 15_000, hasFailed: true });
    expect(find([failing], { faults: ends.map(healedAt) })).toEqual([expected]);
  });
});

it('a result stores the 50 longest outages and one that has not ended, in their order', () => {
  const growing = Array.from({ length: 52 }, (_, at) => outage(1000 * at, 1000 * at + 400 + at));
  const unended = outage(59_700, 60_000, false);
  expect(outagesToStore([...growing, unended])).toEqual([...growing.slice(2), unended]);
});

it('an outage has whole ms, and names each server once that was silent in it', () => {
  const probed = [
    { fromMs: 0, untilMs: 999, silentServers: ['before'] },
    { fromMs: 900, untilMs: 1200, silentServers: ['a', 'b'] },
    { fromMs: 1900, untilMs: 2500, silentServers: ['b', 'c'] },
    { fromMs: 2001, untilMs: 3000, silentServers: ['after'] },
  ];
  expect(withSilentServers({ fromMs: 999.6, untilMs: 2000.4 }, probed)).toEqual({
    fromMs: 1000,
    untilMs: 2000,
    silentServers: ['a', 'b', 'c'],
  });
});

it('no holder explains a wait while the only server restarts', () => {
  const faults = [{ ...faultOf('restart', ['a'], 10_000, 10_000), restartedMs: 10_900 }];
  const held = [gap(9900, 11_700, { heldUntilMs: 11_700 })];
  expect(find(held, { faults })).toEqual([outage(10_000, 10_900)]);
  expect(find(held, { faults, strategy: quorum })).toEqual([]);
});

it('a holder explains a wait while only a replica is disconnected', () => {
  const [first, ...others] = failover.steps;
  const faults = [{ ...failover, steps: [{ ...first, isPreparation: true } as const, ...others] }];
  expect(find([gap(5000, 30_000, { heldUntilMs: 30_000 })], { faults })).toEqual([outage(13_000, 15_000)]);
});
