import type {
  AffectedContender,
  FaultLab,
  FaultServer,
  InjectedFault,
  LinkState,
  Topology,
} from '../../contract/index.js';
import { delay } from '../../base/clock.js';
import { keepHolderInside, keptInsideShare } from './held-lock.js';
import { lagBehind } from './lagging-replica.js';
import { watchGrants } from './lease-keys.js';
import { eventTimeout, keyNeverFree } from './missed-event.js';
import { demote, type CutOff } from './promotion.js';

/**
 * Maximum time to wait until Redis Sentinel has promoted a replica, in addition to `downAfter`. A promotion takes about
 * 2 s, and 4 s longer for each failed election.
 */
const promotionLimitMs = 20_000;
const pollMs = 5;
/**
 * Default TTL in ms for Sentinel failover tests. The TTL must be longer than a failover, which takes about 2 s.
 * Otherwise the lock expires before the failover can break it.
 */
export const failoverDefaults = { ttl: 5000 } as const;
/**
 * Maximum time for which the primary is disconnected from its replicas. After 500 ms, Redis Sentinel would consider the
 * primary dead.
 */
const maxCutMs = 250;
const pauseMs = 150;
const catchUpLimitMs = 8000;
/** When Sentinel chooses a replica, it can rely on an INFO reply that is this old. */
const infoAgeMs = 1100;

export function refuseWithoutSentinels({ topology }: { readonly topology: Topology }): string | null {
  return topology.kind === 'sentinel'
    ? null
    : 'this fault needs Redis Sentinel. Use a strategy such as failover-sentinel';
}

/**
 * Disconnects replicas from the primary, and waits until a client gets a lock that none of them stores. Retries if one
 * of them still has the key of a previous holder. The other replicas keep replicating.
 * @param cut The network directions to block. Default: both
 */
export async function cutOffReplicas(
  lab: FaultLab,
  replicas: readonly FaultServer[],
  cut: Partial<LinkState> = { requests: 'hold', replies: 'hold' },
): Promise<CutOff> {
  const spared = lab.servers.slice(1).filter((replica) => !replicas.includes(replica));
  const link = lab.replicationLink(replicas[0]!);
  const untilMs = lab.nowMs() + lab.eventTimeoutMs;
  let maxTried = 0;
  let rejected = 0;
  let finishing: AffectedContender | null = null;
  for (;;) {
    // Before each attempt, because Sentinel points these replicas at the proxy again after a few seconds.
    await Promise.all(spared.map((replica) => lab.bypassProxy(replica)));
    const atMs = lab.nowMs();
    await link.set(cut);
    const watch = watchGrants(lab, lab.servers[0]);
    const next = keepHolderInside(lab, maxCutMs);
    finishing?.letGo();
    const holder = await next;
    const tried = watch();
    if (holder === null) maxTried = Math.max(maxTried, tried);
    const isOver = lab.nowMs() > untilMs;
    // A lock that waits for its replicas keeps trying on the primary, but no client acquires it during the cut.
    const isHit = holder === null ? isOver && maxTried > 0 : await lagBehind(lab, holder, link, replicas);
    if (isHit) return { atMs, holder, grantsOnPrimary: maxTried };
    holder?.letGo();
    rejected += Number(holder !== null);
    await link.set({ requests: 'pass', replies: 'pass' });
    if (isOver) throw rejected > 0 ? keyNeverFree(rejected) : eventTimeout('granted', lab.eventTimeoutMs);
    await lab.sleep(pauseMs);
    const waitsForJob = lab.jobMs > maxCutMs && lab.attempts().underWay > 0;
    finishing = waitsForJob ? await holderAtEndOfJob(lab, untilMs) : null;
  }
}

/**
 * Returns the next holder just before its job ends, and keeps it from releasing the lock. A cut must be shorter than
 * a long job, so it can only contain the next acquire if it begins at this moment.
 */
async function holderAtEndOfJob(lab: FaultLab, untilMs: number): Promise<AffectedContender | null> {
  const holder = await keepHolderInside(lab, Math.max(0, untilMs - lab.nowMs()));
  if (holder === null) return null;
  const keptMs = keptInsideShare * Math.min(lab.ttlMs, (holder.validUntilMs ?? Infinity) - holder.atMs);
  const endMs = holder.atMs + (lab.jobMs < keptMs ? lab.jobMs : lab.jobMs - maxCutMs / 2);
  await Promise.race([holder.over, lab.sleep(endMs - lab.nowMs())]);
  return holder;
}

/** Changes a setting of a Redis server until the fault ends. */
async function configure(lab: FaultLab, server: FaultServer, name: string, value: number): Promise<void> {
  const [, before] = (await server.call('CONFIG', 'GET', name)) as readonly string[];
  lab.onHeal(() => server.call('CONFIG', 'SET', name, before));
  await server.call('CONFIG', 'SET', name, value);
}

