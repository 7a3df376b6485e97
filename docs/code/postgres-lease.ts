// A lock in a PostgreSQL table, with fencing tokens, for data that two clients must never change. Write it in `fenced`.
// Each process pools 32 connections to DATABASE_URL (PostgreSQL 13+, also behind PgBouncer): 4 to acquire
// locks, 4 to renew and release them, and one for each running `fenced`, up to 24. Only these 24 can be the app's own
// (`usePool`), because a full pool would stop the renewal. Further calls of `fenced` wait up to 10 s, and then fail.
// In `fenced`, a job must write through its `client`, and await each statement (no callbacks or cursors). It may use
// savepoints. It must not send COMMIT, ROLLBACK or a SET without LOCAL, or wait for another `fenced`. The client
// refuses statements after the job.
// It needs READ COMMITTED, the default. On a higher level, `fenced` fails with error 40001 after a renewal.
// A job can lose its lock if a COMMIT takes more than half of the TTL, or if the server has no connection left. A silent
// connection delays the renewal by 5 s, so only a TTL of 40 s or more survives it if all four go silent at once.
// A process that freezes while it sends a statement keeps its rows locked until it goes on or ends.
// Failover: running transactions fail, and new calls connect again. After `CommitUnknown`, read the data before you
// repeat a write. This database must not fail over to an asynchronous replica: two jobs can then run, and tokens can
// go backwards. A jump of the server's clock also lets two jobs run, and only `fenced` protects the data then.
// While the only synchronous replica is down, all writes stop. Each timed-out commit then leaves a connection on the
// server, beyond the 32, until the database refuses new clients. Cancelling such a commit forfeits its replication.
import type { Work } from './pg.js';
import { ConfigError, closePools, createTable, inTime, pg, poolFor, sqlState, transaction } from './pg.js';

/** Creates the table, or copy the statement into a migration. Never delete a row: its token would begin again. */
export async function setup(): Promise<void> {
  await createTable(`CREATE TABLE IF NOT EXISTS leases (
    name text PRIMARY KEY, owner uuid NOT NULL, fence bigint NOT NULL, ends_at timestamptz NOT NULL)`);
}

/**
 * Sends a statement and its time limits in one message, so that they also hold behind a pooler, and the server gives up
 * before the client does. Such a message cannot have parameters, so the values are escaped.
 */
async function ask(purpose: 'take' | 'keep', statement: string, values: unknown[]) {
  const text = statement.replace(/\$(\d)/g, (_, n) => pg.Client.prototype.escapeLiteral(String(values[n - 1])));
  const limits = `SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
    SET LOCAL lock_timeout = '1s'; SET LOCAL statement_timeout = '4s'`;
  const results: unknown = await poolFor(purpose, 4).query(inTime(`${limits}; ${text}`));
  return (results as { rows: { fence: string | null }[] }[]).pop()?.rows[0];
}

const endOfLease = "clock_timestamp() + $3::int * interval '1 millisecond'";
const isHeld = 'name = $1 AND owner = $2 AND ends_at > clock_timestamp()';
/** The running attempts of this process. Waiters share them, so that a backlog does not overload the server. */
const attempts = new Map<string, Promise<unknown>>();
/** The renewals that wait for their row. New commits wait for them, because overlapping ones would never free it. */
const blockedRenewals = new Map<string, Promise<unknown>>();
/** Slows waiters down, because an attempt costs almost as much as a transaction. */
const refused = () => new Promise<null>((resolve) => setTimeout(resolve, 50, null));

export const store = {
  async take(name: string, owner: string, ttlMs: number) {
    const running = attempts.get(name);
    if (running) return running.then(refused);
    // The first WHERE keeps a waiter from locking the row of a holder, and from waiting for the row.
    const take = `INSERT INTO leases SELECT $1, $2, 1, ${endOfLease} WHERE NOT EXISTS (SELECT FROM leases WHERE name = $1)
        OR EXISTS (SELECT FROM leases WHERE name = $1 AND ends_at < clock_timestamp() FOR UPDATE SKIP LOCKED)
      ON CONFLICT (name) DO UPDATE SET owner = $2, fence = leases.fence + 1, ends_at = ${endOfLease}
      WHERE leases.ends_at < clock_timestamp() RETURNING fence::text`;
    const attempt = ask('take', take, [name, owner, ttlMs]).finally(() => attempts.delete(name));
    attempts.set(name, attempt);
    const row = await attempt;
    return row?.fence ? { name, owner, ttlMs, fence: BigInt(row.fence) } : refused();
  },
  async extend(name: string, owner: string, ttlMs: number) {
    const extend = `WITH renewed AS (UPDATE leases SET ends_at = ${endOfLease}
        WHERE name = (SELECT name FROM leases WHERE ${isHeld} FOR UPDATE SKIP LOCKED) RETURNING fence)
      SELECT (SELECT fence FROM renewed) FROM leases WHERE ${isHeld}`;
    const attempt = () => ask('keep', extend, [name, owner, ttlMs]);
    // A renewal begins after a third of the TTL, so this is almost the rest of the lease.
    const deadline = performance.now() + 0.6 * ttlMs;
    let row = await attempt();
    const retry = async () => {
      while (row?.fence === null && performance.now() < deadline) row = await refused().then(attempt);
    };
    const blocked = retry().finally(() => blockedRenewals.delete(name));
    blockedRenewals.set(name, blocked);
    await blocked;
    if (row?.fence === null) throw new Error('another transaction, such as a slow COMMIT, has locked its row');
    return row !== undefined;
  },
  release: (name: string, owner: string) =>
    ask('keep', "UPDATE leases SET ends_at = '-infinity' WHERE name = $1 AND owner = $2", [name, owner]),
  /** True for a bad name (22, 54), login (28), database (3D), table or privilege (42). */
  isPermanent: (error: unknown) =>
    error instanceof ConfigError || /^(22|28|3D|42|54)/.test(sqlState(error) ?? '') || /password|SASL/.test(`${error}`),
  close: closePools,
};

/**
 * Runs `write` in a transaction, which commits only if no newer holder has had the lock.
 * @param limitMs The longest time for `write`, which is then rolled back.
 *   A statement that is running is not cancelled: it has the same limit, and keeps its rows locked until it ends
 */
export async function fenced<T>(
  lease: { name: string; fence: bigint; owner?: string; ttlMs?: number; signal?: AbortSignal },
  write: Work<T>,
  limitMs = 30_000,
): Promise<T> {
  const isLatest = 'SELECT FROM leases WHERE name = $1 AND fence = $2 AND owner = coalesce($3, owner)';
  const checkedWrite: Work<T> = async (client) => {
    const check = async (statement: string) => {
      const { rowCount } = await client.query(statement, [lease.name, lease.fence, lease.owner]);
      if (rowCount === 0) throw new Error(`another client has had the lock ${lease.name} in the meantime`);
    };
    await check(isLatest);
    const result = await write(client);
    await blockedRenewals.get(lease.name)?.catch(() => {});
    // Nobody gets the lock from here until the COMMIT. Locking the row earlier would block the renewal.
    await check(`${isLatest} FOR SHARE`);
    return result;
  };
  // If this machine vanishes, the server unlocks the rows of the job after the TTL.
  return transaction(checkedWrite, limitMs, lease.ttlMs, lease.signal);
}
