/**
 * The primary fails, and Sentinel promotes a replica. If this replica does not know the newest lock, a second client
 * can get the same lock. Source: Redis documentation, "High availability with Redis Sentinel", "Fundamental things to
 * know about Sentinel before deploying".
 */
import type { AffectedContender, Fault, FaultLab, FaultServer } from '../contract/index.js';
import { describeHolder, keepHolderInside } from './shared/held-lock.js';
import { contentOf, hasLostLease, leaseKeysOn } from './shared/lease-keys.js';
import { losesLock, waitsForAll } from './shared/predictions.js';
import { describeCutOff } from './shared/promotion.js';
import {
  cutOffReplicas,
  demoteOldPrimary,
  masterNameOf,
  preferForPromotion,
  describePromotion,
  failoverDefaults,
  stepsOf,
  watchPromotion,
  refuseWithoutSentinels,
} from './shared/sentinel.js';

interface SentinelFailoverOptions {
  readonly how: 'lagging' | 'kill' | 'command';
}

interface Failure {
  readonly atMs: number;
  readonly what: string;
  readonly holder: AffectedContender | null;
  readonly held: string;
  /** The keys in which the primary stored the holder's lease. Missing if the first replica is known to lack them. */
  readonly keys?: readonly string[];
}

async function breakPrimary(lab: FaultLab, how: SentinelFailoverOptions['how']): Promise<Failure> {
  if (how === 'lagging') return killLagging(lab);
  const holder = await keepHolderInside(lab);
  const held = holder === null ? 'no client held a lock' : describeHolder(holder);
  const keys = holder === null ? [] : await leaseKeysOn(lab, lab.servers[0], holder);
  const atMs = lab.nowMs();
  if (how === 'kill') {
    await lab.servers[0]!.kill();
    return { atMs, what: 'lockbench killed the primary', holder, held, keys };
  }
  const [sentinel] = lab.sentinels;
  await sentinel!.call('SENTINEL', 'FAILOVER', await masterNameOf(sentinel!));
  return { atMs, what: `lockbench ran SENTINEL FAILOVER on ${sentinel!.name}`, holder, held, keys };
}

/** Kills the primary before its newest writes have reached the replica that Sentinel prefers. The others have them. */
async function killLagging(lab: FaultLab): Promise<Failure> {
  const [primary, replica] = lab.servers;
  const link = lab.replicationLink(replica!);
  lab.onHeal(() => link.set({ requests: 'pass', replies: 'pass' }));
  await preferForPromotion(lab, replica!);
  const lag = await cutOffReplicas(lab, [replica!]);
  const { holder } = lag;
  const atMs = lab.nowMs();
  await primary!.kill();
  await link.reset();
  await link.set({ requests: 'pass', replies: 'pass' });
  const held = describeCutOff(lag, replica!.name);
  return { atMs, what: 'lockbench killed the primary', holder, held };
}

async function hasLostGrants(lab: FaultLab, promoted: FaultServer): Promise<boolean> {
  const [primary] = lab.servers;
  const keys = await leaseKeysOn(lab, primary);
  const values = await Promise.all(
    keys.map((key) => Promise.all([primary!, promoted].map((server) => contentOf(server, key)))),
  );
  return values.some(([old, now]) => old !== null && old !== now);
}

async function isLost(lab: FaultLab, { holder, keys }: Failure, how: string, promoted: FaultServer): Promise<boolean> {
  if (how === 'command' && (await hasLostGrants(lab, promoted))) return true;
  if (holder === null) return false;
  if (keys === undefined) return promoted === lab.servers[1];
  const isOver = holder.validUntilMs !== null && lab.nowMs() >= holder.validUntilMs;
  return !isOver && (await hasLostLease(promoted, keys));
}

/**
 * A failover can break a lock only while the lease is valid. Returns a message for the user if the lease expired before
 * the failover ended. Otherwise returns null.
 */
function whyTooLate({ holder, atMs }: Failure, promotedMs: number): string | null {
  const { validUntilMs = null } = holder ?? {};
  if (validUntilMs === null || promotedMs < validUntilMs) return null;
  const ttlSeconds = Math.max(8, Math.ceil((promotedMs - atMs) / 1000) + 3);
  return (
    `the holder's lease expired ${Math.round(promotedMs - validUntilMs)} ms before the failover completed, so this ` +
    `failover could not break the lock. Use a longer --ttl, such as --ttl ${ttlSeconds}s`
  );
}

export default {
  name: 'sentinel-failover',
  help: 'kills the primary, so that Redis Sentinel promotes a replica that lacks the newest lock',
  hits: 'replication',
  defaultTarget: 'primary',
  options: {
    how: {
      kind: 'choice',
      default: 'lagging',
      choices: ['lagging', 'kill', 'command'],
      help: 'how the failover starts. lagging: kill the primary before the replica that Sentinel prefers stores the newest lock; kill: kill the primary at any time; command: run SENTINEL FAILOVER',
    },
  },
  scorecard: {
    // The lock must be free when the fault disconnects the replicas. The long think time ensures this, even on a busy
    // machine.
    options: { contenders: 1, think: '80ms' },
    predictions: [waitsForAll, ...losesLock('The lock was never replicated to the new primary.')],
  },
  needs: { ownServers: true, relay: true, replicationRelay: true },
  defaults: failoverDefaults,
  needsLongLease: ({ how }) => how === 'lagging',
  refuses: refuseWithoutSentinels,
  async strike(lab, { how }) {
    const [primary] = lab.servers;
    let promoted: FaultServer | null = null;
    const isKilled = how !== 'command';
    lab.onHeal(async () => {
      // Restarts the old primary without data, because its data is outdated.
      if (isKilled) await primary!.start('empty').catch(() => {});
      if (promoted !== null) await demoteOldPrimary(lab, promoted);
    });
    const promotionAfter = await watchPromotion(lab);
    const failure = await breakPrimary(lab, how);
    const promotion = await promotionAfter();
    const what = `${failure.held}; ${failure.what}`;
    if (promotion === null)
      return { what, atMs: failure.atMs, probe: () => Promise.resolve('the sentinels did not promote a replica') };

    promoted = promotion.server;
    const tooLate = whyTooLate(failure, promotion.toldMs);
    // An expired lease matters only in the mode `lagging`. In the other modes, the fault is still useful, because it
    // shows how long the lock is unavailable.
    const wrongReplica =
      promoted === lab.servers[1] ? null : `the sentinels promoted ${promoted.name}, which did not lag`;
    const whyNoEffect = how === 'lagging' ? (wrongReplica ?? tooLate) : null;
    const holder = how === 'lagging' ? failure.holder : null;
    return {
      what: [what, describePromotion(promotion, failure.atMs), ...(tooLate === null ? [] : [tooLate])].join('; '),
      atMs: failure.atMs,
      steps: [{ atMs: failure.atMs, what: failure.what, server: primary }, ...stepsOf(promotion)],
      lost: (await isLost(lab, failure, how, promoted)) ? [promoted] : [],
      ...(holder !== null && { takeover: { holder, downMs: failure.atMs, backMs: promotion.toldMs } }),
      lasts: Promise.resolve(),
      probe: () => Promise.resolve(whyNoEffect),
    };
  },
} satisfies Fault<SentinelFailoverOptions>;
