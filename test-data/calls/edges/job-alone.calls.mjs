// A scheduled export without any call. LOCK names its lock, and AS=cron (default), interval or job how it is started.
// With most locks, each process sends the export, because the lock ends with the job. "kept" is correct.
import { effect } from 'lockbench';
import cron from 'node-cron';
import { db, sleep } from './db.mjs';
const { LOCK = 'deleted', AS = 'cron', JOB_MS = 0, LEASE = '10 minutes' } = process.env;

const lease = `insert into leases values ('export', now() + interval '${LEASE}') on conflict (name)
  do update set ends_at = excluded.ends_at where leases.ends_at <= now()`;
const [acquire, release] = {
  deleted: [lease, 'delete from leases'],
  expired: [lease, "update leases set ends_at = '2000-01-01'"],
  kept: [lease, "update leases set ends_at = now() + interval '5 minutes'"],
  advisory: ['select where pg_try_advisory_lock(1)', 'select pg_advisory_unlock(1)'],
  // This row only shows that an export is running. It keeps nobody out.
  none: ['insert into running values (true)', 'delete from running'],
}[LOCK];

async function sendExport() {
  if ((await db.query(acquire)).rowCount === 0) return;
  if (JOB_MS > 0) await sleep(Number(JOB_MS));
  await effect('send the export');
  await db.query(release);
}
if (AS === 'cron') cron.schedule('0 2 * * *', sendExport);
if (AS === 'interval') setInterval(sendExport, 3_600_000);

export default {
  setup: async () => void (await db.query('create table leases (name text primary key, ends_at timestamptz); create table running (yes bool)')),
  ...(AS === 'job' && { jobs: { sendExport } }),
};
