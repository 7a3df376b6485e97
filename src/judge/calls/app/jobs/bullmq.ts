/** Lets the scheduler start the jobs of each BullMQ `Worker`, also of one that Nest has made. BullMQ itself runs them. */
import { around } from '../../../../base/user-code/guard/started-code.js';
import { onLoad, type Handler, type Watcher } from './handler.js';

interface Worker {
  readonly name: string;
  readonly concurrency?: number;
  readonly opts: { lockDuration: number; readonly concurrency: number };
  readonly client: Promise<unknown>;
  toKey(type: string): string;
  moveToActive(client: unknown, token: string): Promise<{ failedReason?: string | undefined } | undefined>;
  processJob(job: unknown, token: string, fetchesNext: () => boolean, inProgress: Set<unknown>): Promise<unknown>;
}

const token = 'lockbench';
const dayMs = 86_400_000;

function handlerOf(worker: Worker): Handler {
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
      const job = await fetch(await worker.client, token);
      if (job === undefined) return false;
      const earlier = job.failedReason;
      await worker.processJob(job, token, () => false, new Set());
      if (job.failedReason !== earlier) throw new Error(job.failedReason);
      return true;
    },
  };
}

export const watchBullmq: Watcher = () => {
  const workers = new Set<Worker>();
  onLoad(/\/bullmq\/dist\/cjs\/classes\/worker\.js$/, ({ Worker }) => {
    if (['moveToActive', 'processJob', 'run'].every((name) => name in Worker!.prototype))
      around(Worker!.prototype, 'run', (args, go, worker: Worker) => (workers.add(worker), go(args)));
  });
  return () => [...workers].map(handlerOf);
};
