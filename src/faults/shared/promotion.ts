/**
 * Replaces the primary with one of its replicas, without Redis Sentinel. Kills the primary, and connects clients and
 * the other replicas to the new primary. Later restarts the old primary as an empty replica.
 */
import type { AffectedContender, FaultLab, FaultServer, Topology } from '../../contract/index.js';
import { delay } from '../../base/clock.js';
import { keepHolderInside } from './held-lock.js';
import { lagBehind } from './lagging-replica.js';
import { watchGrants } from './lease-keys.js';
import { eventTimeout, keyNeverFree } from './missed-event.js';

/** Returns an error text if lockbench cannot promote a replica in this topology. Otherwise returns null. */
export function refusePromotion({ topology: { kind } }: { readonly topology: Topology }): string | null {
  if (kind === 'sentinel')
    return 'Redis Sentinel promotes the replicas of this strategy. Use the fault sentinel-failover';
  return kind === 'replicated'
    ? null
    : 'this fault needs a server with replicas. Use a strategy such as failover, or add --topology replicated';
}

export function anyReplica(lab: FaultLab): FaultServer {
  const replicas = lab.servers.slice(1);
  return replicas[Math.floor(lab.random() * replicas.length)]!;
}

const maxCatchUpMs = 20;
/**
 * Timeout for the replicas to catch up with the primary. It is long, because replicas report their progress only once
 * per second.
 */
const catchUpLimitMs = 3000;
const pollMs = 5;
const offsetPollMs = 1;

export interface Attempt {
  /** The client that got a lock while the replica had no connection. Null if there was none. */
  readonly holder: AffectedContender | null;
  /** True if the lock waited for the replica. */
  readonly isBlocked: boolean;
}

export interface CutOff {
  readonly atMs: number;
  /** Contender that got a lock while the replica was disconnected. Null if there was none. */
  readonly holder: AffectedContender | null;
  /** Number of locks that the primary granted while the replica was disconnected. */
  readonly grantsOnPrimary: number;
}

/**
 * Disconnects a replica from the primary, and waits until a client gets a lock. The replica must not have a key for
 * this lock, because after the failover it would block other clients, and the test would show nothing. If the replica
 * cannot lose the key of a previous holder, this function reconnects it and retries.
 */
export async function cutOffUntilHit<Seen extends Attempt>(
  lab: FaultLab,
  replica: FaultServer,
  nextHolder: (untilMs: number) => Promise<Seen>,
  leastPauseMs = 0,
): Promise<Seen & { readonly atMs: number }> {
  const link = lab.replicationLink(replica);
  const untilMs = lab.nowMs() + lab.eventTimeoutMs;
  for (let rejected = 0; ; rejected += 1) {
    const atMs = lab.nowMs();
    await link.set({ requests: 'hold', replies: 'hold' });
    const seen = await nextHolder(untilMs);
    const { holder } = seen;
    const isHit = holder === null ? seen.isBlocked : await lagBehind(lab, holder, link, [replica]);
    if (isHit) return { ...seen, atMs };
    holder?.letGo();
    await link.set({ requests: 'pass', replies: 'pass' });
    if (holder === null && rejected === 0) throw eventTimeout('granted', lab.eventTimeoutMs);
    if (holder === null || lab.nowMs() > untilMs) throw keyNeverFree(rejected + Number(holder !== null));
    await lab.sleep(leastPauseMs + maxCatchUpMs * lab.random());
  }
}

export function cutOff(lab: FaultLab, replica: FaultServer): Promise<CutOff> {
  return cutOffUntilHit(lab, replica, async (untilMs) => {
    const watch = watchGrants(lab, lab.servers[0]);
    const holder = await keepHolderInside(lab, untilMs - lab.nowMs());
    const grantsOnPrimary = watch();
    // A lock that waits for its replicas keeps trying on the primary, but no client acquires it.
    return { holder, grantsOnPrimary, isBlocked: grantsOnPrimary > 0 };
  });
}

