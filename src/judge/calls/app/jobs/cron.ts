/** Finds the running jobs of the package `cron`, which the scheduler of Nest uses too. */
import { around } from '../../../../base/user-code/guard/started-code.js';
import { cronFacts, onLoad, type Watcher } from './handler.js';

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
    around(CronJob!.prototype, 'start', (args, go, job: CronJob) => (jobs.add(job), go(args)));
    around(CronJob!.prototype, 'stop', (args, go, job: CronJob) => (jobs.delete(job), go(args)));
  });
  return () =>
    [...jobs]
      .filter(({ cronTime }) => typeof cronTime.source === 'string')
      .map((job) => ({
        facts: cronFacts(job.cronTime.source as string, (ms) =>
          job.cronTime.getNextDateFrom(new Date(ms), job.cronTime.timeZone).valueOf(),
        ),
        takeOver: () => clearTimeout(job._timeout),
        run: () =>
          Promise.all(job._callbacks.map(async (one) => one.call(job.context, job.onComplete))).then(() => true),
      }));
};
