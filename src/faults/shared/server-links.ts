/**
 * Connects workers to servers, either directly or through TCP proxies (relays) that can inject network faults. Each
 * worker has its own proxy to each server, so that a fault can affect a single worker.
 */
import type { FaultLink, FaultNeeds, Plan, StrategyPlan } from '../../contract/index.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { openRelayThread, type RelayLink, type RelayThread, type Route } from '../relay/thread.js';
import type { RunningServers } from '../../backends/open-servers.js';
import type { PeerRelays } from './peer-relays.js';
import { relayReplication, type ReplicationRelays } from './replication-relays.js';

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
  /** Redirects all clients from the old primary to the server with the given index. Closes their old connections. */
  movePrimary(server: number): Promise<void>;
  close(): Promise<void>;
}

export async function openServerLinks(
  plan: Plan,
  { topology, backend }: StrategyPlan,
  servers: RunningServers,
  needs: readonly FaultNeeds[],
  peerRelays: PeerRelays | null = null,
): Promise<ServerLinks> {
  const { endpoints } = servers;
  const needsReplicationRelays = topology.replicas > 0 && needs.some((need) => need.replicationRelay === true);
  const needsRelays = plan.latencyMs.length > 0 || needs.some((need) => need.relay === true);
  if (endpoints.length === 0 || (!needsRelays && !needsReplicationRelays)) return direct(endpoints);
  const thread = await openRelayThread();
  try {
    const links: (readonly RelayLink[])[] = [];
    for (let worker = 0; worker < plan.workers; worker += 1)
      links.push(await thread.open(routesOf(worker, servers, plan.latencyMs), plan.seed));
    const replication = needsReplicationRelays
      ? await relayReplication(thread, servers, plan.seed, backend)
      : { links: [], endpoints };
    return relayed(thread, links, replication, peerRelays);
  } catch (error) {
    await thread.close();
    throw error;
  }
}

/**
 * Returns the latency that the option `--latency` sets for a server. If there are more servers than values, the last
 * value applies to the remaining servers.
 */
function permanentLatencyMs(latencyMs: Plan['latencyMs'], server: number): number {
  return latencyMs[Math.min(server, latencyMs.length - 1)] ?? 0;
}

export function direct(endpoints: readonly NodeEndpoint[]): ServerLinks {
  return {
    endpointsOf: () => endpoints,
    link: () => null,
    replicationLink: () => null,
    peerLinks: () => [],
    movePrimary: () =>
      Promise.reject(
        new Error('lockbench cannot connect clients to another server, because their connections have no relay'),
      ),
    close: () => Promise.resolve(),
  };
}

function relayed(
  thread: RelayThread,
  links: readonly (readonly RelayLink[])[],
  { links: replication, endpoints }: ReplicationRelays,
  peerRelays: PeerRelays | null,
): ServerLinks {
  return {
    endpointsOf: (worker) => throughRelays(endpoints, links[worker]),
    link: (worker, server) => links[worker][server],
    replicationLink: (replica) => replication[replica - 1] ?? null,
    peerLinks: (server) => peerRelays?.linksOf(server) ?? [],
    movePrimary: async (server) => {
      await Promise.all(links.map(([primary]) => primary.moveTo(endpoints[server])));
    },
    close: () => thread.close(),
  };
}

function throughRelays(endpoints: readonly NodeEndpoint[], links: readonly RelayLink[]): readonly NodeEndpoint[] {
  const sentinels = links.slice(endpoints.length).map(({ endpoint }) => endpoint);
  return endpoints.map(({ sentinel }, server) => {
    const { endpoint } = links[server];
    return sentinel === undefined ? endpoint : { ...endpoint, sentinel: { ...sentinel, sentinels } };
  });
}

function routesOf(worker: number, servers: RunningServers, latencyMs: Plan['latencyMs']): Route[] {
  return [...servers.controls, ...servers.sentinels].map(({ name, endpoint }, server) => ({
    name: `worker ${worker} to ${name}`,
    upstream: endpoint,
    // The option `--latency` does not apply to sentinels, because sentinels do not grant locks.
    initial: { delayMs: server < servers.controls.length ? permanentLatencyMs(latencyMs, server) / 2 : 0 },
  }));
}
