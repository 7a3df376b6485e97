/**
 * Checks that the servers in `--redis` have the roles that the benchmark needs, such as primary and replica. Hosted
 * services and ACLs often hide this information. In that case, lockbench writes a test key and checks on which servers
 * it appears.
 */
import { randomBytes } from 'node:crypto';
import { delay, nowMs } from '../../base/clock.js';
import { witnessSuffix } from '../../base/run-keys.js';
import { LockbenchError } from '../../contract/index.js';
import type { ServerSettings } from '../../servers/backend-servers.js';
import type { Fleet, Member } from '../../servers/fleet.js';
import { addressText, callIfAllowed, isRefusal } from './admin.js';
import { findClusterProblem, isCluster } from './redis-cluster.js';
import { infoOf, modeIn, reportedRoleOf, serverInfoOf } from './redis-facts.js';

const orderHint =
  'For Redlock, list independent masters in --redis. For a lock with replicas, list the primary first, then ' +
  'its replicas, then the sentinels. docker-compose.yml has examples. ' +
  'For a Redis Cluster, list all primaries first, then all replicas.';

/** Number of test keys to read when checking whether a Redis Cluster has only one shard. */
const sampledKeys = 256;
const nameBytes = 4;
/** Expiry of a test key in ms, in case this run is killed before it deletes the key. */
const expiryMs = 60_000;
/** Maximum time in ms for a test key to arrive on a replica. */
const copyLimitMs = 2_000;
const pollMs = 5;

type Settings = Pick<ServerSettings, 'keyPrefix' | 'note'>;

export async function verifyExternal(fleet: Fleet, sentinels: Fleet, settings: Settings): Promise<void> {
  await verifyMembers(fleet, settings);
  if (isCluster(fleet)) {
    const problem = await findClusterProblem(fleet);
    if (problem !== null) throw wrongServers(problem);
  } else {
    await verifyIndependent(fleet, settings);
    await verifyReplicas(fleet, settings);
  }
  await verifyMembers(sentinels, settings);
}

async function verifyMembers(fleet: Fleet, settings: Settings): Promise<void> {
  // Connects to one server after the other, so that the error names the first server that does not answer.
  for (const member of fleet.members) await fleet.admin(member);
  for (const member of fleet.members) await verifyRole(fleet, member, settings);
  await verifyDistinct(fleet);
}

async function verifyRole(fleet: Fleet, member: Member, { keyPrefix }: Settings): Promise<void> {
  const admin = await fleet.admin(member);
  const mode = modeIn(await serverInfoOf(admin));
  const mayBeCluster = mode === 'cluster' || mode === 'unknown';
  if (member.inRedisCluster === true && !mayBeCluster)
    throw wrongServers(`${nameOf(member)} does not belong to a Redis Cluster, but --topology redis-cluster is set`);
  const { role, isLinked } = await reportedRoleOf(admin);
  const expected = member.kind === 'replica' ? 'slave' : member.kind;
  if (role !== null && role !== expected)
    throw wrongServers(`${nameOf(member)} must be a ${member.kind}, but its role is "${role}"`);
  if (member.kind === 'replica' && isLinked === false)
    throw wrongServers(`${nameOf(member)} is not connected to its primary`);
  if (member.kind === 'master' && member.inRedisCluster !== true && mayBeCluster)
    await verifyOnlyShard(fleet, member, keyPrefix);
}

/**
 * Checks that a Redis Cluster has only one shard, so that clients can use it like a single server. The command CLUSTER
 * may be forbidden, so this check reads many keys and looks for MOVED errors.
 */
async function verifyOnlyShard(fleet: Fleet, member: Member, keyPrefix: string): Promise<void> {
  const answers = await Promise.allSettled(
    Array.from({ length: sampledKeys }, (_, i) => fleet.call(member, 'GET', `${keyPrefix}${i}${witnessSuffix}`)),
  );
  const errors = answers.flatMap((answer) => (answer.status === 'rejected' ? (answer.reason as Error).message : []));
  if (errors.some((message) => message.startsWith('MOVED ')))
    throw wrongServers(
      `${nameOf(member)} belongs to a Redis Cluster with several shards. To test a lock from your own file on it, add --topology redis-cluster`,
    );
  const down = errors.find((message) => message.startsWith('CLUSTERDOWN '));
  if (down !== undefined)
    throw new LockbenchError(
      'WRONG_ROLE',
      `${nameOf(member)} belongs to a Redis Cluster that is down: ${down}`,
      'Each of the 16384 hash slots needs a running primary. The Redis command CLUSTER INFO shows how many have one.',
    );
}

