/**
 * A network partition separates the old primary and one client from all other servers. Sentinel then promotes a second
 * primary, and both primaries grant the lock. With three replicas or more, some stay with the old primary, so that
 * `WAIT 1` succeeds on both sides. Source: Redis documentation, "High availability with Redis Sentinel",
 * "Example 2: basic setup with three boxes".
 */
import type { AffectedContender, Fault, FaultLab, FaultServer, InjectedFault } from '../contract/index.js';
import { failoverTimerMs, replicasOnOldSide } from '../rules/failover-runs.js';
import { keepHolderInside } from './shared/held-lock.js';
import { nobodyOnNewPrimary } from './shared/completed-fault.js';
import { inWords } from '../base/words.js';
import {
  demoteOldPrimary,
  describePromotion,
  failoverDefaults,
  hideFromSentinels,
  stepsOf,
  watchPromotion,
  type Promotion,
} from './shared/sentinel.js';
import { promotePostgres, waitAtCommitsFor } from '../backends/postgres/postgres-replicas.js';
import { splitOffMinority } from './shared/minority-split.js';
import { sum } from '../base/sum.js';

interface SplitBrainOptions {
  readonly minReplicas: number;
  readonly maxLag: number;
}

const isolationText = (client: string, staying: readonly FaultServer[] = []): string =>
  `lockbench isolated ${inWords(['the primary', ...staying.map(({ name }) => name), client])}: they could reach only each other`;

/** The commands with which a client can request a lock, for each type of key. */
const lockCommands =
  /^cmdstat_(?:[hm]?set(?:nx)?|getset|h?incr(?:by)?|[sz]add|[lr]push|eval|evalsha|fcall):.*?calls=(\d+).*?rejected_calls=(\d+)/gm;

async function countLockCommands(server: FaultServer): Promise<number> {
  const stats = String(await server.call('INFO', 'commandstats'));
  return sum([...stats.matchAll(lockCommands)], ([, calls, refused]) => Number(calls) + Number(refused));
}

/**
 * Configures each server to refuse writes if it has fewer than `minReplicas` replicas. Restores the Redis default when
 * the fault ends.
 */
async function requireReplicas(
  { servers, onHeal }: FaultLab,
  { minReplicas, maxLag }: SplitBrainOptions,
): Promise<void> {
  if (minReplicas === 0) return;
  const each = (count: number): Promise<unknown> =>
    Promise.all(
      servers.map(async (server) => {
        await server.call('CONFIG', 'SET', 'min-replicas-max-lag', maxLag);
        await server.call('CONFIG', 'SET', 'min-replicas-to-write', count);
      }),
    );
  onHeal(() => each(0));
  await each(minReplicas);
}

/**
 * Starts the network partition. Returns the name of the client that can still reach the old primary, such as "worker
 * 0".
 */
async function beginPartition(lab: FaultLab): Promise<string> {
  const [primary, ...replicas] = lab.servers;
  const fromOldSide = lab.links([...replicas, ...lab.sentinels]);
  const replication = (lab.sentinels.length > 0 ? replicas.slice(0, 1) : replicas).map((one) =>
    lab.replicationLink(one),
  );
  const links = [...replication, ...fromOldSide, ...lab.links([primary!], 'others')];
  lab.onHeal(() => Promise.all(links.map((link) => link.set({ requests: 'pass', replies: 'pass' }))));
  await Promise.all(links.map((link) => link.set({ requests: 'hold', replies: 'hold' })));
  return fromOldSide[0]!.name.split(' to ')[0]!;
}

/** Promotes a replica after the timer of a hosted address. Only the isolated worker keeps its old connections. */
async function moveAddress(lab: FaultLab, staying: readonly FaultServer[] = []): Promise<Promotion> {
  const [primary, server, ...others] = lab.servers.filter((one) => !staying.includes(one));
  await lab.sleep(failoverTimerMs(lab.topology));
  const isRedis = lab.backend === 'redis';
  await (isRedis ? server.call('REPLICAOF', 'NO', 'ONE') : promotePostgres(server));
  const writableMs = lab.nowMs();
  if (isRedis) await Promise.all(others.map((replica) => lab.follow(replica, server)));
  await lab.movePrimary(server, 'keep');
  for (const link of lab.links([primary], 'others')) {
    await link.reset();
    await link.set({ requests: 'pass', replies: 'pass' });
  }
  lab.onHeal(() => Promise.all(lab.links([primary]).map((link) => link.reset())));
  return { server, writableMs, toldMs: lab.nowMs(), isHosted: true };
}

