import { sentinelCount, type StrategyPlan } from '../contract/index.js';
import { backends } from './registry.js';

/** Returns text such as "5 independent Redis servers". */
export function describeServers({ backend, topology }: Pick<StrategyPlan, 'backend' | 'topology'>): string {
  const product = backends[backend].product;
  switch (topology.kind) {
    case 'none':
      return 'no server';
    case 'single':
      return `one ${product} server`;
    case 'quorum':
      return `${topology.nodes} independent ${product} servers`;
    case 'cluster':
      return `${topology.nodes} ${product} servers in a cluster`;
    case 'redis-cluster':
      return `a Redis Cluster with ${topology.nodes} ${topology.nodes === 1 ? 'primary' : 'primaries'} and ${topology.replicas} ${topology.replicas === 1 ? 'replica' : 'replicas'}`;
    case 'replicated':
      return `a ${product} primary with ${topology.replicas} ${topology.replicas === 1 ? 'replica' : 'replicas'}`;
    case 'sentinel':
      return `a ${product} primary with ${topology.replicas} ${topology.replicas === 1 ? 'replica' : 'replicas'} and ${sentinelCount} sentinels`;
  }
}
