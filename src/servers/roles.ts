import { sentinelCount, type Topology } from '../contract/index.js';

export interface Role {
  /** Name of the server in messages. Example: "master 3", "primary", "replica 1" */
  readonly name: string;
  /** `master` means any server that is not a replica or a sentinel. This includes all etcd and ZooKeeper nodes. */
  readonly kind: 'master' | 'replica' | 'sentinel';
  /** Whether the server belongs to a Redis Cluster. Default: false */
  readonly inRedisCluster?: true;
  /** See `Topology.timerMs`. */
  readonly timerMs?: number | undefined;
}

export function rolesOf(topology: Topology): readonly Role[] {
  const { timerMs } = topology;
  switch (topology.kind) {
    case 'none':
      return [];
    case 'single':
      return [primary];
    case 'quorum':
      return Array.from({ length: topology.nodes }, (_, i) => ({ name: `master ${i + 1}`, kind: 'master' }));
    case 'cluster':
      return Array.from({ length: topology.nodes }, (_, i) => ({ name: `node ${i + 1}`, kind: 'master', timerMs }));
    case 'redis-cluster':
      return [
        ...Array.from({ length: topology.nodes }, (_, i): Role => ({ name: `primary ${i + 1}`, kind: 'master' })),
        ...Array.from({ length: topology.replicas }, (_, i) => replica(i + 1)),
      ].map((role) => ({ ...role, inRedisCluster: true, timerMs }));
    case 'replicated':
    case 'sentinel':
      return [primary, ...Array.from({ length: topology.replicas }, (_, i) => replica(i + 1))];
  }
}

export function sentinelRolesOf({ kind, timerMs }: Topology): readonly Role[] {
  if (kind !== 'sentinel') return [];
  return Array.from({ length: sentinelCount }, (_, i) => ({ name: `sentinel ${i + 1}`, kind: 'sentinel', timerMs }));
}

/**
 * Groups the servers by the order in which they must start: masters, then replicas, then sentinels. Replicas and
 * sentinels need the address of their master.
 */
export function startOrder(roles: readonly Role[]): readonly (readonly Role[])[] {
  return (['master', 'replica', 'sentinel'] as const)
    .map((kind) => roles.filter((role) => role.kind === kind))
    .filter((group) => group.length > 0);
}

const primary: Role = { name: 'primary', kind: 'master' };

function replica(number: number): Role {
  return { name: `replica ${number}`, kind: 'replica' };
}
