// Work that must never be done twice, such as a payment. This needs no lock: PostgreSQL refuses a second row with the
// same key. It does not put different keys in order: protect a balance with FOR UPDATE, or a conditional UPDATE.
// Each process pools 24 connections to DATABASE_URL (PostgreSQL 13+, also behind PgBouncer), or uses `usePool`.
// Each running job has one. Further jobs wait up to 10 s for a connection, and then fail without having run.
// A job must write through its `client`, and await each statement (no callbacks or cursors). It may use savepoints.
// It must not send COMMIT, ROLLBACK or a SET without LOCAL, or wait for another `once`. The client refuses statements
// after the job. A process that freezes while it sends a statement keeps its key and rows until it goes on or ends.
// Failover: running jobs fail, and new ones connect again. After any error, also `CommitUnknown`, call `once` again
// with the same key. An asynchronous replica can lose a key together with its writes, and the job then runs again.
// While the only synchronous replica is down, all writes stop. Each timed-out commit then leaves a connection on the
// server, beyond the 24, until the database refuses new clients. Cancelling such a commit forfeits its replication.
import { closePools, createTable, transaction, type Work } from './pg.js';

/** Creates the table, or copy the statement into a migration. Delete a row only when its key can never come again. */
export async function setup(): Promise<void> {
  await createTable(
    'CREATE TABLE IF NOT EXISTS done (key text PRIMARY KEY, done_at timestamptz NOT NULL DEFAULT now())',
  );
}

/**
 * Commits the key and everything that `work` writes with `client` together, or none of it. Returns false if the key was
 * there. While another call with this key runs, it waits. If that one fails, or its machine is silent for 10 s, it runs.
 * All keys share one table, so say what the work is, such as `refund:42`.
 * A call to another service is not rolled back. Send the key along as its idempotency key.
 * @param limitMs The longest wait for another call, and the longest time for `work`, which is then rolled back.
 *   A statement that is running is not cancelled: it has the same limit, and keeps its rows locked until it ends
 */
export async function once(key: string, work: Work<unknown>, limitMs = 30_000): Promise<boolean> {
  if (typeof key !== 'string' || key === '') throw new TypeError('the key must be a non-empty string');
  const deadline = performance.now() + limitMs;
  for (let pauseMs = 20; ; pauseMs = Math.min(2 * pauseMs, 500)) {
    const hasRun = await transaction(async (client) => {
      // The INSERT alone is safe, but duplicates would wait in it, and take the connections of all other jobs.
      const turn = await client.query('SELECT WHERE pg_try_advisory_xact_lock(hashtextextended($1, 0))', [key]);
      if (turn.rowCount === 0) return null;
      const { rowCount } = await client.query('INSERT INTO done (key) VALUES ($1) ON CONFLICT DO NOTHING', [key]);
      if (rowCount === 1) await work(client);
      return rowCount === 1;
    }, limitMs);
    if (hasRun !== null) return hasRun;
    if (performance.now() >= deadline) throw new Error(`another call with the key ${key} is still running`);
    await new Promise((resolve) => setTimeout(resolve, pauseMs * (0.5 + Math.random())));
  }
}

/** Closes the connections for good. Call it after the last job has ended. */
export const close = closePools;