/** Makes Sentinel promote this replica, even if another one has more data. */
export async function preferForPromotion(lab: FaultLab, replica: FaultServer): Promise<void> {
  await configure(lab, replica, 'replica-priority', 1);
  await lab.sleep(Math.max(0, infoAgeMs - (lab.topology.timerMs ?? 0)));
}

/** Makes a replica unreachable for the sentinels, which connect to replicas without a proxy. */
export async function hideFromSentinels(lab: FaultLab, replica: FaultServer): Promise<void> {
  // A server that has reached its limit keeps its connections, but refuses new ones.
  await configure(lab, replica, 'maxclients', 1);
  const clients = String(await replica.call('CLIENT', 'LIST'));
  for (const [, id] of clients.matchAll(/^id=(\d+) .*name=sentinel-/gm)) await replica.call('CLIENT', 'KILL', 'ID', id);
}

export interface Promotion {
  readonly server: FaultServer;
  /** Time at which the promoted server began to accept writes. */
  readonly writableMs: number;
  /** Time at which a majority of the sentinels reported this server as the new primary. */
  readonly toldMs: number;
  /** True if a hosted address has moved instead. Default: false */
  readonly isHosted?: boolean;
}

/**
 * Records the current primary, so call this before the primary fails. The returned function waits until Redis Sentinel
 * has promoted a replica. It resolves to null after a timeout.
 */
export async function watchPromotion(lab: FaultLab): Promise<() => Promise<Promotion | null>> {
  const replicas = lab.servers.slice(1);
  const before = await primaryAccordingTo(lab.sentinels);
  const isAnnounced = async (): Promise<boolean> => {
    const now = await primaryAccordingTo(lab.sentinels);
    return now.filter((name, i) => name !== null && name !== before[i]).length > now.length / 2;
  };
  return async () => {
    const untilMs = lab.nowMs() + (lab.topology.timerMs ?? 0) + promotionLimitMs;
    let writableMs: number | null = null;
    while (lab.nowMs() < untilMs) {
      const masters = await Promise.all(replicas.map(isMaster));
      const server = replicas[masters.indexOf(true)];
      if (server !== undefined) writableMs ??= lab.nowMs();
      if (server !== undefined && writableMs !== null && (await isAnnounced()))
        return { server, writableMs, toldMs: lab.nowMs() };
      await delay(pollMs);
    }
    return null;
  };
}

/** Returns text such as "the sentinels promoted replica 1 after 889 ms, and announced it to clients after 1850 ms". */
export function describePromotion({ server, writableMs, toldMs, isHosted }: Promotion, sinceMs: number): string {
  const after = (atMs: number): string => `after ${Math.round(atMs - sinceMs)} ms`;
  if (isHosted) return `the managed endpoint moved to ${server.name} ${after(toldMs)}`;
  return `the sentinels promoted ${server.name} ${after(writableMs)}, and announced it to clients ${after(toldMs)}`;
}

export function stepsOf({ server, writableMs, toldMs, isHosted }: Promotion): NonNullable<InjectedFault['steps']> {
  if (isHosted)
    return [{ atMs: toldMs, what: `the managed endpoint moved to ${server.name}`, server, isPromoted: true }];
  return [
    { atMs: writableMs, what: `the sentinels promoted ${server.name}` },
    { atMs: toldMs, what: `the sentinels told clients that ${server.name} is the new primary` },
  ];
}

export async function masterNameOf(sentinel: FaultServer): Promise<string> {
  const [[, name]] = (await sentinel.call('SENTINEL', 'MASTERS')) as readonly (readonly string[])[];
  return name!;
}

/**
 * Asks each sentinel for the address of the primary. The result contains null for each sentinel that does not answer.
 */
function primaryAccordingTo(sentinels: readonly FaultServer[]): Promise<readonly (string | null)[]> {
  return Promise.all(
    sentinels.map((sentinel) =>
      masterNameOf(sentinel)
        .then((name) => sentinel.call('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', name))
        .then(String, () => null),
    ),
  );
}

export function isMaster(server: FaultServer): Promise<boolean> {
  return server.call('ROLE').then(
    (role) => Array.isArray(role) && role[0] === 'master',
    () => false,
  );
}

/**
 * Turns the old primary into a replica immediately. Redis Sentinel would wait 8 s before it does this. All writes to
 * the old primary during that time would be lost.
 */
export function demoteOldPrimary(lab: FaultLab, promoted: FaultServer): Promise<void> {
  return demote(lab, promoted, catchUpLimitMs);
}
