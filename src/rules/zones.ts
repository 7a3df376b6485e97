/** The geometry of `--zones`. Zones are counted from 0 here, and from 1 for users. */
import { sentinelCount, type Options, type Topology } from '../contract/index.js';

type Layout = Pick<Topology, 'kind' | 'nodes' | 'replicas'>;

/** Returns the zone of each server, followed by the zone of each sentinel. Both go into the zones in turn. */
export function zonesOf({ kind, nodes, replicas }: Layout, zoneCount: number): readonly number[] {
  const inTurn = (length: number): number[] => Array.from({ length }, (_, at) => at % zoneCount);
  return [...inTurn(nodes + replicas), ...inTurn(kind === 'sentinel' ? sentinelCount : 0)];
}

/** Returns the round trip between two zones, which is the larger of their round trips to the clients. */
export function betweenZonesMs(zonesMs: readonly number[], one: number, other: number): number {
  return one === other ? 0 : Math.max(zonesMs[one], zonesMs[other]);
}

/** Returns the number in a fault target such as `zone-2`. Null for other targets. */
export function zoneNumberIn(target: string): number | null {
  const number = /^zone-?(\d+)(\/|$)/i.exec(target)?.[1];
  return number === undefined ? null : Number(number);
}

interface Distances {
  readonly latencyMs: readonly number[];
  readonly zonesMs?: readonly number[] | undefined;
}

/**
 * Returns the round trip from the clients to each server and sentinel. The last value of `--latency` applies to all
 * further servers, but not to sentinels.
 */
export function clientRoundTripsMs({ zonesMs, latencyMs }: Distances, topology: Layout): readonly number[] {
  if (zonesMs !== undefined) return zonesOf(topology, zonesMs.length).map((zone) => zonesMs[zone]);
  return Array.from({ length: topology.nodes + topology.replicas }, (_, at) => latencyMs[at] ?? latencyMs.at(-1) ?? 0);
}

export interface TooFar {
  readonly option: string;
  readonly timeoutMs: number;
  /** Indices of the servers whose answer cannot arrive within the timeout. */
  readonly servers: readonly number[];
}

/** Returns the timeouts of a lock that are too short for the distance to some of its servers. */
export function tooFarServers(distances: Distances, topology: Layout, options: Options): readonly TooFar[] {
  const { zonesMs = [] } = distances;
  const tripsMs = clientRoundTripsMs(distances, topology).slice(0, topology.nodes + topology.replicas);
  // A server of a cluster answers a write when a majority has it, which can take a round trip to the farthest zone.
  const quorumMs = topology.kind === 'cluster' && topology.nodes > 1 ? Math.max(0, ...zonesMs) : 0;
  const isWaiting = zonesMs.length > 0 && String(options['waitReplicas'] ?? 0) !== '0';
  const neededMs = {
    ['nodeTimeout' in options ? 'nodeTimeout' : 'timeout']: tripsMs.map((ms) => ms + quorumMs),
    waitTimeout: isWaiting ? tripsMs.map((_, at) => betweenZonesMs(zonesMs, 0, at % zonesMs.length)) : [],
  };
  return Object.entries(neededMs).flatMap(([option, all]) => {
    const timeoutMs = Number(options[option] ?? Infinity);
    const servers = all.flatMap((ms, at) => (ms > 0 && ms >= timeoutMs ? at : []));
    return servers.length === 0 ? [] : { option, timeoutMs, servers };
  });
}

/** With zones, a free lock is measured with at most this many clients in each worker, so that the load stays light. */
export const contendersInZones = 4;
/** Their pause. Without it, they would queue for the cores of this machine, and that would hide short distances. */
export const zonesThinkMs = 100;
