/** Counts the rows that PostgreSQL reads for a job, while the tables have the rows of many other locks. */
import { delay, nowMs } from '../../../base/clock.js';
import { probeSizes } from '../../../contract/probes.js';
import type { RealSetup } from '../../../verify/real-time/real-runner.js';
import { cannotFinish, withClients } from './client.js';
import type { Readings } from './verdicts.js';
import { sum } from '../../../base/sum.js';

/** With this many jobs, one sweep at the start of a process stays far below the floor of the probe. */
const jobs = 100;
const limitMs = 10_000;

type Query = (sql: string) => Promise<readonly (readonly string[])[]>;

async function storedRows(query: Query): Promise<number> {
  const tables = await query('SELECT relid::regclass::text FROM pg_stat_user_tables');
  if (tables.length === 0) return 0;
  await query(`ANALYZE ${tables.join()}`);
  const [[rows]] = await query('SELECT sum(reltuples) FROM pg_stat_user_tables JOIN pg_class ON oid = relid');
  return Number(rows);
}

/** Returns the rows that were read so far in each table. A session reports its counts when it ends. */
async function readRows(query: Query): Promise<ReadonlyMap<string, number>> {
  const laterSessions = `SELECT pid FROM pg_stat_activity WHERE backend_type = 'client backend'
    AND backend_start > (SELECT backend_start FROM pg_stat_activity WHERE pid = pg_backend_pid())`;
  const endMs = nowMs() + limitMs;
  while ((await query(laterSessions)).length > 0) {
    if (nowMs() > endMs) throw cannotFinish('a session of the lock did not end');
    await delay(20);
  }
  const tables = await query(`SELECT relid::regclass::text,
    seq_tup_read + coalesce((SELECT sum(idx_tup_read) FROM pg_stat_user_indexes i WHERE i.relid = t.relid), 0)
    FROM pg_stat_user_tables t`);
  return new Map(tables.map(([table, rows]) => [table, Number(rows)]));
}

async function count(setup: RealSetup, query: Query, isConfirming: boolean): Promise<Readings> {
  // The holder is killed, so its renewals are not counted. Its rows stay, also for the confirmation.
  const hasRows =
    isConfirming ||
    (await withClients([setup], {}, async (holder) => {
      const rows = await storedRows(query);
      await holder('keep', 1);
      if ((await storedRows(query)) === rows) return false;
      await holder('keep', probeSizes.heldLocks - 1);
      return true;
    }));
  if (!hasRows) return {};
  await storedRows(query);
  const before = await readRows(query);
  // Opening the lock runs the first job.
  await withClients([setup], {}, (client) => client('jobs', jobs - 1, 1));
  const read = [...(await readRows(query))].map(([table, rows]) => ({ table, rows: rows - (before.get(table) ?? 0) }));
  if ((await storedRows(query)) < probeSizes.heldLocks / 2)
    throw cannotFinish('the rows of the held locks did not stay');
  const [most] = read.toSorted((a, b) => b.rows - a.rows);
  const value = sum(read, ({ rows }) => rows) / jobs;
  return { 'cost.rowsRead': { value, cause: { text: `most are in the table ${most.table}`, origin: null } } };
}

export async function rowsRead(setup: RealSetup, isConfirming: boolean): Promise<Readings> {
  const { postgresAdminCommands } = await import('../../../backends/postgres/postgres-admin-commands.js');
  const failed = (error: Error): never => {
    throw cannotFinish(`PostgreSQL gave no statistics: ${error.message}`);
  };
  const admin = await postgresAdminCommands.openAdmin(setup.endpoints[0], limitMs).catch(failed);
  using cleanUp = new DisposableStack();
  cleanUp.defer(() => admin.close());
  return await count(setup, (sql) => admin.call(sql).catch(failed) as ReturnType<Query>, isConfirming);
}
