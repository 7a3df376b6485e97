/**
 * Finds the servers that a fault targets. For example, the target `2/all` disturbs the connections of all clients to
 * two servers, and `2/one` disturbs the connections of only one client.
 */
import type { Topology } from '../../contract/index.js';
import { zoneNumberIn, zonesOf } from '../../rules/zones.js';

export interface Target {
  /** Indices of the target servers, or 'leader' for the server that is the leader when the fault begins. */
  readonly servers: readonly number[] | 'leader';
  readonly clients: 'one' | 'all' | null;
  /** The number of the zone, if the target is one. `servers` then also has its sentinels, after the last server. */
  readonly zone?: number;
}

const targetHelp =
  'a target such as 2 (two servers), minority, majority, all, primary, replicas, leader, node-3 (the third server) or zone-1. Network faults can also say which clients they affect, such as 2/one or 2/all';

/**
 * Resolves a fault target, such as "minority", to server indices. If the target is invalid, returns `{ wrong }` with a
 * help text.
 * @param taken Servers that other faults already target.
 */
export function targetOf(
  text: string,
  topology: Topology,
  taken: ReadonlySet<number>,
  shuffle: (indices: readonly number[]) => readonly number[],
  zoneCount = 0,
): Target | { readonly wrong: string } {
  const zone = zoneNumberIn(text);
  if (zone !== null) {
    if (zoneCount === 0) return { wrong: 'a run with zones. Add them, such as --zones 1ms,1ms,1ms' };
    if (zone < 1 || zone > zoneCount || text.includes('/')) return { wrong: `a zone from zone-1 to zone-${zoneCount}` };
    const servers = zonesOf(topology, zoneCount).flatMap((one, index) => (one === zone - 1 ? index : []));
    return { servers, clients: null, zone };
  }
  const [what = '', whose, ...more] = text.split('/');
  if (more.length > 0 || (whose !== undefined && whose !== 'one' && whose !== 'all')) return { wrong: targetHelp };
  const servers = serversOf(what, topology, taken, shuffle);
  return 'wrong' in servers ? servers : { servers: servers.indices, clients: whose ?? null };
}

function serversOf(
  what: string,
  { kind, nodes, replicas }: Topology,
  taken: ReadonlySet<number>,
  shuffle: (indices: readonly number[]) => readonly number[],
): { readonly indices: Target['servers'] } | { readonly wrong: string } {
  const count = nodes + replicas;
  const every = Array.from({ length: count }, (_, index) => index);
  if (what === 'all') return { indices: every };
  if (what === 'primary' || what === 'replicas') {
    if (replicas === 0 && !(what === 'primary' && count === 1))
      return { wrong: 'another target, because this strategy has no primary with replicas' };
    if (what === 'replicas') return { indices: every.slice(nodes) };
    if (nodes === 1) return { indices: [0] };
  }
  if (what === 'leader')
    return kind === 'cluster'
      ? { indices: 'leader' }
      : { wrong: 'another target, because the servers of this strategy have no leader' };
  const one = /^node-(\d+)$/.exec(what);
  if (one !== null) {
    const index = Number(one[1]) - 1;
    return index >= 0 && index < count ? { indices: [index] } : { wrong: `a server from node-1 to node-${count}` };
  }
  const wanted =
    what === 'primary'
      ? 1
      : what === 'minority'
        ? Math.ceil(nodes / 2) - 1
        : what === 'majority'
          ? Math.floor(nodes / 2) + 1
          : Number(what);
  if (!/^(primary|minority|majority|\d+)$/.test(what) || wanted < 1) return { wrong: targetHelp };
  // If there are replicas, the fault hits only primaries, because clients do not use the replicas.
  const isOnlyPrimary = replicas > 0 && nodes === 1;
  const candidates = isOnlyPrimary ? [0] : shuffle(every.slice(0, nodes).filter((index) => !taken.has(index)));
  if (wanted > candidates.length)
    return { wrong: tooMany(candidates.length, isOnlyPrimary ? count : nodes, isOnlyPrimary) };
  return { indices: candidates.slice(0, wanted).sort((a, b) => a - b) };
}

function tooMany(left: number, count: number, replicated: boolean): string {
  if (left === count) return count === 1 ? 'only 1 server' : `at most ${count} servers`;
  if (left === 0) return 'fewer faults, because other faults already use all servers';
  if (replicated)
    return 'at most 1 server, because a number selects only the primary. To select replicas, use replicas or all';
  return `at most ${left} of the ${count} servers, because other faults already use the rest`;
}
