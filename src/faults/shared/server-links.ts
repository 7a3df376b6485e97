/**
 * Connects workers to servers, either directly or through TCP proxies that can inject network faults. Each
 * worker has its own proxy to each server, so that a fault can affect a single worker.
 */
import type { Endpoint, FaultLink, FaultNeeds, Plan, StrategyPlan } from '../../contract/index.js';
import { betweenZonesMs, clientRoundTripsMs } from '../../rules/zones.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { openProxyThread, type ProxyLink, type Route } from '../proxy/thread.js';
import type { RunningServers } from '../../backends/open-servers.js';
import type { PeerProxies } from './peer-proxies.js';
import { openReplicationProxies } from './replication-proxies.js';

export interface ServerLinks {
  endpointsOf(worker: number): readonly NodeEndpoint[];
  /**
   * Returns the proxy between a worker and a server, or null if they are connected directly. Sentinels are numbered
   * after the last server.
   */
  link(worker: number, server: number): FaultLink | null;
  /** Returns the proxy between a replica and the primary, or null if they are connected directly. */
  replicationLink(replica: number): FaultLink | null;
  /** Returns the proxies between a server and the other servers of its cluster. Empty if there are no proxies. */
  peerLinks(server: number): readonly FaultLink[];
  /** Returns the address at which the other servers reach a server. */
  addressForPeers(server: number): Endpoint;
  /** Redirects all clients from the old primary to the server with the given index. Default: closes old connections */
  movePrimary(server: number, oldConnections?: 'keep'): Promise<void>;
  close(): Promise<void>;
}

/** Returns whether the clients of a lock reach their servers through proxies. */
export function needsProxies(
  { zonesMs, latencyMs }: Plan,
  { topology }: StrategyPlan,
  needs: readonly FaultNeeds[],
): boolean {
  return (
    zonesMs !== undefined ||
    latencyMs.length > 0 ||
    needs.some((need) => need.relay === true || (need.movingAddress === true && topology.kind === 'replicated'))
  );
}

export async function openServerLinks(
  plan: Plan,
  strategy: StrategyPlan,
  servers: RunningServers,
  needs: readonly FaultNeeds[],
  peerProxies: PeerProxies | null = null,
): Promise<ServerLinks> {
  const { topology } = strategy;
  const { zonesMs, seed } = plan;
  const shared = peerProxies?.shared ?? [];
  const needsReplicationProxies =
    topology.replicas > 0 &&
    shared.length === 0 &&
    (zonesMs !== undefined || needs.some((one) => one.replicationRelay));
  if (servers.endpoints.length === 0 || (!needsProxies(plan, strategy, needs) && !needsReplicationProxies))
    return direct(servers.endpoints);
  const thread = await openProxyThread();
  try {
    const roundTripsMs = clientRoundTripsMs(plan, topology);
    const links: (readonly ProxyLink[])[] = [];
    for (let worker = 0; worker < plan.workers; worker += 1)
      links.push(await thread.open(routesOf(worker, servers, roundTripsMs), seed));
    const { links: replication, endpoints } = needsReplicationProxies
      ? await openReplicationProxies(thread, servers, seed, strategy)
      : { links: [], endpoints: servers.endpoints };
    if (zonesMs !== undefined)
      for (const [at, link] of replication.entries())
        await link.setRoundTrip(betweenZonesMs(zonesMs, 0, (at + 1) % zonesMs.length));
    const farthest = zonesMs && { farthestZoneMs: Math.max(...zonesMs) };
    return {
      endpointsOf: (worker) => throughProxies(endpoints, links[worker]).map((one) => ({ ...one, ...farthest })),
      link: (worker, server) => links[worker][server],
      replicationLink: (replica) =>
        shared.length > 0
          ? peerProxies!.linkToFirst(topology.kind === 'sentinel' ? undefined : replica)
          : (replication[replica - 1] ?? null),
      peerLinks: (server) => [
        ...(peerProxies?.linksOf(server) ?? []),
        ...replication.filter((_, at) => server === 0 || server === at + 1),
      ],
      addressForPeers: (server) => shared[server] ?? endpoints[server],
      async movePrimary(server, oldConnections) {
        if (zonesMs !== undefined) await Promise.all(links.map(([link]) => link.setRoundTrip(roundTripsMs[server])));
        await Promise.all(links.map(([link]) => link.moveTo(endpoints[server], oldConnections)));
      },
      close: () => thread.close(),
    };
  } catch (error) {
    await thread.close();
    throw error;
  }
}

export function direct(endpoints: readonly NodeEndpoint[]): ServerLinks {
  return {
    endpointsOf: () => endpoints,
    link: () => null,
    replicationLink: () => null,
    peerLinks: () => [],
    addressForPeers: (server) => endpoints[server],
    movePrimary: () =>
      Promise.reject(
        new Error('lockbench cannot redirect clients to another server, because their connections have no proxy'),
      ),
    close: () => Promise.resolve(),
  };
}

function throughProxies(endpoints: readonly NodeEndpoint[], links: readonly ProxyLink[]): readonly NodeEndpoint[] {
  const sentinels = links.slice(endpoints.length).map(({ endpoint }) => endpoint);
  return endpoints.map(({ sentinel }, server) => {
    const { endpoint } = links[server];
    return sentinel === undefined ? endpoint : { ...endpoint, sentinel: { ...sentinel, sentinels } };
  });
}

function routesOf(worker: number, servers: RunningServers, roundTripsMs: readonly number[]): Route[] {
  return [...servers.controls, ...servers.sentinels].map(({ name, endpoint }, server) => ({
    name: `worker ${worker} to ${name}`,
    upstream: endpoint,
    initial: { delayMs: (roundTripsMs[server] ?? 0) / 2 },
  }));
}
