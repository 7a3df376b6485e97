/** The way in which each topology replaces its primary, for the fault `failover`. */
import { promotePostgres } from '../../backends/postgres/postgres-replicas.js';
import { failoverTimerMs, fullSyncDelayMs, hasSpareServer } from '../../rules/failover-runs.js';
import type { FailoverKind } from '../../contract/failover.js';
import type { FaultLab, FaultServer } from '../../contract/index.js';
import { keepHolderInside, serversWithLock } from './held-lock.js';
import { eventTimeout } from './missed-event.js';
import { offsetOf } from './promotion.js';
import { isMaster, masterNameOf, watchPromotion } from './sentinel.js';

export interface PrimarySwitch {
  /** The old primary, and the other servers of its zone if they fail too. */
  readonly hit: readonly FaultServer[];
  /** Starts a planned switch. Returns a text for the report. */
  readonly request: () => Promise<string>;
  /** Resolves with the new primary when clients can find it, or with null if none comes. Missing if none can come. */
  readonly complete?: () => Promise<FaultServer | null>;
}

const pollMs = 20;

/** @param closesConnections True if a hosted address closes its old connections when it moves. */
export async function prepareSwitch(
  lab: FaultLab,
  how: FailoverKind,
  closesConnections: boolean,
): Promise<PrimarySwitch> {
  if (lab.topology.replicas === 0) return majoritySwitch(lab);
  if (lab.backend === 'postgres') return postgresSwitch(lab, closesConnections);
  // The servers start without this delay, which is a part of a real outage. A server can be down from an earlier fault.
  await Promise.allSettled(
    lab.servers.map((server) => server.call('CONFIG', 'SET', 'repl-diskless-sync-delay', fullSyncDelayMs / 1000)),
  );
  if (lab.topology.kind === 'redis-cluster') return clusterSwitch(lab);
  const hit = how === 'planned' ? [lab.servers[0]] : lab.targets;
  return lab.topology.kind === 'sentinel' ? sentinelSwitch(lab, hit) : hostedSwitch(lab, hit, how, closesConnections);
}

const without = (all: readonly FaultServer[], hit: readonly FaultServer[]): FaultServer[] =>
  all.filter((server) => !hit.includes(server));

/** Waits until one of the servers passes the test. Returns null if the run ends first. */
async function waitForServer(
  lab: FaultLab,
  servers: readonly FaultServer[],
  test: (server: FaultServer) => Promise<boolean>,
): Promise<FaultServer | null> {
  while (!lab.hasEnded()) {
    for (const server of servers) if (await test(server)) return server;
    await lab.sleep(pollMs);
  }
  return null;
}

const noPlannedSwitch = (): Promise<never> =>
  Promise.reject(new Error('these servers do not support a planned failover'));

/** A cluster elects a new leader. Independent servers replace nothing. */
function majoritySwitch(lab: FaultLab): PrimarySwitch {
  const hit = lab.targets;
  async function complete(): Promise<FaultServer | null> {
    while (!lab.hasEnded()) {
      const leader = await lab.leader();
      if (leader !== null && !hit.includes(leader)) return leader;
      await lab.sleep(pollMs);
    }
    return null;
  }
  const elects = lab.topology.kind === 'cluster' && hasSpareServer(lab);
  return { hit, request: noPlannedSwitch, ...(elects && { complete }) };
}

function postgresSwitch(lab: FaultLab, closesConnections: boolean): PrimarySwitch {
  const replica = without(lab.servers, lab.targets).at(0);
  async function complete(): Promise<FaultServer | null> {
    await lab.sleep(failoverTimerMs(lab.topology));
    if (lab.hasEnded() || replica === undefined) return null;
    await promotePostgres(replica);
    await lab.movePrimary(replica, closesConnections ? undefined : 'keep');
    return replica;
  }
  return { hit: lab.targets, request: noPlannedSwitch, complete };
}

async function promoteAfterTimer(lab: FaultLab, replicas: readonly FaultServer[]): Promise<void> {
  await lab.sleep(failoverTimerMs(lab.topology));
  if (lab.hasEnded()) return;
  const offsets = await Promise.all(replicas.map((replica) => offsetOf(replica, 'slave_repl_offset')));
  const newest = replicas.at(offsets.indexOf(Math.max(...offsets)));
  await newest?.call('REPLICAOF', 'NO', 'ONE');
}

/** Models a hosted service: one address moves to the new primary. */
function hostedSwitch(
  lab: FaultLab,
  hit: readonly FaultServer[],
  how: FailoverKind,
  closesConnections: boolean,
): PrimarySwitch {
  const replicas = without(lab.servers, hit);
  return {
    hit,
    async request() {
      await lab.servers[0].call('FAILOVER');
      return 'lockbench ran FAILOVER on the primary';
    },
    async complete() {
      if (how !== 'planned') await promoteAfterTimer(lab, replicas);
      const promoted = await waitForServer(lab, replicas, isMaster);
      if (promoted === null) return null;
      await Promise.all(without(replicas, [promoted]).map((replica) => lab.follow(replica, promoted)));
      await lab.movePrimary(promoted, closesConnections ? undefined : 'keep');
      return promoted;
    },
  };
}

async function sentinelSwitch(lab: FaultLab, hit: readonly FaultServer[]): Promise<PrimarySwitch> {
  const sentinels = without(lab.sentinels, hit);
  const promotion = await watchPromotion({
    ...lab,
    sentinels,
    servers: [lab.servers[0], ...without(lab.servers, hit)],
  });
  return {
    hit,
    async request() {
      const [sentinel] = sentinels;
      await sentinel.call('SENTINEL', 'FAILOVER', await masterNameOf(sentinel));
      return `lockbench ran SENTINEL FAILOVER on ${sentinel.name}`;
    },
    complete: async () => (await promotion())?.server ?? null,
  };
}

async function primaryOfLock(lab: FaultLab): Promise<FaultServer> {
  const holder = await keepHolderInside(lab);
  if (holder === null) throw eventTimeout('granted', lab.eventTimeoutMs);
  // The failover needs no holder, so the query may use up the lease.
  const primary = (await serversWithLock(lab, holder, lab.ttlMs)).at(0);
  holder.letGo();
  if (primary === undefined) throw new Error('no primary has a key that contains the name of the lock');
  return primary;
}

async function clusterSwitch(lab: FaultLab): Promise<PrimarySwitch> {
  const primary = await primaryOfLock(lab);
  const id = String(await primary.call('CLUSTER', 'MYID'));
  const views = await Promise.all(lab.servers.map((server) => server.call('CLUSTER', 'NODES')));
  const replicas = lab.servers.filter((_, at) => String(views[at]).includes(`myself,slave ${id}`));
  const isServing = async (server: FaultServer): Promise<boolean> =>
    (await isMaster(server)) && String(await server.call('CLUSTER', 'INFO')).includes('cluster_state:ok');
  return {
    hit: [primary],
    async request() {
      await replicas[0].call('CLUSTER', 'FAILOVER');
      return `lockbench ran CLUSTER FAILOVER on ${replicas[0].name}`;
    },
    complete: () => waitForServer(lab, replicas, isServing),
  };
}
