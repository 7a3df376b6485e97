import { randomUUID } from 'node:crypto';
import { witnessSuffix } from '../../base/run-keys.js';
import type { Admin } from '../../servers/admin-commands.js';
import { openEtcdAdmin, type EtcdAdmin } from './etcd-admin.js';
import type { AdminCommands } from '../../servers/admin-commands.js';

/**
 * Labels for the report that describe etcd's durability. By default, etcd confirms a write when a majority of the nodes
 * has synced it to disk. With the etcd option `--unsafe-no-fsync`, the nodes do not wait for their disks.
 */
export const synced = 'quorum fsync';
export const unsynced = 'quorum, not synced';

/**
 * Lease in seconds of the test keys that lockbench writes to detect data loss or missing permissions. The lease removes
 * a key if lockbench is killed before it can clean up.
 */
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
    async leaseRules(admin) {
      // Requests a lease of 1 s to learn the server's minimum, which depends on its election timeout.
      const { lease, ttlSeconds } = await asEtcd(admin).grant(1);
      // Errors are ignored, because this short lease may have expired already.
      await asEtcd(admin)
        .revoke(lease)
        .catch(() => {});
      return { minMs: ttlSeconds * secondMs, maxMs: Infinity, stepMs: secondMs, delayMs: expiryDelayMs };
    },
    async openChangeDetector(name, admin) {
      // All nodes share their data, so each detector needs a key of its own.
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
