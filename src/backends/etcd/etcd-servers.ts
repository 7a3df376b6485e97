import { randomBytes } from 'node:crypto';
import { ownVariable } from '../../base/own-variable.js';
import { hasBuiltInLock, hostNameOf, type BackendServers } from '../../servers/backend-servers.js';
import type { Role } from '../../servers/roles.js';
import { giveToServerUser, reachableBinary } from '../../servers/server-user.js';
import { canSkipFsync, etcdVersion, findEtcd, noEtcd } from './etcd-binary.js';
import { createTestKey, etcdAdminCommands, synced, unsynced, asEtcd } from './etcd-admin-commands.js';
import { etcdPrograms, timerSettings } from './etcd-process.js';
import { LockbenchError } from '../../contract/index.js';
import type { Fleet, Member } from '../../servers/fleet.js';
import { delay, nowMs } from '../../base/clock.js';

const usualImage = 'quay.io/coreos/etcd:v3.7.4';
const clientPort = 2379;
const peerPort = 2380;
const tokenBytes = 8;

export const etcdServers: BackendServers = {
  option: '--etcd',
  adminCommands: etcdAdminCommands(`${synced} (assumed)`),
  findProcesses(persistence) {
    const binary = findEtcd();
    if (binary === null) return { missing: "there is no etcd on PATH or in lockbench's cache folder" };
    // etcd cannot run without writing to disk, so `--persistence none` only turns off fsync.
    const withoutFsync = persistence === 'none' && canSkipFsync(etcdVersion(binary));
    return {
      adminCommands: etcdAdminCommands(withoutFsync ? unsynced : synced),
      async programs(roles, runFolder, peers) {
        const reachable = await reachableBinary(binary, giveToServerUser(runFolder), runFolder);
        return etcdPrograms(reachable, roles, withoutFsync, peers);
      },
    };
  },
  containers() {
    const token = `lockbench-${randomBytes(tokenBytes).toString('hex')}`;
    return {
      adminCommands: etcdAdminCommands(synced),
      image: ownVariable('BENCH_ETCD_IMAGE') ?? usualImage,
      otherImage: 'To use another image, set BENCH_ETCD_IMAGE',
      // Warning: etcd has no passwords by default, so everyone who can reach this port can change the data.
      port: clientPort,
      container: (role, roles) => ({
        command: [
          'etcd',
          `--name=${hostNameOf(role)}`,
          `--listen-client-urls=http://0.0.0.0:${clientPort}`,
          `--advertise-client-urls=http://${hostNameOf(role)}:${clientPort}`,
          `--listen-peer-urls=http://0.0.0.0:${peerPort}`,
          `--initial-advertise-peer-urls=${peerUrlOf(role)}`,
          `--initial-cluster=${roles.map((one) => `${hostNameOf(one)}=${peerUrlOf(one)}`).join(',')}`,
          `--initial-cluster-token=${token}`,
          ...Object.entries(timerSettings(role)).map(([name, ms]) => `--${name}=${ms}`),
        ],
        readyLine: [/ready to serve client requests/, 1],
      }),
    };
  },
  settle: awaitLeader,
  async leadFromFirst(fleet) {
    const admins = await Promise.all(fleet.members.map(async (member) => asEtcd(await fleet.admin(member))));
    const leader = await fleet.leader();
    if (leader) await admins[leader].moveLeader((await admins[0].status()).memberId);
    await awaitLeader(fleet);
  },
  async verify(fleet, _, settings) {
    await verifyEtcd(fleet);
    if (hasBuiltInLock(settings, 'etcd')) await verifyWrites(fleet, settings.keyPrefix);
  },
  unavailable: noEtcd,
};

function peerUrlOf(role: Role): string {
  return `http://${hostNameOf(role)}:${peerPort}`;
}

/**
 * Checks that the user has listed every server of one etcd cluster exactly once. Otherwise, lockbench would
 * miscalculate how many server failures the cluster tolerates.
 */
async function verifyEtcd(fleet: Fleet): Promise<void> {
  const seen = new Map<bigint, Member>();
  let cluster: bigint | null = null;
  for (const member of fleet.members) {
    const { clusterId, memberId } = await asEtcd(await fleet.admin(member)).status();
    const other = seen.get(memberId);
    if (other !== undefined) throw wrongNodes(`${nameOf(member)} and ${nameOf(other)} are the same etcd server`);
    seen.set(memberId, member);
    cluster ??= clusterId;
    if (clusterId !== cluster)
      throw wrongNodes(`${nameOf(member)} and ${nameOf(fleet.members[0]!)} belong to different etcd clusters`);
  }
  const [first] = fleet.members;
  if (first === undefined) return;
  const admin = asEtcd(await fleet.admin(first));
  const members = await admin.members();
  if (members.length !== seen.size)
    throw wrongNodes(`the etcd cluster has ${members.length} servers, but --etcd lists only ${seen.size} of them`);
  await awaitLeader(fleet);
}

/** Rejects if the cluster refuses writes, for example because it needs a login. */
async function verifyWrites(fleet: Fleet, keyPrefix: string): Promise<void> {
  const admin = asEtcd(await fleet.admin(fleet.members[0]!));
  const { lease } = await createTestKey(`${keyPrefix}test`, admin);
  await admin.revoke(lease);
}

function nameOf({ name, endpoint }: Member): string {
  return `${name} (${endpoint.host}:${endpoint.port})`;
}

function wrongNodes(text: string): LockbenchError {
  return new LockbenchError('WRONG_ROLE', text, 'In --etcd, list every server of one cluster exactly once.');
}

const leaderLimitMs = 10_000;
const pollMs = 10;

async function awaitLeader(fleet: Fleet): Promise<void> {
  const untilMs = nowMs() + leaderLimitMs;
  for (;;) {
    const leaders = await Promise.all(
      fleet.members.map((member) =>
        fleet
          .admin(member)
          .then(async (admin) => (await asEtcd(admin).status()).leader)
          .catch(() => 0n),
      ),
    );
    if (leaders[0] !== 0n && new Set(leaders).size === 1) return;
    if (nowMs() > untilMs) {
      throw new LockbenchError(
        'SERVER_FAILED',
        `the etcd servers did not elect a leader within ${leaderLimitMs / 1000} s`,
        'The servers may be unable to connect to each other, or this machine may be overloaded.',
      );
    }
    await delay(pollMs);
  }
}
