/**
 * Selects the target servers of a fault. Waits until a client holds a lock, and then picks servers that store this
 * lock. Prefers a lock with few copies, because the loss of one server can break it.
 */
import type { AffectedContender, FaultLab, FaultServer } from '../../contract/index.js';
import { delay } from '../../base/clock.js';
import { noSuitableHolder } from './missed-event.js';
import { storesOwnLock } from './postgres-session.js';

export interface HeldLockTarget {
  readonly holder: AffectedContender;
  readonly hitServers: readonly FaultServer[];
  /** Text for the report, such as "while client w0.1 held the lock on key 0 (stored on 3 of 5 servers)". */
  readonly when: string;
  /** Records whether the client still holds the lock. Call this immediately after the fault is injected. */
  markHit(): void;
  /** Kills all target servers with `kill`, and records whether the client still held the lock at that moment. */
  killAll(kill: (server: FaultServer) => Promise<void>): Promise<void>;
  /**
   * Returns why the fault did not test the lock, for example because the lock had already been released. Returns null
   * if the fault did test the lock.
   */
  probe(): Promise<string | null>;
}

/** The client is forced to hold the lock for 90 % of its lease. It needs the remaining time for its last write. */
export const keptInsideShare = 0.9;
/**
 * For the first 80 % of the time limit, lockbench accepts only a lock that the fault can break. After that, it accepts
 * any held lock.
 */
const selectiveShare = 0.8;
/**
 * Time limit for asking a server whether it stores the lock. It is short, because the lease continues to run while
 * lockbench waits.
 */
const queryTimeoutMs = 200;

/**
 * Waits until a client holds a lock, and selects the target servers of the fault. Rejects if no client gets a lock
 * within the time limit.
 */
export async function waitForHeldLock(lab: FaultLab): Promise<HeldLockTarget> {
  const startMs = lab.nowMs();
  const isWorthWaiting =
    hasShards(lab) || mastersOf(lab).length - lab.claims.toleratesDown - lab.targets.length <= lab.claims.toleratesDown;
  for (let rejected = 0; ; rejected += 1) {
    const leftMs = lab.holderTimeoutMs - (lab.nowMs() - startMs);
    const holder = leftMs > 0 ? await keepHolderInside(lab, leftMs) : null;
    if (holder === null)
      throw noSuitableHolder(rejected, lab.holderTimeoutMs, 'had a valid lock that the fault could break');
    const knowing = await serversWithLock(lab, holder);
    const hitServers = chooseServers(lab, knowing);
    const why = whyNoProof(lab, knowing, hitServers);
    const isSelective = isWorthWaiting && lab.nowMs() - startMs < selectiveShare * lab.holderTimeoutMs;
    if (isHeld(lab, holder) && (why === null || !isSelective)) return targetLock(lab, holder, knowing, hitServers, why);
    holder.letGo();
  }
}

/**
 * Forces the next contender that gets a lock to keep it for most of the lease. Returns this contender, or null if no
 * contender gets a lock within the time limit.
 */
export function keepHolderInside(
  lab: FaultLab,
  eventTimeoutMs = lab.eventTimeoutMs,
): Promise<AffectedContender | null> {
  const action = { kind: 'keep-inside', share: keptInsideShare, mostMs: lab.ttlMs } as const;
  return lab.contenders.affectAt('granted', 1, action, eventTimeoutMs);
}

/**
 * Clients are forced to hold the lock for almost the whole lease. If a server ends the lease early, the client is then
 * still working, and the problem becomes visible.
 */
const wholeLeaseShare = 0.999;
/**
 * Timeout for each wait for the next lock holder. The timeout is short, because the wait delays the end of the fault.
 */
const catchLimitMs = 500;
const retryMs = 20;

export interface KeptHolders {
  /** Returns why the fault has not tested the lock, or null once a holder's lease has ended. Call it before `stop`. */
  whyMissed(): string | null;
  stop(): Promise<void>;
}

/** Forces each new lock holder outside `sparedWorker` to keep its lock until the lease ends, for at most `mostMs`. */
export function keepHoldersInside({ contenders }: FaultLab, mostMs: number, sparedWorker?: number): KeptHolders {
  let over = false;
  let hasKeptOne = false;
  let holder: AffectedContender | null = null;
  const action = { kind: 'keep-inside', share: wholeLeaseShare, mostMs } as const;
  const keepHolders = async (): Promise<void> => {
    while (!over) {
      holder = await contenders.affectAt('granted', 1, action, catchLimitMs);
      if (holder === null) await delay(retryMs);
      else if (over || holder.worker === sparedWorker) holder.letGo();
      else {
        await holder.over;
        hasKeptOne = true;
      }
    }
  };
  const keeping = keepHolders();
  return {
    whyMissed: () => (hasKeptOne ? null : 'no client held the lock until the end of its lease during the drift'),
    stop() {
      over = true;
      holder?.letGo();
      return keeping;
    },
  };
}

/** Returns text such as "client w0.1 held the lock on key 0". */
export function describeHolder({ name, key }: AffectedContender): string {
  return `client ${name} held the lock on key ${key}`;
}

