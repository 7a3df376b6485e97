/**
 * Connects replicas to their primary through TCP proxies, so that faults can interrupt replication. With
 * Redis Sentinel, all replicas share one proxy, because Sentinel accepts only one address for the primary. Source:
 * sentinelRefreshInstanceInfo in sentinel.c.
 */
import { nowMs } from '../../base/clock.js';
import type { NodeEndpoint, SentinelRole } from '../../servers/endpoint.js';
import { followPostgres, waitForReplicas } from '../../backends/postgres/postgres-replicas.js';
import type { BackendName, Endpoint, StrategyPlan } from '../../contract/index.js';
import type { ProxyLink, ProxyThread } from '../proxy/thread.js';
import { followingReplicas } from '../../backends/redis/replicas.js';
import { monitorPrimaryAt } from '../../backends/redis/sentinels.js';
import type { RunningServers } from '../../backends/open-servers.js';

export interface ReplicationProxies {
  /** The proxy between each replica and the primary. With Redis Sentinel, all entries are the same proxy. */
  readonly links: readonly ProxyLink[];
  /**
   * Addresses of the servers. With Redis Sentinel, the primary's entry also lists the address of its proxy, because
   * Sentinel announces that address to clients.
   */
  readonly endpoints: readonly NodeEndpoint[];
}

const linkUpLimitMs = 5000;

/**
 * Connects the replicas to the primary through proxies. Resolves when the replicas have received all data, and all
 * sentinels know each other.
 */
export async function openReplicationProxies(
  thread: ProxyThread,
  servers: RunningServers,
  seed: number,
  { backend, topology }: StrategyPlan,
): Promise<ReplicationProxies> {
  const { endpoints } = servers;
  const role = endpoints[0].sentinel;
  if (role === undefined) return { links: await openProxyForEach(thread, servers, seed, backend), endpoints };

  const route = { name: 'replicas and sentinels to the primary', upstream: endpoints[0] };
  const [link] = await thread.open([route], seed);
  const { host, port } = link.endpoint;
  const replicas = servers.controls.slice(1);
  await follow(
    servers,
    replicas.map(() => link.endpoint),
  );
  await monitorPrimaryAt(servers.sentinels, role.masterName, { host, port, tls: false }, topology);
  const sentinel: SentinelRole = { ...role, addresses: [...role.addresses, { host, port, node: 0 }] };
  return { links: replicas.map(() => link), endpoints: [{ ...endpoints[0], sentinel }, ...endpoints.slice(1)] };
}

async function openProxyForEach(
  thread: ProxyThread,
  servers: RunningServers,
  seed: number,
  backend: BackendName,
): Promise<readonly ProxyLink[]> {
  const upstream = servers.endpoints[0];
  const replicas = servers.servers.slice(1, servers.controls.length);
  const links = await thread.open(
    replicas.map(({ name }) => ({ name: `${name} to its primary`, upstream })),
    seed,
  );
  await (backend === 'postgres' ? followOnPostgres : follow)(
    servers,
    links.map(({ endpoint }) => endpoint),
  );
  return links;
}

async function follow({ controls }: RunningServers, leaders: readonly Endpoint[]): Promise<void> {
  const [primary, ...replicas] = controls;
  await Promise.all(replicas.map((replica, i) => replica.call('REPLICAOF', leaders[i].host, leaders[i].port)));
  if ((await followingReplicas(primary, replicas.length, nowMs() + linkUpLimitMs)) < replicas.length)
    throw new Error(`the replicas did not connect to the primary within ${linkUpLimitMs / 1000} s`);
}

async function followOnPostgres({ controls }: RunningServers, leaders: readonly Endpoint[]): Promise<void> {
  const [primary, ...replicas] = controls;
  await Promise.all(replicas.map((replica, i) => followPostgres(replica, leaders[i])));
  await waitForReplicas(primary, leaders);
}
