/** Finds the running jobs of the package `cron`, which the scheduler of Nest uses too. A job of another form keeps its timer, which the report names. */
import { around } from '../../../../user-code/guard/around.js';
import { cronFacts, type Watcher } from './handler.js';
import { onLoad } from '../../../../user-code/on-load.js';

interface CronJob {
  readonly cronTime: {
    readonly source: unknown;
    readonly timeZone?: string;
    getNextDateFrom(date: Date, zone?: string): { valueOf(): number };
  };
  readonly context: unknown;
  readonly onComplete: unknown;
  readonly _callbacks: readonly ((onComplete: unknown) => unknown)[];
  readonly _timeout?: NodeJS.Timeout;
}

export const watchCron: Watcher = () => {
  const jobs = new Set<CronJob>();
  onLoad(/\/cron\/dist\/job\.js$/, ({ CronJob }) => {
    if (CronJob === undefined || !('start' in CronJob.prototype && 'stop' in CronJob.prototype)) return;
    around(CronJob.prototype, 'start', (args, go, job: CronJob) => (jobs.add(job), go(args)));
    around(CronJob.prototype, 'stop', (args, go, job: CronJob) => (jobs.delete(job), go(args)));
  });
  return () =>
    [...jobs]
      .filter(
        ({ cronTime, _callbacks, _timeout }) =>
          typeof Object(cronTime).source === 'string' &&
          'getNextDateFrom' in cronTime &&
          Array.isArray(_callbacks) &&
          _timeout,
      )
      .map((job) => ({
        facts: cronFacts(job.cronTime.source as string, (ms) =>
          job.cronTime.getNextDateFrom(new Date(ms), job.cronTime.timeZone).valueOf(),
        ),
        takeOver: () => clearTimeout(job._timeout),
        run: () =>
          Promise.all(job._callbacks.map(async (one) => one.call(job.context, job.onComplete))).then(() => true),
      }));
};
