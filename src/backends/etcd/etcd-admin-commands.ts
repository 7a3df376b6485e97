import { randomUUID } from 'node:crypto';
import { witnessSuffix } from '../../base/run-keys.js';
import type { Admin, AdminCommands } from '../../servers/admin-commands.js';
import { openEtcdAdmin, type EtcdAdmin } from './etcd-admin.js';

/**
 * Labels that describe etcd's durability in the report. By default, a write must reach the disks of a majority of the
 * nodes. With `--unsafe-no-fsync`, etcd does not wait for the disks.
 */
export const synced = 'quorum fsync';
export const unsynced = 'quorum, not synced';

/** TTL in seconds of lockbench's test keys. The keys expire if lockbench is killed before it can delete them. */
const witnessSeconds = 60;
const secondMs = 1000;
/** etcd looks for expired leases twice per second. */
const expiryDelayMs = 500;

/**
 * Returns the administrative operations for etcd servers.
 * @param durability Label for the report, such as "quorum fsync". The caller must supply it, because etcd does not
 *   report this setting.
 */
export function etcdAdminCommands(durability: string): AdminCommands {
  return {
    openAdmin: openEtcdAdmin,
    ping: (admin) => asEtcd(admin).status(),
    storesLock: async (name, token, admin) =>
      (await asEtcd(admin).localKeysWith(name)).some((key) => token === null || key.includes(token)),
    async facts(admin) {
      const { version, leader, memberId } = await asEtcd(admin).status();
      return {
        version: `etcd ${version}`,
        mode: leader === memberId ? 'leader' : 'follower',
        settings: { durability },
      };
    },
    cpuMs: () => Promise.resolve(NaN),
    async leads(admin) {
      const { leader, memberId } = await asEtcd(admin).status();
      return leader === memberId;
    },
    askQuorum: (key, admin) => asEtcd(admin).revisionOf(key),
    async leaseRules(admin) {
      // Finds etcd's minimum lease TTL: if 1 s is too short, etcd grants its minimum instead.
      const { lease, ttlSeconds } = await asEtcd(admin).grant(1);
      // Errors are ignored, because this short lease may have expired already.
      await asEtcd(admin)
        .revoke(lease)
        .catch(() => {});
      return { minMs: ttlSeconds * secondMs, maxMs: Infinity, stepMs: secondMs, delayMs: expiryDelayMs };
    },
    async openChangeDetector(name, admin) {
      // Makes the test key unique, because all etcd nodes share their data and each node is checked separately.
      const key = name.replace(witnessSuffix, `:${randomUUID()}${witnessSuffix}`);
      let witness = await createTestKey(key, await admin());
      return {
        async look() {
          const etcd = asEtcd(await admin());
          await etcd.renew(witness.lease);
          if ((await etcd.revisionOf(key)) === witness.revision) return null;
          witness = await createTestKey(key, etcd);
          return {
            describe: (server) => `another program deleted keys or leases of this run on ${server}`,
            kind: 'changes',
          };
        },
        remove: async () => asEtcd(await admin()).revoke(witness.lease),
      };
    },
    keysWith: async (prefix, admin) => (await asEtcd(admin).keysWith(prefix)).map(displayName),
    removeKeysWith: (prefix, admin) => asEtcd(admin).removeKeysWith(prefix),
  };
}

/** Creates a key with a lease of its own. Revoke the lease to delete the key. */
export async function createTestKey(
  key: string,
  admin: Admin,
): Promise<{ readonly lease: bigint; readonly revision: bigint }> {
  const { lease } = await asEtcd(admin).grant(witnessSeconds);
  return { lease, revision: await asEtcd(admin).createKey(key, lease) };
}

export function asEtcd(admin: Admin): EtcdAdmin {
  return admin as EtcdAdmin;
}

/** Makes a key readable: replaces the NUL character between the lock's name and the holder's token by a slash. */
function displayName(key: string): string {
  return key.replaceAll('\0', '/');
}
