// V chooses a use of BullMQ. Right: exit 5 for bad-*, exit 0 for ok-*.
import { effect } from 'lockbench';
import { accounts, add, db, racyAdd } from './db.mjs';
const { FlowProducer, Queue, QueueEvents, Worker } = await import(process.env.BULLMQ ?? 'bullmq');
const [kind, use] = process.env.V.split('-');
const work = kind === 'bad' ? racyAdd : add;
const { hostname: host, port } = new URL(process.env.REDIS_URL);
const connection = { host, port: Number(port) };
const quiet = (one) => one.on('error', () => {});
const queue = quiet(new Queue('deposits', { connection }));
const worker = (run, more = {}, name = 'deposits') => quiet(new Worker(name, run, { connection, ...more }));
let call = (id) => queue.add('deposit', { id });
let prepare;
if (use === 'plain') worker(({ data }) => work(data.id));
if (use === 'unfit') worker(() => {}).moveToActive = async (...args) => (args.length < 3 ? Promise.reject(new Error('another signature')) : new Promise(() => {}));
if (use === 'paused') {
  worker(({ data }) => work(data.id));
  prepare = () => queue.pause();
}
if (use === 'flow') {
  const flows = quiet(new FlowProducer({ connection }));
  worker(async ({ data }) => (await work(data.id), 10));
  worker(async (job) => void (await effect(`receipt ${Object.keys(await job.getChildrenValues()).length}`)), {}, 'receipts');
  call = (id) => flows.add({ name: 'receipt', queueName: 'receipts', children: [1, 2].map(() => ({ name: 'part', queueName: 'deposits', data: { id } })) });
}
if (use === 'sandbox') worker(`${import.meta.dirname}/processor.mjs`);
if (use === 'wait') {
  const events = quiet(new QueueEvents('deposits', { connection }));
  worker(({ data }) => work(data.id));
  call = async (id) => (await queue.add('deposit', { id })).waitUntilFinished(events);
}
export default {
  async setup() { await accounts(); await prepare?.(); },
  calls: { deposit: async ({ id }) => void (await call(id)) },
};
