/**
 * Starts the servers. Strategies share the same servers if possible, so that a difference in speed comes from the locks
 * and not from the servers.
 */
import {
  type BackendName,
  type Fault,
  type Plan,
  type StrategyPlan,
  type TestedLock,
  type Topology,
} from '../../contract/index.js';
import { warnIfUnguarded } from '../../verify/own-lock/first-look.js';
import { createTables } from '../../verify/own-lock/tables.js';
import type { RunningServers, ServerHosts } from '../../backends/open-servers.js';
import { sharedSessionsError, shimsFor } from '../../faults/shared/fault-needs.js';
import { PeerProxies } from '../../faults/shared/peer-proxies.js';
import { openServerLinks, type ServerLinks } from '../../faults/shared/server-links.js';
import { failureTimerOf } from '../../backends/registry.js';
import { backendsOfApp } from '../../rules/subject.js';

export interface LockUnderTest {
  readonly strategy: TestedLock;
  readonly servers: RunningServers;
  readonly serverLinks: ServerLinks;
  /** Every lock name of this strategy begins with this prefix, such as `2:`. */
  readonly keyPrefix: string;
  /** `--abort-on-fail` ends a round at this number of violations of mutual exclusion. Default: no limit */
  readonly doubleGrantLimit?: number;
}

export interface ServersInUse {
  /** Servers of each strategy, in the same order as the strategies. */
  readonly byStrategy: readonly RunningServers[];
  /** All servers. Servers that several strategies share are listed only once. */
  readonly all: readonly RunningServers[];
  /** TCP proxies between the servers of each strategy. Null unless zones or a fault need them. */
  readonly peerProxies: readonly (PeerProxies | null)[];
  /** The second server of an app that uses Redis and PostgreSQL. Faults do not hit it. */
  readonly second?: { readonly backend: BackendName; readonly servers: RunningServers };
  stop(): Promise<void>;
}

export function placeLocks(
  plan: Plan,
  strategies: readonly StrategyPlan[],
  { byStrategy, peerProxies, second }: ServersInUse,
  faults: readonly Fault[] = [],
): Promise<readonly LockUnderTest[]> {
  const needs = faults.map((fault) => fault.needs);
  return Promise.all(
    strategies.map(async (strategy, at) => {
      const links = await openServerLinks(plan, strategy, byStrategy[at], needs, peerProxies[at]);
      return {
        strategy,
        servers: byStrategy[at],
        serverLinks: second ? joined(links, await openServerLinks(plan, strategy, second.servers, [])) : links,
        keyPrefix: `${plan.strategies.indexOf(strategy) + 1}:`,
      };
    }),
  );
}

/** Adds the endpoint of an app's second server. Faults still hit only the first one. */
function joined(first: ServerLinks, second: ServerLinks): ServerLinks {
  return {
    ...first,
    endpointsOf: (worker) => [...first.endpointsOf(worker), ...second.endpointsOf(worker)],
    async close() {
      await Promise.all([first.close(), second.close()]);
    },
  };
}

interface Group {
  readonly backend: BackendName;
  topology: Topology;
  /** The file that makes the tables. Two versions of it cannot share a server. */
  sql?: string | undefined;
}

/** Gives Redis its own long timer. With our short one, a busy machine can start a failover, and that can lose locks. */
export function topologyWithoutFaults(strategy: Pick<StrategyPlan, 'backend' | 'topology'>): Topology {
  const { backend, topology } = strategy;
  const timer = backend === 'redis' ? failureTimerOf(strategy) : null;
  if (timer === null || timer.productMs === null) return topology;
  return { ...topology, timerMs: topology.timerMs ?? timer.productMs };
}

