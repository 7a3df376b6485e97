// Deletes the files in ./uploads that no row names. AS says how this work is started.
import { readdir, unlink } from 'node:fs/promises';
import { accounts, add, db, sleep } from './db.mjs';

const as = process.env.AS;
async function cleanUp() {
  await db.query('select 1');
  for (const name of await readdir('uploads')) await unlink(`uploads/${name}`);
}
let afterCall = () => {};
if (as === 'cron') (await import('node-cron')).default.schedule('0 3 * * *', cleanUp);
if (as === 'interval') setInterval(() => void cleanUp().catch(() => process.exit(1)), 100);
if (as === 'loop') void (async () => { for (;;) await cleanUp().then(() => sleep(100)); })();
if (as === 'queue' || as === 'awaited') {
  const { Queue, QueueEvents, Worker } = await import('bullmq');
  const options = { connection: { url: process.env.REDIS_URL } };
  const [queue, events] = [new Queue('files', options), new QueueEvents('files', options), new Worker('files', cleanUp, options)];
  afterCall = () => queue.add('clean', {}).then((job) => as === 'awaited' && job.waitUntilFinished(events));
}
export default {
  setup: accounts,
  calls: { deposit: ({ id }) => add(id).then(afterCall) },
  ...(as === 'named' && { jobs: { cleanUp } }),
};
