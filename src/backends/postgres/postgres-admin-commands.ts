import { delay, nowMs } from '../../base/clock.js';
import { unlessForbidden, type Admin, type AdminCommands } from '../../servers/admin-commands.js';
import { LockbenchError, type Reply } from '../../contract/index.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { heldLeases, leaseTableOf, removeLeases } from './postgres-lease-table.js';
import { heldBy, sessionsOfLock } from './postgres-locks.js';
import { openSession } from './postgres-session.js';

const settingNames = ['fsync', 'synchronous_commit', 'full_page_writes', 'wal_writer_delay', 'max_connections'];

/** Maximum time in ms to wait until the server has released the locks of closed connections. */
const releaseWaitMs = 500;
const pollMs = 10;

/** Reads the server's start time and the number of killed sessions. Before PostgreSQL 14, this number is always 0. */
const sessionsEnded = `SELECT pg_postmaster_start_time()::text,
  coalesce((to_jsonb(stat) ->> 'sessions_killed')::int, 0)
  FROM pg_stat_database AS stat WHERE datname = current_database()`;

/**
 * Returns the server's start time and the number of sessions that administrators have terminated. Sessions that
 * lockbench itself terminated, for example to inject a fault, are not counted.
 */
async function readCounters(admin: Admin): Promise<{ readonly startedAt: string; readonly ended: number }> {
  const [[startedAt, ended]] = (await admin.call(sessionsEnded)) as unknown as readonly [readonly [string, number]];
  return { startedAt, ended: ended - (admin as PostgresAdmin).endedSessions };
}

export const postgresAdminCommands: AdminCommands = {
  openAdmin: openPostgresAdmin,
  ping: (admin) => admin.call('SELECT 1'),
  async storesLock(name, _, admin) {
    const sessions = (await admin.call(sessionsOfLock, name)) as readonly Reply[];
    return sessions.length > 0 || (await heldLeases(tableOf(admin), name, admin)).includes(name);
  },
  async facts(admin) {
    const setting = async (name: string): Promise<string> => {
      const rows = await unlessForbidden(admin.call('SELECT current_setting($1)', name));
      return (rows as unknown as readonly [readonly [string]] | null)?.[0][0] ?? 'unknown';
    };
    const [[standby]] = (await admin.call('SELECT pg_is_in_recovery()')) as unknown as readonly [readonly [number]];
    const [version, ...values] = await Promise.all(['server_version', ...settingNames].map(setting));
    const settings = Object.fromEntries(settingNames.map((name, i) => [name, values[i]!]));
    return {
      version: `PostgreSQL ${version!.split(' ')[0]}`,
      mode: standby === 1 ? 'standby' : 'primary',
      settings: { ...settings, durability: durabilityIn(settings) },
    };
  },
  cpuMs: () => Promise.resolve(NaN),
  async openChangeDetector(_, admin) {
    const before = await readCounters(await admin());
    return {
      async look() {
        const now = await readCounters(await admin());
        if (now.startedAt !== before.startedAt)
          return { describe: (server) => `${server} was restarted`, kind: 'changes' };
        // Killed sessions cause only a warning, because they may have belonged to other programs.
        return now.ended > before.ended
          ? {
              describe: (server) =>
                `an administrator closed client connections on ${server}, perhaps also those of this run`,
              kind: 'doubts',
            }
          : null;
      },
      remove: () => Promise.resolve(),
    };
  },
  async keysWith(keyPrefix, admin) {
    const untilMs = nowMs() + releaseWaitMs;
    for (;;) {
      const found = await heldBy(keyPrefix, admin);
      const leases = await heldLeases(tableOf(admin), keyPrefix, admin);
      if (found.length + leases.length === 0 || nowMs() > untilMs)
        return [
          ...found.map(([pid, lock]) => `advisory lock ${lock} (still held by the PostgreSQL process ${pid})`),
          ...leases,
        ];
      await delay(pollMs);
    }
  },
  async removeKeysWith(keyPrefix, admin) {
    await removeLeases(tableOf(admin), keyPrefix, admin);
    for (const [pid] of await heldBy(keyPrefix, admin)) await admin.call('SELECT pg_terminate_backend($1::int)', pid);
  },
};

function durabilityIn({ fsync, synchronous_commit: commit }: Readonly<Record<string, string>>): string {
  if (fsync === 'unknown') return 'unknown';
  if (fsync !== 'on') return 'none';
  return commit === 'off' ? 'fsync every second' : 'fsync';
}

interface PostgresAdmin extends Admin {
  readonly endedSessions: number;
  readonly leaseTable: string;
}

function tableOf(admin: Admin): string {
  return (admin as PostgresAdmin).leaseTable;
}

/**
 * Opens a connection for administration, not for locks. Its method `call` runs an SQL statement, and returns a list of
 * rows.
 */
async function openPostgresAdmin(endpoint: NodeEndpoint, timeoutMs: number): Promise<PostgresAdmin> {
  const session = await openSession(endpoint, timeoutMs, 'lockbench', {
    meter: { commands: 0, roundTrips: 0 },
    failed: () => {},
  });
  let closing = false;
  let endedSessions = 0;
  return {
    leaseTable: leaseTableOf(endpoint),
    get endedSessions() {
      return endedSessions;
    },
    async call(name, ...values) {
      const { failure, rows } = await session.query(name, values, timeoutMs);
      if (failure?.code === 'NOPERM' || failure?.code === 'READONLY')
        throw new LockbenchError(
          'NO_PERMISSION',
          `PostgreSQL rejected a statement that lockbench sent: ${failure.message}`,
        );
      if (failure !== null) throw new Error(failure.message);
      const replies = rows.map((row) => row.map((value) => (typeof value === 'string' ? value : toReply(value))));
      if (name.includes('pg_terminate_backend')) endedSessions += replies.filter(([ended]) => ended === 1).length;
      return replies;
    },
    onLost: (listener) =>
      void session.onLost(() => {
        if (!closing) listener();
      }),
    close() {
      closing = true;
      session.end();
    },
  };
}

function toReply(value: bigint | number | boolean | null): Reply {
  return typeof value === 'bigint' ? String(value) : typeof value === 'boolean' ? Number(value) : value;
}

/** Returns the process id of each client connection, without lockbench's own. */
export async function clientIds(admin: Admin): Promise<readonly string[]> {
  const query = `SELECT pid::text FROM pg_stat_activity
    WHERE backend_type = 'client backend' AND state IS NOT NULL AND application_name <> 'lockbench'`;
  return ((await admin.call(query)) as unknown as readonly (readonly [string])[]).map(([pid]) => pid);
}
