// V is KIND-LIBRARY. bad: the lock ends with the job, so each process sends the digest (exit 5, or "not tested"). ok: exit 0.
import Redis from 'ioredis';
import { effect } from 'lockbench';
import { accounts, add, db } from './db.mjs';
const [kind, library] = process.env.V.split('-');
const redis = new Redis(process.env.REDIS_URL).on('error', () => {});
async function digest() {
  if (!(await redis.set('digest', 'taken', 'EX', 50, 'NX'))) return;
  for (const { id } of (await db.query('select id from accounts order by 1')).rows) await effect(`digest to ${id}`);
  if (kind === 'bad') await redis.del('digest');
}
const when = process.env.WHEN ?? '0 3 * * *';
if (library === 'nodecron') (await import('node-cron')).default.schedule(when, digest, { timezone: 'Europe/Berlin' });
if (library === 'void') (await import('node-cron')).default.schedule(when, () => { digest().catch(console.error); });
if (library === 'cron') new (await import('cron')).CronJob(when, digest, null, true, 'Europe/Berlin');
if (library === 'croner') new (await import('croner')).Cron(when, digest);
export default { setup: accounts, calls: { deposit: ({ id }) => add(id) } };