/**
 * Returns text such as "client w0.1 got the lock on key 0 while replica 1 had no connection to the primary".
 */
export function describeCutOff({ holder, grantsOnPrimary }: CutOff, replicas: string): string {
  const during = `while ${replicas} had no connection to the primary`;
  if (holder !== null) return `client ${holder.name} acquired the lock on key ${holder.key} ${during}`;
  return grantsOnPrimary > 0
    ? `no client acquired a lock ${during}, although the primary stored ${grantsOnPrimary} new ${grantsOnPrimary === 1 ? 'lock' : 'locks'}`
    : `no client acquired a lock ${during}`;
}

/** Waits until a contender has a lock that all `replicas` store. Rejects if this takes too long. */
export async function waitForReplicatedLock(
  lab: FaultLab,
  replicas: readonly FaultServer[],
): Promise<AffectedContender> {
  const holder = await keepHolderInside(lab);
  if (holder === null) throw eventTimeout('granted', lab.eventTimeoutMs);
  const wanted = await offsetOf(lab.servers[0]!, 'master_repl_offset');
  const untilMs = lab.nowMs() + lab.eventTimeoutMs;
  for (const replica of replicas) {
    while (!((await offsetOf(replica, 'slave_repl_offset')) >= wanted)) {
      if (lab.nowMs() > untilMs)
        throw new Error(`${replica.name} did not receive the newest lock within ${Math.round(lab.eventTimeoutMs)} ms`);
      await lab.sleep(offsetPollMs);
    }
  }
  return holder;
}

/**
 * Kills the primary and promotes the replica `chosen`.
 * @param beforePromotion Called after the kill and before the promotion, while there is no primary.
 */
export async function promote(
  lab: FaultLab,
  chosen: FaultServer,
  beforePromotion: () => Promise<unknown> = () => Promise.resolve(),
): Promise<{ readonly killedMs: number; readonly promotedMs: number }> {
  const [primary, ...replicas] = lab.servers;
  const killedMs = lab.nowMs();
  await primary!.kill();
  lab.onHeal(() => restartOldPrimary(lab, chosen));
  await beforePromotion();
  await lab.replicationLink(chosen).reset();
  await chosen.call('REPLICAOF', 'NO', 'ONE');
  const promotedMs = lab.nowMs();
  await lab.movePrimary(chosen);
  await Promise.all(replicas.filter((server) => server !== chosen).map((server) => lab.follow(server, chosen)));
  return { killedMs, promotedMs };
}

async function restartOldPrimary(lab: FaultLab, chosen: FaultServer): Promise<void> {
  await lab.servers[0]!.start('empty');
  await demote(lab, chosen, catchUpLimitMs);
}

export async function demote(lab: FaultLab, chosen: FaultServer, limitMs: number): Promise<void> {
  const [primary] = lab.servers;
  await lab.follow(primary!, chosen);
  const wanted = await offsetOf(chosen, 'master_repl_offset');
  const untilMs = lab.nowMs() + limitMs;
  while ((await countCaughtUpReplicas(chosen, wanted)) < lab.servers.length - 1) {
    if (lab.nowMs() > untilMs)
      throw new Error(
        `lockbench restarted the old primary, but it did not receive all data from the new primary in time`,
      );
    await delay(pollMs);
  }
}

async function countCaughtUpReplicas(leader: FaultServer, offset: number): Promise<number> {
  const info = String(await leader.call('INFO', 'replication'));
  return [...info.matchAll(/^slave\d+:.*offset=(\d+)/gm)].filter(([, reported]) => Number(reported) >= offset).length;
}

/**
 * Returns the replication offset of a server, which is its position in the replicated data. Returns NaN if the server
 * does not report it.
 */
export async function offsetOf(server: FaultServer, field: string): Promise<number> {
  const info = String(await server.call('INFO', 'replication'));
  return Number(new RegExp(`^${field}:(\\d+)`, 'm').exec(info)?.[1] ?? NaN);
}