/** Returns the names of the servers as they are used in a sentence, such as "the primary" or "master 1, master 2". */
export function names(servers: readonly FaultServer[]): string {
  return servers.map(({ name }) => (name === 'primary' ? 'the primary' : name)).join(', ');
}

/** Returns the servers for a fault on a sharded lock. A random one may store none of the keys that the run uses. */
export async function shardsInUse(lab: FaultLab): Promise<readonly FaultServer[]> {
  const holder = await keepHolderInside(lab);
  if (holder === null) return lab.targets;
  const knowing = await serversWithLock(lab, holder);
  holder.letGo();
  return chooseServers(lab, knowing);
}

const hasShards = ({ topology, claims }: FaultLab): boolean =>
  topology.kind === 'redis-cluster' || claims.isSharded === true;

/** Returns the number of servers that can store the same lock. Replicas are not counted. */
export function copiesOf(lab: FaultLab): number {
  return hasShards(lab) ? 1 : mastersOf(lab).length;
}

function mastersOf({ topology, servers }: FaultLab): readonly FaultServer[] {
  return topology.replicas > 0 ? servers.slice(0, topology.nodes) : servers;
}

/** Returns the servers that store the given lock. Servers that do not answer in time are left out. */
export async function serversWithLock(
  lab: FaultLab,
  holder: AffectedContender,
  timeoutMs = queryTimeoutMs,
): Promise<readonly FaultServer[]> {
  const stores = (server: FaultServer): Promise<boolean> =>
    lab.isModule === true && lab.backend === 'postgres'
      ? storesOwnLock(holder, lab)
      : server.storesLock(lab.keyPrefix + holder.key, holder.token);
  const masters = mastersOf(lab);
  const timeout = lab.sleep(timeoutMs).then(() => false);
  const known = await Promise.all(masters.map((server) => Promise.race([stores(server).catch(() => false), timeout])));
  return masters.filter((_, i) => known[i]);
}

/**
 * Selects the target servers of the fault. If the user gave only a count, such as "2" or "minority", prefers servers
 * that store the lock.
 * @param knowing The servers that store the lock.
 */
function chooseServers(lab: FaultLab, knowing: readonly FaultServer[]): readonly FaultServer[] {
  const count = lab.targets.length;
  const drawn = lab.targets.filter((server) => knowing.includes(server));
  const others = knowing.filter((server) => !drawn.includes(server) && !lab.serversOfOtherFaults.includes(server));
  if (!/^(\d+|minority|majority|primary)/.test(lab.fault.target) || drawn.length + others.length < count)
    return lab.targets;
  while (drawn.length < count) drawn.push(...others.splice(Math.floor(lab.random() * others.length), 1));
  return drawn;
}

/**
 * Returns the reason why data loss on `hitServers` cannot affect the lock. For example, these servers may never have
 * stored the lock. Returns null if the data loss is a valid test.
 */
function whyNoProof(
  { claims, topology }: FaultLab,
  knowing: readonly FaultServer[],
  hitServers: readonly FaultServer[],
): string | null {
  if (topology.kind !== 'quorum' && topology.kind !== 'redis-cluster') return null;
  if (knowing.length === 0) return 'lockbench did not find the lock on any server, so it could not choose a target';
  const without = hitServers.filter((server) => !knowing.includes(server));
  if (without.length > 0) return `${names(without)} never stored the lock, so the fault could not delete it there`;
  if (hitServers.length <= claims.toleratesLoss) return null;
  if (knowing.length - hitServers.length <= claims.toleratesDown) return null;
  return `the lock was stored on ${knowing.length} servers, and the fault hit only ${hitServers.length} of them, so it could not break the lock`;
}

function isHeld(lab: FaultLab, { validUntilMs }: AffectedContender): boolean {
  return validUntilMs === null || lab.nowMs() < validUntilMs;
}

export function targetLock(
  lab: FaultLab,
  holder: AffectedContender,
  knowing: readonly FaultServer[],
  hitServers: readonly FaultServer[],
  why: string | null,
  more = '',
): HeldLockTarget {
  const serverCount = copiesOf(lab);
  const where = serverCount > 1 && knowing.length > 0 ? ` (stored on ${knowing.length} of ${serverCount} servers)` : '';
  let isInside = true;
  let wasHeld = true;
  void holder.over.then(() => (isInside = false));
  const markHit = (): void => {
    wasHeld = isInside && isHeld(lab, holder);
  };
  return {
    holder,
    hitServers,
    when: `while ${describeHolder(holder)}${where}${more}`,
    markHit,
    async killAll(kill) {
      // A client with a session can notice the kill and stop working before the server process has exited. So for such
      // locks, `markHit` must run before the kill.
      const noticesKill = lab.claims.lease === 'session';
      if (noticesKill) markHit();
      await Promise.all(hitServers.map(kill));
      if (!noticesKill) markHit();
    },
    probe: () => Promise.resolve(wasHeld ? why : 'the client no longer held the lock when the fault hit the servers'),
  };
}
