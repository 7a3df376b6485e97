import { randomBytes } from 'node:crypto';
import { nowMs } from '../../base/clock.js';
import { LockbenchError } from '../../contract/index.js';
import { hostNameOf, type BackendServers } from '../../servers/backend-servers.js';
import type { AdminCommands } from '../../servers/admin-commands.js';
import type { Fleet } from '../../servers/fleet.js';
import { giveToServerUser, reachableBinary } from '../../servers/server-user.js';
import { callIfAllowed, openAdmin, ping } from './admin.js';
import { keysWith, removeKeysWith, storesLock } from './keys.js';
import { OtherRuns } from './other-runs.js';
import { findRedis, noRedis } from './redis-binary.js';
import { formCluster, isCluster } from './redis-cluster.js';
import { verifyExternal } from './redis-external.js';
import { clusterProgram, redisProgram, redisSettings, sentinelProgram } from './redis-process.js';
import { cpuMsIn, infoOf, modeIn, serverInfoOf, settingIn, settingNames, versionIn } from './redis-facts.js';
import { connectedReplicas, followingReplicas } from './replicas.js';
import { openRedisWitness } from './redis-witness.js';
import { roleOf } from './sentinels.js';
import { clientListing } from './redis-clients.js';

const port = 6379;
const passwordBytes = 16;

const adminCommands: AdminCommands = {
  openAdmin,
  ping,
  storesLock,
  async facts(admin) {
    const setting = (name: string): Promise<string> =>
      admin.call('CONFIG', 'GET', name).then(settingIn, () => 'unknown');
    const info = await serverInfoOf(admin);
    const values = await Promise.all(settingNames.map(setting));
    const settings = Object.fromEntries(settingNames.map((name, i) => [name, values[i]!]));
    // Managed services disable CONFIG, and their default eviction policy can evict a lock.
    if (settings['maxmemory-policy'] === 'unknown')
      settings['maxmemory-policy'] = (await infoOf(admin, 'memory')).get('maxmemory_policy') ?? 'unknown';
    return { version: versionIn(info), mode: modeIn(info), settings };
  },
  cpuMs: async (admin) => cpuMsIn(await infoOf(admin, 'cpu')),
  openChangeDetector: openRedisWitness,
  keysWith: (prefix, admin) => keysWith(prefix, admin),
  removeKeysWith,
};

export const redisServers: BackendServers = {
  option: '--redis',
  adminCommands,
  findProcesses(persistence) {
    const binary = findRedis();
    if (binary === null)
      return { missing: "there is no redis-server or valkey-server on PATH or in lockbench's cache folder" };
    return {
      adminCommands: { ...adminCommands, ...clientListing },
      async programs(roles, runFolder, peers) {
        const reachable = await reachableBinary(binary, giveToServerUser(runFolder), runFolder);
        if (peers?.hasZones && roles.some(({ kind }) => kind !== 'master'))
          return (await import('./redis-zones.js')).programsInZones(reachable, persistence, roles, peers);
        return roles.map(({ kind, inRedisCluster, timerMs }) => {
          if (kind === 'sentinel') return sentinelProgram(reachable, timerMs);
          if (inRedisCluster === true) return clusterProgram(reachable, persistence, timerMs);
          return redisProgram(reachable, { persistence, isReplica: kind === 'replica' });
        });
      },
    };
  },
  containers({ image, persistence }) {
    // The server in the container needs a password, because other machines can connect to its port.
    const password = randomBytes(passwordBytes).toString('hex');
    return {
      adminCommands: { ...adminCommands, ...clientListing },
      image,
      otherImage: 'To use another image, set --image',
      port,
      login: { password },
      container: (role, [primary]) => ({
        // The program name is omitted, because the entry point of the official Docker images adds it.
        command: [
          ...redisSettings(persistence),
          '--requirepass',
          password,
          '--masterauth',
          password,
          ...(role.kind === 'replica' ? ['--replicaof', hostNameOf(primary!), String(port)] : []),
        ],
        readyLine: [/Ready to accept connections/, 1],
      }),
    };
  },
  async settle(fleet, areNew) {
    if (!isCluster(fleet)) await awaitReplicas(fleet, areNew);
    else if (areNew) await formCluster(fleet);
  },
  verify: verifyExternal,
  roleOf,
  watchOtherRuns: ({ note, keyPrefix, sharedKeyPrefixes = [] }) =>
    note === undefined ? null : new OtherRuns({ keyPrefix, sharedKeyPrefixes, note }),
  unavailable: noRedis,
};

const readyLimitMs = 10_000;

/**
 * Waits until all replicas are ready. On the user's servers, it writes nothing, and returns at once if WAIT is
 * forbidden.
 */
async function awaitReplicas(fleet: Fleet, areNew: boolean): Promise<void> {
  const [primary] = fleet.members;
  const replicas = fleet.members.filter((member) => member.kind === 'replica').length;
  if (primary === undefined || replicas === 0) return;
  const admin = await fleet.admin(primary);
  if (!areNew && (await callIfAllowed(admin, 'WAIT', 0, 1)) === undefined) return;
  const confirmed = await (areNew ? followingReplicas : connectedReplicas)(admin, replicas, nowMs() + readyLimitMs);
  if (confirmed >= replicas) return;
  throw new LockbenchError(
    'SERVER_FAILED',
    `after ${readyLimitMs / 1000} s, only ${confirmed} of ${replicas} replicas had synced with the primary`,
    'Look for errors in the logs of the replicas. The primary may refuse their connections, or its data may ' +
      'be too large to copy in this time.',
  );
}
