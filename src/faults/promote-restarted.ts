/**
 * A failover to a replica that has just restarted:
 * 1. The replicas confirm a lock, and then restart.
 * 2. The primary is killed before the replicas can copy its data again.
 * 3. A replica becomes the new primary. Without persistence, it has lost the lock.
 * Source: Redis documentation, "Replication", "Safety of replication when master has persistence turned off".
 */
import type { Fault } from '../contract/index.js';
import { describeHolder } from './shared/held-lock.js';
import { hasLostLease, leaseKeysOn } from './shared/lease-keys.js';
import { anyReplica, promote, refusePromotion, waitForReplicatedLock } from './shared/promotion.js';

export default {
  name: 'promote-restarted',
  help: 'restarts the replicas after they have acknowledged a lock, then kills the primary and promotes a replica',
  hits: 'replication',
  defaultTarget: 'primary',
  options: {},
  scorecard: {
    predictions: [{ outcome: 'BROKEN', why: 'The new primary lost the lock when it restarted.' }],
  },
  backends: ['redis'],
  needs: { ownServers: true, relay: true, replicationRelay: true },
  refuses: refusePromotion,
  async strike(lab) {
    const replicas = lab.servers.slice(1);
    const chosen = anyReplica(lab);
    const holder = await waitForReplicatedLock(lab, replicas);
    const keys = await leaseKeysOn(lab, chosen, holder);
    const atMs = lab.nowMs();
    await Promise.all(replicas.map((replica) => replica.kill()));
    let isLost = false;
    const { killedMs, promotedMs } = await promote(lab, chosen, async () => {
      await Promise.all(replicas.map((replica) => replica.start('kept')));
      isLost = await hasLostLease(chosen, keys);
    });
    const { validUntilMs } = holder;
    const isOver = validUntilMs !== null && lab.nowMs() >= validUntilMs;
    const data = isLost ? 'without this lock' : 'with its data';
    return {
      what: `${describeHolder(holder)}, and all replicas stored this lock; lockbench restarted the replicas, and ${chosen.name} started again ${data}; then lockbench killed the primary and promoted ${chosen.name}`,
      atMs,
      steps: [
        { atMs, what: 'lockbench killed the replicas', isPreparation: true },
        { atMs: killedMs, what: 'lockbench killed the primary', server: lab.servers[0] },
        {
          atMs: promotedMs,
          what: `${chosen.name} became the new primary after its restart`,
          server: chosen,
          isPromoted: true,
        },
      ],
      lost: isLost && !isOver ? [chosen] : [],
      takeover: { holder, downMs: killedMs, backMs: lab.nowMs() },
      probe: () =>
        Promise.resolve(isOver ? "the holder's lease expired before the promotion. Use a longer --ttl" : null),
    };
  },
} satisfies Fault;
