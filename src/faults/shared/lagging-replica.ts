/**
 * Makes a disconnected replica lack a lock, even if the key is almost never free. Such a replica still stores the lock
 * of the previous holder, which would block all clients after a failover. It therefore gets the primary's writes one by
 * one, up to that holder's release. This is a state that a lagging replica really goes through, and no client is delayed.
 */
import type { AffectedContender, FaultLab, FaultLink, FaultServer } from '../../contract/index.js';
import { hasKeys, leaseKeysOn } from './lease-keys.js';

/** Time in ms for a replica to apply one write. */
const applyMs = { redis: 3, postgres: 15 };
const limitMs = 200;

/** Returns a check for whether a replica lacks the lock of this holder. */
async function absenceCheck(
  lab: FaultLab,
  holder: AffectedContender,
): Promise<(replica: FaultServer) => Promise<boolean>> {
  if (lab.backend === 'postgres')
    return async (replica) => !(await replica.storesLock(lab.keyPrefix + holder.key, null));
  const keys = await leaseKeysOn(lab, lab.servers[0], holder);
  return async (replica) => keys.length === 0 || !(await hasKeys(replica, keys));
}

/**
 * Returns true once none of the replicas stores a lock on the holder's key, and false if they never get there.
 * @param link The link to these replicas. It must hold its replies.
 */
export async function lagBehind(
  lab: FaultLab,
  holder: AffectedContender,
  link: FaultLink,
  replicas: readonly FaultServer[],
): Promise<boolean> {
  const lacksLock = await absenceCheck(lab, holder);
  const untilMs = lab.nowMs() + limitMs;
  for (;;) {
    if ((await Promise.all(replicas.map(lacksLock))).every(Boolean)) return true;
    if (lab.nowMs() > untilMs || !(await link.passOneReply())) return false;
    await lab.sleep(applyMs[lab.backend === 'postgres' ? 'postgres' : 'redis']);
  }
}