/** Returns the next client that acquires a lock on the new primary, and makes it keep the lock. Null after a timeout. */
async function holderOnNewSide(lab: FaultLab, isolated: string): Promise<AffectedContender | null> {
  // The new primary can have a key whose release it never received.
  const untilMs = lab.nowMs() + lab.ttlMs + lab.eventTimeoutMs;
  while (lab.nowMs() < untilMs && !lab.hasEnded()) {
    const holder = await keepHolderInside(lab, untilMs - lab.nowMs());
    if (holder === null || `worker ${holder.worker}` !== isolated) return holder;
    holder.letGo();
  }
  return null;
}

async function splitPostgres(lab: FaultLab, { minReplicas }: SplitBrainOptions): Promise<InjectedFault> {
  const [primary] = lab.servers;
  if (minReplicas > 0) {
    lab.onHeal(() => waitAtCommitsFor(primary, 0));
    await waitAtCommitsFor(primary, lab.topology.replicas);
  }
  const atMs = lab.nowMs();
  const client = await beginPartition(lab);
  const what = isolationText(client);
  const promotion = await moveAddress(lab);
  const holder = await holderOnNewSide(lab, client);
  return {
    what: `${what}; ${describePromotion(promotion, atMs)}`,
    atMs,
    steps: [{ atMs, what }, ...stepsOf(promotion)],
    lost: [primary],
    probe: () => Promise.resolve(holder === null ? nobodyOnNewPrimary : null),
  };
}

export default {
  name: 'split-brain',
  help:
    'partitions one worker and the primary (or a minority with the leader) from all other servers and workers. A ' +
    'replica then becomes a second primary. With 3 Redis replicas or more, a minority of them stays with the primary',
  hits: 'replication',
  defaultTarget: 'primary',
  clients: 'one',
  options: {
    minReplicas: {
      kind: 'integer',
      default: 0,
      min: 0,
      max: 16,
      help: 'value of the Redis setting min-replicas-to-write on all servers. Above 0, each commit of PostgreSQL waits for all replicas',
    },
    maxLag: {
      kind: 'integer',
      default: 10,
      min: 1,
      max: 60,
      help: 'value of the Redis setting min-replicas-max-lag, in seconds',
    },
  },
  scorecard: {
    options: { duration: '11s' },
    predictions: [
      {
        locks: ['quorum', 'cluster'],
        outcome: 'held',
        why: 'Only one side of the partition has a majority of the servers.',
      },
      {
        locks: ['waits-for-majority'],
        outcome: 'held',
        why: 'The old primary has too few replicas to confirm an acquire.',
      },
      { outcome: 'BROKEN', why: 'There are two primaries at the same time, and clients can acquire the lock on both.' },
    ],
  },
  needs: { ownServers: true, relay: true, replicationRelay: true, peerRelay: true },
  defaults: failoverDefaults,
  refuses: ({ topology }) =>
    topology.replicas > 0 || topology.nodes > 2
      ? null
      : 'this fault needs replicas, or at least 3 servers. Use a strategy such as failover-sentinel',
  async strike(lab, options) {
    if (lab.topology.replicas === 0) return splitOffMinority(lab);
    if (lab.backend === 'postgres') return splitPostgres(lab, options);
    const [primary] = lab.servers;
    let promoted: FaultServer | null = null;
    await requireReplicas(lab, options);
    const staying = lab.servers.slice(lab.servers.length - replicasOnOldSide(lab.topology));
    lab.onHeal(async () => {
      if (promoted === null) return;
      for (const replica of staying) await lab.follow(replica, promoted);
      await demoteOldPrimary(lab, promoted);
    });
    for (const replica of staying) {
      if (lab.sentinels.length > 0) await hideFromSentinels(lab, replica);
      await lab.bypassProxy(replica);
    }
    const promotionAfter = lab.sentinels.length > 0 ? await watchPromotion(lab) : () => moveAddress(lab, staying);
    const atMs = lab.nowMs();
    const client = await beginPartition(lab);
    const promotion = await promotionAfter();
    const what = isolationText(client, staying);
    if (promotion === null)
      return { what, atMs, probe: () => Promise.resolve('the sentinels did not promote a replica') };

    promoted = promotion.server;
    const before = await countLockCommands(primary!);
    const holder = await holderOnNewSide(lab, client);
    const held =
      holder === null ? nobodyOnNewPrimary : `after that, client ${holder.name} acquired the lock on key ${holder.key}`;
    return {
      what: `${what}; ${describePromotion(promotion, atMs)}; ${held}`,
      atMs,
      steps: [{ atMs, what }, ...stepsOf(promotion)],
      lost: [primary!],
      async probe() {
        if (holder === null) return nobodyOnNewPrimary;
        const wasAsked = (await countLockCommands(primary!)) > before;
        return wasAsked ? null : 'no client requested a lock from the primary after the promotion';
      },
    };
  },
} satisfies Fault<SplitBrainOptions>;
