/**
 * Inspects ZooKeeper servers. Each lock is a znode (a node in ZooKeeper's tree). The holder and each waiting client own
 * one child of this znode. The znode itself still exists when the lock is free.
 */
import type { Admin, AdminCommands } from '../../servers/admin-commands.js';
import { openZookeeperAdmin } from './zookeeper-admin.js';
import { modeIn } from './zookeeper-four-letter-words.js';
import { childrenOf, lockName, queueOf } from './zookeeper-locks.js';
import type { LeaseRules } from '../../servers/lease-rules.js';

const settingNames = ['tickTime', 'initLimit', 'syncLimit', 'minSessionTimeout', 'maxSessionTimeout'] as const;

/**
 * Returns the administrative operations for ZooKeeper servers.
 * @param durability Label for the report, such as "quorum fsync". The caller must supply it, because ZooKeeper does not
 *   report this setting.
 */
export function zookeeperAdminCommands(durability: string): AdminCommands {
  return {
    openAdmin: openZookeeperAdmin,
    ping: (admin) => admin.call('WORD', 'ruok'),
    // Ignores the holder's token, because not every lock implementation writes it to ZooKeeper.
    storesLock: async (name, _, admin) => (await queueOf(name, admin)).length > 0,
    async facts(admin) {
      const about = String(await admin.call('WORD', 'srvr'));
      const configuration = String(await admin.call('WORD', 'conf'));
      const settings = settingNames.map((name) => [name, fieldIn(configuration, name)] as const);
      const mode = modeIn(about) ?? 'not serving';
      return {
        version: `ZooKeeper ${/^Zookeeper version: ([\d.]+)/m.exec(about)?.[1] ?? 'of unknown version'}`,
        mode,
        settings: {
          ...Object.fromEntries(settings),
          durability: mode === 'standalone' ? durability.replace(/^quorum,? /, '') : durability,
        },
      };
    },
    cpuMs: () => Promise.resolve(NaN),
    leads: async (admin) => ['leader', 'standalone'].includes(String(await admin.call('ROLE'))),
    // This command opens a session, which a majority must store.
    askQuorum: (_, admin) => admin.call('TIMEOUT', 1000),
    leaseRules,
    async openChangeDetector(key, admin) {
      const path = `/${encodeURIComponent(key)}-`;
      let node = String(await (await admin()).call('CREATE', path));
      return {
        async look() {
          const link = await admin();
          if ((await link.call('OWNER', node)) !== null) return null;
          node = String(await link.call('CREATE', path));
          // A missing test znode does not prove data loss. The znode is ephemeral, so it also disappears if lockbench's
          // own session times out.
          return {
            describe: (server) =>
              `lockbench's marker node disappeared from ${server}, so locks may also have disappeared`,
            kind: 'doubts',
          };
        },
        remove: async () => {
          await (await admin()).call('DELETE', node);
        },
      };
    },
    async keysWith(prefix, admin) {
      const left: string[] = [];
      for (const lock of await locksWith(prefix, admin))
        for (const node of await childrenOf(lock, admin)) left.push(`${lockName(lock.slice(1))}/${node}`);
      return left;
    },
    async removeKeysWith(prefix, admin) {
      for (const lock of await locksWith(prefix, admin)) {
        for (const node of await childrenOf(lock, admin)) await admin.call('DELETE', `${lock}/${node}`);
        await admin.call('DELETE', lock);
      }
    },
  };
}

/** ZooKeeper's time unit, `tickTime`. This value comes from ZooKeeper's sample configuration. */
const usualTickMs = 2_000;
/** A very short and a very long session timeout, in ms. Requesting them reveals the server's minimum and maximum. */
const [shortSessionMs, longSessionMs] = [100, 86_400_000];
/**
 * Maximum number of ticks until ZooKeeper closes an expired session. ZooKeeper checks sessions once per tick. A cluster
 * can take half a tick longer, because followers report to the leader with a delay.
 */
const ticksOfDelay = { standalone: 1, cluster: 1.5 };

/**
 * Returns the server's minimum and maximum session timeout. Tries the command `conf` first. If `conf` is forbidden (the
 * default), opens test sessions instead.
 */
async function leaseRules(admin: Admin): Promise<LeaseRules> {
  const configuration = String(await admin.call('WORD', 'conf'));
  const setting = (name: string): number => Number(fieldIn(configuration, name));
  const minMs = setting('minSessionTimeout') || Number(await admin.call('TIMEOUT', shortSessionMs));
  const maxMs = setting('maxSessionTimeout') || Number(await admin.call('TIMEOUT', longSessionMs));
  // Estimates `tickTime` if the server does not report it. By default, the minimum session timeout is two ticks.
  const tickMs = setting('tickTime') || Math.max(minMs / 2, usualTickMs);
  const kind = (await admin.call('ROLE')) === 'standalone' ? 'standalone' : 'cluster';
  return { minMs, maxMs, stepMs: 1, delayMs: tickMs * ticksOfDelay[kind] };
}

async function locksWith(prefix: string, admin: Admin): Promise<readonly string[]> {
  const names = (await childrenOf('/', admin)).filter((name) => lockName(name).startsWith(prefix));
  return names.map((name) => `/${name}`);
}

function fieldIn(configuration: string, name: string): string {
  return new RegExp(`^${name}=(.*)$`, 'm').exec(configuration)?.[1] ?? 'unknown';
}
