/** PostgreSQL failover to a lagging replica: disconnects the replica, kills the primary, and promotes the replica. */
import type { FaultLab, InjectedFault } from '../../contract/index.js';
import { isCommitWaiting, promotePostgres, waitAtCommitsFor } from '../../backends/postgres/postgres-replicas.js';
import { keepHolderInside } from './held-lock.js';
import { anyReplica, cutOffUntilHit, type Attempt } from './promotion.js';

/**
 * Maximum time to wait until a client gets a lock. Afterwards, lockbench checks whether the disconnected replica blocks
 * commits.
 */
const grantWaitMs = 300;
const maxCatchUpMs = 20;

/** Waits until a client acquires a lock, or a commit waits for the disconnected replica. */
async function nextHolder(lab: FaultLab, untilMs: number): Promise<Attempt> {
  // Waits briefly, so that the next holder gets its lock clearly after the replica was disconnected.
  await lab.sleep(maxCatchUpMs);
  for (;;) {
    const holder = await keepHolderInside(lab, grantWaitMs);
    const isBlocked = await isCommitWaiting(lab.servers[0]!);
    if (holder !== null || isBlocked || lab.nowMs() > untilMs || lab.hasEnded()) return { holder, isBlocked };
  }
}

export async function promoteCutOffReplica(lab: FaultLab): Promise<InjectedFault> {
  const primary = lab.servers[0]!;
  const chosen = anyReplica(lab);
  const lag = await cutOffUntilHit(lab, chosen, (untilMs) => nextHolder(lab, untilMs), maxCatchUpMs);
  const { atMs, holder, isBlocked: hasCommitWaited } = lag;
  const killedMs = lab.nowMs();
  await primary.kill();
  // The old primary is restarted only for the cleanup. Clients do not use it again.
  lab.onHeal(() => primary.start('kept').then(() => waitAtCommitsFor(primary, 0)));
  await lab.replicationLink(chosen).reset();
  await promotePostgres(chosen);
  const promotedMs = lab.nowMs();
  await lab.movePrimary(chosen);
  const during = `while ${chosen.name} had no connection to the primary`;
  const before =
    holder === null
      ? `no client acquired a lock ${during}${hasCommitWaited ? ', because commits waited for the replica' : ''}`
      : `client ${holder.name} acquired the lock on key ${holder.key} ${during}`;
  return {
    what: `${before}; then lockbench killed the primary and promoted ${chosen.name}`,
    atMs,
    steps: [
      {
        atMs,
        what: `lockbench disconnected ${chosen.name} from the primary`,
        server: chosen,
        ...(!hasCommitWaited && { isPreparation: true }),
      },
      { atMs: killedMs, what: 'lockbench killed the primary', server: primary },
      { atMs: promotedMs, what: `${chosen.name} became the new primary`, server: chosen, isPromoted: true },
    ],
    lost: holder === null ? [] : [chosen],
    ...(holder !== null && { takeover: { holder, downMs: killedMs, backMs: lab.nowMs() } }),
    probe: () => Promise.resolve(null),
  };
}
