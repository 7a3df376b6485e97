import type { Fault } from '../contract/index.js';
import { waitForHeldLock } from './shared/held-lock.js';
import { losesLock } from './shared/predictions.js';
import { failOverInCluster, waitForUnreplicatedLock } from './shared/redis-cluster.js';

interface ClusterFailoverOptions {
  readonly how: 'lagging' | 'kill';
}

export default {
  name: 'cluster-failover',
  help: 'kills a Redis Cluster primary, so that a replica that lacks the newest lock is promoted',
  hits: 'servers',
  defaultTarget: '1',
  options: {
    how: {
      kind: 'choice',
      default: 'lagging',
      choices: ['lagging', 'kill'],
      help: 'when to kill the primary. lagging: before a replica stores the newest lock; kill: at any time',
    },
  },
  scorecard: { predictions: losesLock('The lock was never replicated to the new primary.') },
  needs: { ownServers: true },
  needsLongLease: ({ how }) => how === 'lagging',
  refuses: ({ topology }) =>
    topology.kind === 'redis-cluster'
      ? null
      : 'this fault needs a Redis Cluster. Use your own lock, such as --strategy ./our-lock.mjs --topology redis-cluster',
  strike: async (lab, { how }) =>
    failOverInCluster(lab, await (how === 'lagging' ? waitForUnreplicatedLock(lab) : waitForHeldLock(lab))),
} satisfies Fault<ClusterFailoverOptions>;
