/** PostgreSQL failover to a lagging replica: disconnects the replica, kills the primary, and promotes the replica. */
import type { AffectedContender, FaultLab, FaultServer, InjectedFault } from '../../contract/index.js';
import { isCommitWaiting, promotePostgres, waitAtCommitsFor } from '../../backends/postgres/postgres-replicas.js';
import { keepHolderInside } from './held-lock.js';
import { lagBehind } from './lagging-replica.js';
import { eventTimeout, keyNeverFree } from './missed-event.js';
import { anyReplica } from './promotion.js';

/**
 * Maximum time to wait until a client gets a lock. Afterwards, lockbench checks whether the disconnected replica blocks
 * commits.
 */
const grantWaitMs = 300;
const maxCatchUpMs = 20;

interface Lag {
  readonly atMs: number;
  /** The client that got a lock while the replica had no connection. Null if there was none. */
  readonly holder: AffectedContender | null;
  readonly hasCommitWaited: boolean;
}

/**
 * Disconnects a replica from the primary, so that the replica misses the next lock. Retries if the replica still stores
 * an older lease. After the failover, that lease would block other clients, and the test would show nothing.
 */
async function cutOff(lab: FaultLab, replica: FaultServer): Promise<Lag> {
  const link = lab.replicationLink(replica);
  const untilMs = lab.nowMs() + lab.eventTimeoutMs;
  for (let rejected = 0; ; rejected += 1) {
    const atMs = lab.nowMs();
    await link.set({ requests: 'hold', replies: 'hold' });
    // Waits briefly, so that the next holder gets its lock clearly after the replica was disconnected.
    await lab.sleep(maxCatchUpMs);
    const { holder, hasCommitWaited } = await nextHolder(lab, untilMs);
    const isHit = holder === null ? hasCommitWaited : await lagBehind(lab, holder, link, [replica]);
    if (isHit) return { atMs, holder, hasCommitWaited };
    holder?.letGo();
    await link.set({ requests: 'pass', replies: 'pass' });
    if (holder === null && rejected === 0) throw eventTimeout('granted', lab.eventTimeoutMs);
    if (holder === null || lab.nowMs() > untilMs) throw keyNeverFree(rejected + Number(holder !== null));
    await lab.sleep(maxCatchUpMs * (1 + lab.random()));
  }
}

/** Waits until a client acquires a lock, or a commit waits for the disconnected replica. */
async function nextHolder(lab: FaultLab, untilMs: number): Promise<Omit<Lag, 'atMs'>> {
  for (;;) {
    const holder = await keepHolderInside(lab, grantWaitMs);
    const hasCommitWaited = await isCommitWaiting(lab.servers[0]!);
    if (holder !== null || hasCommitWaited || lab.nowMs() > untilMs || lab.hasEnded())
      return { holder, hasCommitWaited };
  }
}

export async function promoteCutOffReplica(lab: FaultLab): Promise<InjectedFault> {
  const primary = lab.servers[0]!;
  const chosen = anyReplica(lab);
  const { atMs, holder, hasCommitWaited } = await cutOff(lab, chosen);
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