/** @param areSeparate True to give each lock its own servers. */
export async function provisionAll(
  hosts: ServerHosts,
  strategies: readonly StrategyPlan[],
  faults: readonly Fault[] = [],
  zonesMs?: readonly number[],
  areSeparate = false,
): Promise<ServersInUse> {
  const groups: Group[] = [];
  const groupOf = strategies.map((strategy) => {
    const { backend, sql } = strategy;
    const topology = faults.length === 0 ? topologyWithoutFaults(strategy) : strategy.topology;
    if (topology.kind === 'none') return null;
    for (const group of areSeparate ? [] : groups) {
      const hasOtherTables = sql !== undefined && group.sql !== undefined && sql !== group.sql;
      const common = group.backend === backend && !hasOtherTables ? commonTopology(group.topology, topology) : null;
      if (common === null) continue;
      group.topology = common;
      group.sql ??= sql;
      return group;
    }
    const group: Group = { backend, topology, sql };
    groups.push(group);
    return group;
  });
  const [, other] = backendsOfApp(strategies[0]);
  if (other !== undefined) groups.push({ backend: other, topology: strategies[0].topology });
  const needsPeers = zonesMs !== undefined || faults.some(({ needs }) => needs.peerRelay === true);
  const proxies = needsPeers ? groups.map(() => new PeerProxies(zonesMs)) : [];
  const peerProxies = groupOf.map((group) => proxies[groups.indexOf(group!)] ?? null);
  const starting = groups.map(async ({ backend, topology }, at) =>
    (await hosts.hostFor(backend)).provision(topology, {
      ...shimsFor(faults),
      ...(needsPeers && { peers: proxies[at] }),
    }),
  );
  const started = await Promise.allSettled(starting);
  const all = started.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
  const stop = async (): Promise<void> => {
    await Promise.all(all.map((servers) => servers.stop()));
    await Promise.all(proxies.map((one) => one.close()));
  };
  const failed = started.find((one) => one.status === 'rejected');
  const error = failed === undefined ? sharedSessionsError(all, faults) : (failed.reason as Error);
  if (error !== null) {
    await stop();
    throw error;
  }
  const seen = strategies.map(({ topology }, at) => {
    const group = groupOf[at];
    return group === null ? noServers : firstOf(all[groups.indexOf(group)], serverCount(topology));
  });
  try {
    for (const [at, strategy] of strategies.entries()) {
      const isExternal = hosts.isExternal(strategy.backend);
      if (isExternal) await warnIfUnguarded(strategy);
      await createTables(strategy, seen[at].endpoints, isExternal);
    }
    await Promise.all(proxies.map((one, at) => one.spreadOverZones(groups[at].topology)));
  } catch (cause) {
    await stop();
    throw cause;
  }
  if (other === undefined) return { byStrategy: seen, all, peerProxies, stop };
  const both = Object.create(all[0], {
    families: { get: () => all.flatMap(({ families }) => families) },
  }) as RunningServers;
  return { byStrategy: [both], all, peerProxies, second: { backend: other, servers: all[1] }, stop };
}

/** Returns a server setup that both locks can use, or null if there is none. */
export function commonTopology(a: Topology, b: Topology): Topology | null {
  const independent = ({ kind }: Topology): boolean => kind === 'single' || kind === 'quorum';
  if (independent(a) && independent(b)) return serverCount(a) >= serverCount(b) ? a : b;
  return a.kind === b.kind && a.nodes === b.nodes && a.replicas === b.replicas && a.timerMs === b.timerMs ? a : null;
}

function serverCount({ kind, nodes, replicas }: Topology): number {
  return kind === 'none' ? 0 : nodes + replicas;
}

function firstOf(servers: RunningServers, count: number): RunningServers {
  if (count === servers.endpoints.length) return servers;
  const names = servers.servers.slice(0, count).map(({ name }) => name);
  return {
    ...servers,
    endpoints: servers.endpoints.slice(0, count),
    servers: servers.servers.slice(0, count),
    controls: servers.controls.slice(0, count),
    get pids() {
      return servers.pids.slice(0, count);
    },
    get families() {
      return servers.families.slice(0, count);
    },
    cpuMs: async () => (await servers.cpuMs()).slice(0, count),
    unreachable: async () => (await servers.unreachable()).filter((name) => names.includes(name)),
    silent: async () => (await servers.silent()).filter((name) => names.includes(name)),
  };
}

export const noServers: RunningServers = {
  endpoints: [],
  servers: [],
  controls: [],
  sentinels: [],
  pids: [],
  families: [],
  cpuMs: () => Promise.resolve([]),
  leaseFor: (ttlMs) => ({ grantedMs: ttlMs, longestMs: ttlMs }),
  onIncident: () => () => {},
  keysLeft: () => Promise.resolve([]),
  disturbances: () => Promise.resolve({ changes: [], doubts: [] }),
  unreachable: () => Promise.resolve([]),
  silent: () => Promise.resolve([]),
  leader: () => Promise.resolve(null),
  hasQuorum: () => Promise.resolve(true),
  removeKeys: () => Promise.resolve(),
  stop: () => Promise.resolve(),
};
