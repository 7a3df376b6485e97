/** Looks up a backend (a kind of server, such as Redis or etcd) by its name, or by environment variable names. */
import type { BackendName, LockServers, Plan, StrategyPlan, TopologyKind } from '../contract/index.js';
import type { NodeEndpoint } from '../servers/endpoint.js';
import * as all from './all.js';
import type { Backend, FailureTimer, ServerAddress } from './shared/backend.js';

export type { FailureTimer };

export const backends: { readonly [Name in BackendName]: Backend<Name> } = all;

/** Names of all backends. Redis comes first, because it is the default. */
export const backendNames = [...new Set(['redis', ...Object.keys(all).sort()])] as readonly BackendName[];

/** Returns an address as the clients of a backend expect it, such as `redis://127.0.0.1:6379`. */
export function serverUrl(address: ServerAddress, backend: BackendName = 'redis'): string {
  const { host, port } = address;
  return backends[backend].url(address, `${host.includes(':') ? `[${host}]` : host}:${port}`);
}

/** Returns the addresses that a lock with its own client gets. */
export function lockServersAt(endpoints: readonly NodeEndpoint[], backend: BackendName = 'redis'): LockServers {
  const urls = endpoints.map((endpoint) => serverUrl(endpoint, backend));
  const role = endpoints[0]?.sentinel;
  if (role === undefined) return { urls };
  return { urls, sentinels: role.sentinels.map(({ host, port }) => ({ host, port })), masterName: role.masterName };
}

/** Guesses the kind of server from environment variable names: `REDIS_URL` gives 'redis'. Null if no name matches. */
export function backendOfVariables(names: readonly string[]): BackendName | null {
  const matching = (field: 'variableNames' | 'generalVariableNames'): BackendName | undefined =>
    backendNames.find((backend) => names.some((name) => backends[backend][field]?.test(name)));
  return matching('variableNames') ?? matching('generalVariableNames') ?? null;
}

/** Returns the timer of a failover in one kind of topology. Null if that topology has no failover. */
export function failureTimerIn(backend: BackendName, kind: TopologyKind): FailureTimer | null {
  return backends[backend].failureTimers?.find(({ topology }) => topology === kind) ?? null;
}

/** Returns the timer after which a lock's primary or leader is replaced. Null if no server can replace it. */
export function failureTimerOf({ backend, topology }: Pick<StrategyPlan, 'backend' | 'topology'>): FailureTimer | null {
  return topology.nodes + topology.replicas > 1 ? failureTimerIn(backend, topology.kind) : null;
}

/** Returns the number of clients in each worker that the servers accept. The locks of a run can share their servers. */
export function acceptedContenders({ strategies, workers }: Pick<Plan, 'strategies' | 'workers'>): number {
  const limits = strategies.map(({ backend }) => {
    const { inAll = Infinity, perWorker = Infinity } = backends[backend].clientLimits ?? {};
    const locks = strategies.filter((one) => one.backend === backend).length;
    return Math.min(perWorker, Math.floor(inAll / locks / workers));
  });
  return Math.min(...limits);
}
