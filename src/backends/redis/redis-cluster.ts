/**
 * Creates a Redis Cluster from running Redis servers. A Redis Cluster distributes its keys over 16384 hash slots, and
 * each primary stores a part of these slots. Source: Redis documentation, "Redis cluster specification".
 */
import { delay, nowMs } from '../../base/clock.js';
import { LockbenchError } from '../../contract/index.js';
import type { Fleet, Member } from '../../servers/fleet.js';
import { callIfAllowed } from './admin.js';
import { clusterTimer } from './failure-timer.js';
import { parseInfo, reportedRoleOf } from './redis-facts.js';
import { followingReplicas } from './replicas.js';

export const clusterFile = 'nodes.conf';

export function clusterSettings(nodeTimeoutMs = clusterTimer.defaultMs): readonly string[] {
  const timeout = String(Math.ceil(nodeTimeoutMs));
  return ['--cluster-enabled', 'yes', '--cluster-config-file', clusterFile, '--cluster-node-timeout', timeout];
}

const slotCount = 16_384;
const readyLimitMs = 20_000;
const pollMs = 20;

export function isCluster({ members }: Fleet): boolean {
  return members.some(({ inRedisCluster }) => inRedisCluster === true);
}

/** Creates the cluster from new, empty servers, and waits until it is ready. Never call it with the user's servers. */
export async function formCluster(fleet: Fleet): Promise<void> {
  const { timerMs = clusterTimer.defaultMs } = fleet.members[0];
  // The servers exchange news twice in each node timeout, so a long timeout would slow down the start.
  await setNodeTimeout(fleet, clusterTimer.defaultMs);
  await joinServers(fleet);
  await setNodeTimeout(fleet, timerMs);
}

async function setNodeTimeout(fleet: Fleet, ms: number): Promise<void> {
  for (const member of fleet.members) await fleet.call(member, 'CONFIG', 'SET', 'cluster-node-timeout', Math.ceil(ms));
}

async function joinServers(fleet: Fleet): Promise<void> {
  const { members } = fleet;
  const primaries = members.filter(({ kind }) => kind === 'master');
  const replicas = members.filter(({ kind }) => kind === 'replica');
  const limitMs = nowMs() + readyLimitMs;
  await Promise.all(
    primaries.map(async (primary, i) => {
      const [first, end] = [i, i + 1].map((at) => Math.floor((at * slotCount) / primaries.length));
      const slots = Array.from({ length: end! - first! }, (_, slot) => first! + slot);
      await fleet.call(primary, 'CLUSTER', 'SET-CONFIG-EPOCH', i + 1);
      await fleet.call(primary, 'CLUSTER', 'ADDSLOTS', ...slots);
    }),
  );
  // Sends CLUSTER MEET for every pair of servers. This is faster than letting the servers discover each other.
  for (const [i, member] of members.entries())
    for (const { endpoint } of members.slice(i + 1))
      await fleet.call(member, 'CLUSTER', 'MEET', endpoint.host, endpoint.port);
  const ids = await Promise.all(primaries.map((primary) => fleet.call(primary, 'CLUSTER', 'MYID')));
  await Promise.all(
    replicas.map(async (replica, i) => {
      const id = String(ids[i % ids.length]);
      // Repeats the command CLUSTER REPLICATE, because it fails until the replica knows its primary.
      while (!(await fleet.call(replica, 'CLUSTER', 'REPLICATE', id).then(Boolean, () => false))) {
        if (nowMs() > limitMs) throw notReady(`${replica.name} does not know its primary`);
        await delay(pollMs);
      }
    }),
  );
  for (;;) {
    const problem = await findClusterProblem(fleet);
    if (problem === null) break;
    if (nowMs() > limitMs) throw notReady(problem);
    await delay(pollMs);
  }
  await Promise.all(
    primaries.map(async (primary, i) => {
      const count = replicas.filter((_, at) => at % primaries.length === i).length;
      // A cluster does not replicate the messages of PUBLISH. FLUSHDB deletes nothing, because the servers are new.
      if (count > 0 && (await followingReplicas(await fleet.admin(primary), count, limitMs, ['FLUSHDB'])) < count)
        throw notReady(`${primary.name} does not send its writes to all of its replicas`);
    }),
  );
}

/**
 * Returns the reason why the Redis Cluster is not ready, or null if it is ready. Extra replicas are allowed. Checks
 * that need a forbidden command are skipped.
 */
export async function findClusterProblem(fleet: Fleet): Promise<string | null> {
  const problems = await Promise.all(fleet.members.map((member) => findServerProblem(fleet, member)));
  return problems.find((problem) => problem !== null) ?? null;
}

async function findServerProblem(fleet: Fleet, member: Member): Promise<string | null> {
  const { members } = fleet;
  const admin = await fleet.admin(member);
  const state = parseInfo((await callIfAllowed(admin, 'CLUSTER', 'INFO')) ?? '').get('cluster_state');
  if (state !== undefined && state !== 'ok')
    return `${member.name} reports the cluster state "${state}" instead of "ok"`;
  const nodes = await callIfAllowed(admin, 'CLUSTER', 'NODES');
  for (const [kind, flag] of nodes === undefined ? [] : Object.entries({ master: 'master', replica: 'slave' })) {
    const listed = members.filter((one) => one.kind === kind).length;
    const known = String(nodes).match(new RegExp(`^\\S+ \\S+ (myself,)?${flag} `, 'gm'))?.length ?? 0;
    if (kind === 'master' ? known !== listed : known < listed)
      return `${member.name} knows ${known} ${kind === 'master' ? 'primaries' : 'replicas'} in the cluster, but ${listed} are expected`;
  }
  if (member.kind === 'replica' && (await reportedRoleOf(admin)).isLinked === false)
    return `${member.name} is not connected to its primary`;
  return null;
}

function notReady(problem: string): LockbenchError {
  return new LockbenchError(
    'SERVER_FAILED',
    `the Redis Cluster is not ready after ${readyLimitMs / 1000} s: ${problem}`,
    'Each server also uses the port that is 10000 higher than its own port. Check that no firewall blocks it.',
  );
}
