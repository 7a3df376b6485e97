/** A handler is a function of the app that runs in the background. One run of it, until its promise settles, is a job. */
import type { HandlerFacts } from '../protocol.js';

export interface Handler {
  readonly facts: HandlerFacts;
  /** Resolves with false if there was no job to run, and with the reason if the hook into its library has failed. */
  run(): Promise<boolean | string>;
  /** The timer that starts its jobs, unless `takeOver` ends that timer. */
  readonly timer?: object;
  /** From now on, only the scheduler starts its jobs. */
  takeOver?(): void;
  /** True while a test case has its tick. A timer then does not fire by itself. */
  isMuted?: boolean;
}

/** Starts to watch a library before the app loads. Returns a function that lists the handlers afterwards. */
export type Watcher = (isStarting: () => boolean) => () => readonly Handler[] | Promise<readonly Handler[]>;

/** The first tick is at least this far away, so that short leases have ended by then in every test. */
const leastWaitMs = 60_000;

/** @param next Returns the first tick after a time. */
export function cronFacts(name: string, next: (afterMs: number) => number): HandlerFacts {
  const atMs = next(Date.now() + leastWaitMs);
  return { kind: 'cron', name: `the cron job "${name}"`, atMs, everyMs: next(atMs) - atMs };
}