async function fieldOfEach(fleet: Fleet, section: string, name: string): Promise<readonly (string | undefined)[]> {
  return Promise.all(fleet.members.map(async (member) => (await infoOf(await fleet.admin(member), section)).get(name)));
}

/** Rejects if the same server is listed twice, because it would then have two votes in a quorum. */
async function verifyDistinct(fleet: Fleet): Promise<void> {
  const runIds = await fieldOfEach(fleet, 'server', 'run_id');
  const ids = fleet.members.map(({ endpoint }, i) => runIds[i] ?? addressText(endpoint));
  for (const [i, id] of ids.entries())
    if (ids.indexOf(id) < i) throw listedTwice(fleet.members[i]!, fleet.members[ids.indexOf(id)]!);
}

/**
 * Rejects if one Redis primary is listed under two addresses. Runs only if a server hides its `run_id`: writes a test
 * key to each primary, and looks for the key on the others.
 */
async function verifyIndependent(fleet: Fleet, settings: Settings): Promise<void> {
  const masters = fleet.members.filter(({ kind }) => kind === 'master');
  if (masters.length < 2 || !(await fieldOfEach(fleet, 'server', 'run_id')).includes(undefined)) return;
  for (const [i, master] of masters.slice(0, -1).entries())
    await withTestKey(fleet, master, settings, 'that no server is listed twice', async (isOn) => {
      for (const other of masters.slice(i + 1)) if (await isOn(other)) throw listedTwice(other, master);
    });
}

/**
 * Checks that all replicas belong to the first server. Compares replication IDs and not addresses, because one server
 * can have several addresses.
 */
async function verifyReplicas(fleet: Fleet, settings: Settings): Promise<void> {
  const ids = await fieldOfEach(fleet, 'replication', 'master_replid');
  for (const [i, member] of fleet.members.entries()) {
    if (member.kind !== 'replica') continue;
    const primary = fleet.members[0]!;
    const notReplica = (why: string): LockbenchError =>
      wrongServers(`${nameOf(member)} is not a replica of ${nameOf(primary)}: ${why}`);
    if (ids[0] !== undefined && ids[i] !== undefined) {
      if (ids[i] !== ids[0]) throw notReplica('their replication IDs (master_replid) differ');
      continue;
    }
    await withTestKey(fleet, primary, settings, `that ${nameOf(member)} replicates the primary`, async (isOn) => {
      const untilMs = nowMs() + copyLimitMs;
      while (!(await isOn(member))) {
        if (nowMs() > untilMs) throw notReplica(`a new key did not arrive there within ${copyLimitMs / 1000} s`);
        await delay(pollMs);
      }
    });
  }
}

/**
 * Writes a temporary key to one server, calls `check`, and deletes the key. A refused command causes only a warning.
 * @param what The end of the warning "lockbench could not check ...".
 * @param check Can call `isOn(other)` to look for the key on another server.
 */
async function withTestKey(
  fleet: Fleet,
  member: Member,
  { keyPrefix, note }: Settings,
  what: string,
  check: (isOn: (other: Member) => Promise<boolean>) => Promise<void>,
): Promise<void> {
  const key = keyPrefix + randomBytes(nameBytes).toString('hex') + witnessSuffix;
  try {
    await fleet.call(member, 'SET', key, 1, 'PX', expiryMs);
    await check(async (other) => (await fleet.call(other, 'GET', key)) !== null);
  } catch (error) {
    if (!isRefusal(error)) throw error;
    note?.(`lockbench could not check ${what}: ${error.message}`);
  } finally {
    await callIfAllowed(await fleet.admin(member), 'DEL', key);
  }
}

function listedTwice(member: Member, other: Member): LockbenchError {
  return wrongServers(
    `${nameOf(member)} and ${nameOf(other)} are the same server, but each server may be listed only once`,
  );
}

function nameOf(member: Member): string {
  return `${member.name} (${addressText(member.endpoint)})`;
}

function wrongServers(text: string): LockbenchError {
  return new LockbenchError('WRONG_ROLE', text, orderHint);
}
