/**
 * A PostgreSQL failover with synchronous replication. Each commit waits until the replicas have stored it, so the new
 * primary knows every granted lease. Source: PostgreSQL documentation, "Synchronous Replication".
 */
import { waitAtCommitsFor } from '../backends/postgres/postgres-replicas.js';
import type { Fault } from '../contract/index.js';
import { promoteCutOffReplica } from './shared/postgres-promotion.js';
import { noticesFailover } from './shared/predictions.js';
import { refusePromotion } from './shared/promotion.js';

export default {
  name: 'promote-synchronous',
  help: 'like promote-lagging, but PostgreSQL uses synchronous replication',
  hits: 'replication',
  defaultTarget: 'primary',
  options: {},
  backends: ['postgres'],
  scorecard: {
    predictions: [
      noticesFailover,
      { outcome: 'held', why: 'An acquire succeeds only after the replica has stored the lease.' },
    ],
  },
  needs: { ownServers: true, relay: true, replicationRelay: true },
  refuses: (where) =>
    where.persistence === 'everysec'
      ? 'with --persistence everysec, commits wait neither for the disk nor for a replica. Use always or none'
      : refusePromotion(where),
  prepare: (lab) => waitAtCommitsFor(lab.servers[0]!, lab.servers.length - 1),
  strike: promoteCutOffReplica,
} satisfies Fault;
