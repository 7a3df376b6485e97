import { describe, expect, it } from 'vitest';
import type { Options, Topology } from '../contract/index.js';
import { betweenZonesMs, clientRoundTripsMs, tooFarServers, zoneNumberIn, zonesOf } from './zones.js';

const quorum: Topology = { kind: 'quorum', nodes: 5, replicas: 0 };
const cluster: Topology = { kind: 'cluster', nodes: 3, replicas: 0 };
const sentinel: Topology = { kind: 'sentinel', nodes: 1, replicas: 3 };
const zones = { zonesMs: [2, 35, 80], latencyMs: [] };

it('servers go into the zones in turn, and sentinels start again in the first zone', () => {
  expect(zonesOf(quorum, 2)).toEqual([0, 1, 0, 1, 0]);
  expect(zonesOf({ ...sentinel, kind: 'replicated' }, 3)).toEqual([0, 1, 2, 0]);
  expect(zonesOf(sentinel, 3)).toEqual([0, 1, 2, 0, 0, 1, 2]);
});

it('two zones are as far apart as the farther one is from the clients', () => {
  expect([0, 1, 2].map((other) => betweenZonesMs(zones.zonesMs, 1, other))).toEqual([35, 0, 80]);
});

it.each([
  ['zone-2', 2],
  ['Zone12', 12],
  ['zone-3/half', 3],
  ['zone-', null],
  ['zone-2b', null],
  ['ozone-2', null],
  ['primary', null],
])('the zone in the target %s is %s', (target, number) => expect(zoneNumberIn(target)).toBe(number));

describe('the round trip from the clients', () => {
  it('is that of the zone, for servers and for sentinels', () => {
    expect(clientRoundTripsMs(zones, sentinel)).toEqual([2, 35, 80, 2, 2, 35, 80]);
  });

  it('is the last value of --latency for further servers, but not for sentinels', () => {
    expect(clientRoundTripsMs({ latencyMs: [9, 0, 4] }, sentinel)).toEqual([9, 0, 4, 4]);
  });

  it('is 0 by default', () => expect(clientRoundTripsMs({ latencyMs: [] }, cluster)).toEqual([0, 0, 0]));
});

describe('a timeout is too short', () => {
  it.each<[string, Topology, string, number, number[]]>([
    ['the round trip to a server', quorum, 'nodeTimeout', 80, [2]],
    ['the round trip to the last replica', { kind: 'replicated', nodes: 1, replicas: 2 }, 'timeout', 80, [2]],
    ['the round trip to a replica, whatever the distance of the sentinels', sentinel, 'timeout', 80, [2]],
    ['the round trip to a server of a cluster, plus one to the farthest zone', cluster, 'timeout', 160, [2]],
    ['the round trip to the only server of a cluster', { ...cluster, nodes: 1 }, 'timeout', 2, [0]],
  ])('unless it exceeds %s', (_, topology, option, timeoutMs, servers) => {
    expect(tooFarServers(zones, topology, { [option]: timeoutMs })).toEqual([{ option, timeoutMs, servers }]);
    expect(tooFarServers(zones, topology, { [option]: timeoutMs + 1 })).toEqual([]);
  });

  it('for the replicas in other zones, if the primary waits for them', () => {
    const options = { timeout: 50, waitReplicas: 1, waitTimeout: 2 };
    expect(tooFarServers(zones, { ...sentinel, replicas: 4 }, options)).toEqual([
      { option: 'timeout', timeoutMs: 50, servers: [2] },
      { option: 'waitTimeout', timeoutMs: 2, servers: [1, 2, 4] },
    ]);
  });

  it('with --latency only for delayed clients, because the servers stay close to each other', () => {
    const distances = { latencyMs: [0, 30, 50] };
    expect(tooFarServers(distances, cluster, { timeout: 50 })).toEqual([
      { option: 'timeout', timeoutMs: 50, servers: [2] },
    ]);
    expect(tooFarServers(distances, cluster, { timeout: 0 })).toMatchObject([{ servers: [1, 2] }]);
    expect(tooFarServers(distances, sentinel, { waitReplicas: 1, waitTimeout: 1 })).toEqual([]);
  });
});

it.each<Options>([
  {},
  { waitTimeout: 1 },
  { waitTimeout: 1, waitReplicas: 0 },
  { waitTimeout: 1, waitReplicas: '0' },
  { timeout: 1, nodeTimeout: 100 },
])('no server is too far for a timeout that is not in use: %j', (options) => {
  expect(tooFarServers(zones, sentinel, options)).toEqual([]);
});
