/**
 * Causes a failover in a Redis Cluster. Kills the primary that stores a held lock, and waits until a replica takes
 * over. The replica may not have the lock, because replication is asynchronous.
 * Source: Redis documentation, "Redis cluster specification", "Write safety".
 */
import type { FaultLab, FaultServer, InjectedFault, AffectedContender } from '../../contract/index.js';
import { delay } from '../../base/clock.js';
import { keepHolderInside, names, targetLock, waitForHeldLock, type HeldLockTarget } from './held-lock.js';
import { contentOf, hasKeys, leaseKeysOn } from './lease-keys.js';
import { killUntilFaultEnds } from './restart-servers.js';
import { keyNeverFree } from './missed-event.js';

/**
 * Maximum time to wait until a replica has replaced the killed primary. A failover usually takes 1 to 2 s, but longer
 * if the first election fails.
 */
const failoverLimitMs = 10_000;
/**
 * Maximum time to wait for a new lock while the replicas are disconnected. If no client gets a lock in this time,
 * lockbench reconnects the replicas and tries again.
 */
const maxCutMs = 500;
const reconnectLimitMs = 3_000;
const pollMs = 5;

/** Returns whether the fault targets a primary of a Redis Cluster. */
export function hitsClusterPrimary({ topology, targets }: FaultLab): boolean {
  return topology.kind === 'redis-cluster' && targets.some(({ index }) => index < topology.nodes);
}

export async function failOverInCluster(lab: FaultLab, held: HeldLockTarget): Promise<InjectedFault> {
  const { holder, hitServers, when, killAll, probe } = held;
  const keys = await Promise.all(hitServers.map((server) => leaseKeysOn(lab, server, holder)));
  const [key = ''] = keys.flat();
  // Only the primary that stores the key returns its value. All other servers return an error.
  const lock = await Promise.any(hitServers.map((server) => contentOf(server, key))).catch(() => null);
  const atMs = lab.nowMs();
  await killAll((server) => killUntilFaultEnds(lab, server));
  const others = lab.servers.filter((server) => !hitServers.includes(server));
  const promotion = await awaitPromotion(lab, others, key);
  const killed = { what: `lockbench killed ${names(hitServers)}`, server: hitServers[0]! };
  const what = `${killed.what} ${when}`;
  if (promotion === null) return { what: `${what}; no replica took over`, atMs, hit: hitServers, probe };
  const { server: promoted, promotedMs, value } = promotion;
  const lateMs = promotedMs - (holder.validUntilMs ?? Infinity);
  const ttlSeconds = Math.max(5, Math.ceil((promotedMs - atMs) / 1000) + 3);
  const tooLate =
    `the lease had expired ${Math.round(lateMs)} ms before a replica took over, so the failover could not break the ` +
    `lock. Use a longer --ttl, such as --ttl ${ttlSeconds}s`;
  const isLost = lateMs < 0 && value !== lock;
  const result = lateMs >= 0 ? '' : `; ${promoted.name} ${isLost ? 'did not store' : 'stored'} the lock`;
  return {
    what: `${what}; the cluster promoted ${promoted.name} after ${Math.round(promotedMs - atMs)} ms${result}`,
    atMs,
    hit: hitServers,
    steps: [
      { atMs, ...killed },
      { atMs: promotedMs, what: `the cluster promoted ${promoted.name}` },
    ],
    lost: isLost ? [promoted] : [],
    takeover: { holder, downMs: atMs, backMs: promotedMs },
    probe: lateMs >= 0 ? () => Promise.resolve(tooLate) : probe,
  };
}

/**
 * Waits until one of `servers` has become the primary for `key`. Only that primary answers DUMP without an error.
 * Returns the new primary and the value of the key, or null after a timeout.
 */
async function awaitPromotion(lab: FaultLab, servers: readonly FaultServer[], key: string) {
  // The servers can need one node timeout to notice the failure, and another one to agree on it.
  const untilMs = lab.nowMs() + 2 * (lab.topology.timerMs ?? 0) + failoverLimitMs;
  while (lab.nowMs() < untilMs) {
    const values = await Promise.all(servers.map((server) => contentOf(server, key).catch(() => undefined)));
    const at = values.findIndex((value) => value !== undefined);
    if (at >= 0) return { server: servers[at]!, promotedMs: lab.nowMs(), value: values[at] };
    await delay(pollMs);
  }
  return null;
}

/**
 * Disconnects the replicas from a primary, and waits until a client gets a lock that only this primary stores. Tries
 * again if a replica still stores the key of the previous holder.
 */
export async function waitForUnreplicatedLock(lab: FaultLab): Promise<HeldLockTarget> {
  const untilMs = lab.nowMs() + lab.holderTimeoutMs;
  const { holder: first, hitServers } = await waitForHeldLock(lab);
  const [primary] = hitServers;
  const replicas = await countReplicas(primary!);
  lab.onHeal(() => allowReplication(primary!, true));
  let previous: AffectedContender | null = first;
  let rejected = 0;
  while (previous !== null && lab.nowMs() < untilMs) {
    // Right after a release, the replicas have no key, however long the jobs are.
    previous.letGo();
    await previous.over;
    await allowReplication(primary!, false);
    const holder = await keepHolderInside(lab, maxCutMs);
    if (holder !== null) {
      const keys = await leaseKeysOn(lab, primary, holder);
      const copies = await Promise.all(lab.servers.map((server) => hasKeys(server, keys)));
      const storing = lab.servers.filter((_, i) => copies[i]);
      if (storing.length === 1 && storing[0] === primary)
        return targetLock(lab, holder, [primary!], [primary!], null, ', and its replicas were disconnected');
      holder.letGo();
    }
    rejected += 1;
    await allowReplication(primary!, true);
    const reconnectedMs = lab.nowMs() + reconnectLimitMs;
    while ((await countReplicas(primary!)) < replicas && lab.nowMs() < reconnectedMs) await delay(pollMs);
    previous = await keepHolderInside(lab, untilMs - lab.nowMs());
  }
  previous?.letGo();
  throw keyNeverFree(rejected);
}

/**
 * Turns replication from `primary` on or off, with an ACL rule for the commands PSYNC and SYNC. A TCP proxy cannot
 * block replication here, because the servers of a Redis Cluster connect to each other directly.
 */
async function allowReplication(primary: FaultServer, isAllowed: boolean): Promise<void> {
  const sign = isAllowed ? '+' : '-';
  await primary.call('ACL', 'SETUSER', 'default', `${sign}psync`, `${sign}sync`);
  if (!isAllowed) await primary.call('CLIENT', 'KILL', 'TYPE', 'replica');
}

async function countReplicas(primary: FaultServer): Promise<number> {
  const info = String(await primary.call('INFO', 'replication'));
  return [...info.matchAll(/^slave\d+:.*state=online/gm)].length;
}
