/** Lets the scheduler start the jobs of each BullMQ `Worker`, also of one that Nest has made. BullMQ itself runs them. */
import { around } from '../../../../user-code/guard/around.js';
import type { Handler, Watcher } from './handler.js';
import { onBullmqWorker } from '../../../../user-code/on-load.js';
import { messageOf } from '../../../../user-code/app-errors.js';

interface Worker {
  readonly name: string;
  readonly concurrency?: number;
  readonly opts: { lockDuration: number; readonly concurrency: number };
  /** Version 6 has `backend` in place of `client`, and passes no client to `moveToActive`. */
  readonly backend?: object;
  readonly client?: Promise<unknown>;
  toKey(type: string): string;
  moveToActive(...args: unknown[]): Promise<{ failedReason?: string | undefined } | undefined>;
  processJob(job: unknown, token: string, fetchesNext: () => boolean, inProgress: Set<unknown>): Promise<unknown>;
}

const token = 'lockbench';
const dayMs = 86_400_000;

const needed = ['moveToActive', 'processJob', 'callProcessJob', 'toKey'];
/** The jobs that have reached the function of the app. */
const started = new WeakSet<object>();
const unfit = (why: string): string => `lockbench cannot run the workers of this BullMQ (${why})`;

function handlerOf(worker: Worker): Handler {
  const missing = needed.find((name) => !(name in worker));
  if (missing !== undefined) throw new Error(unfit(`they have no ${missing}`));
  if (!/redis/i.test(worker.backend?.constructor.name ?? 'redis'))
    throw new Error(unfit('their queue is not in Redis'));
  around(worker, 'callProcessJob', (args, go) => (started.add(args[0] as object), go(args)));
  const fetch = worker.moveToActive.bind(worker);
  return {
    facts: {
      kind: 'queue',
      name: `a job of ${worker.name}`,
      prefix: worker.toKey(''),
      concurrency: worker.concurrency ?? worker.opts.concurrency,
    },
    takeOver() {
      // Stops the worker's own loop at its next fetch. Nothing renews the lock of a job then.
      worker.moveToActive = () => new Promise(() => {});
      worker.opts.lockDuration = dayMs;
    },
    async run() {
      const job = await fetch(...(worker.backend === undefined ? [await worker.client] : []), token).catch(messageOf);
      if (typeof job !== 'object') return job !== undefined && unfit(job);
      const earlier = job.failedReason;
      await worker.processJob(job, token, () => false, new Set());
      if (job.failedReason !== earlier) throw new Error(job.failedReason);
      return started.has(job) || unfit('a job has not reached its function');
    },
  };
}

export const watchBullmq: Watcher = () => {
  const workers = new Set<Worker>();
  let isBlind = false;
  onBullmqWorker((prototype) => {
    if ('run' in prototype) around(prototype, 'run', (args, go, worker: Worker) => (workers.add(worker), go(args)));
    else isBlind = true;
  });
  return () => {
    if (isBlind) throw new Error(unfit('they have no run'));
    return [...workers].map(handlerOf);
  };
};
