/** Counts the costs of a free lock at lockbench's own servers, for a lock file that cannot run in virtual time. */
import { RequestChild } from '../../../user-code/child-process.js';
import { loadLimitMs } from '../../../user-code/load-limit.js';
import { LockbenchError, type Costs, type Leak, type Plan, type StrategyPlan } from '../../../contract/index.js';
import type { RealSetup } from '../../real-time/real-runner.js';
import { withOwnServers } from '../lock-test.js';
import type { CountedJob, JobsAnswer, JobsRequest } from './jobs-main.js';
import { findLeftovers } from './leftovers.js';
import { itemListers } from './server-items.js';
import { sum } from '../../../base/sum.js';

/** The first jobs load scripts, prepare statements and fill connection pools. */
const warmUpJobs = 30;
const countedJobs = 20;
/** This many of the lowest and of the highest counts are left out, because a rare heartbeat meets some jobs. */
const trimmedJobs = 5;
const usualTtlMs = 10_000;
const answerLimitMs = 60_000;

type Jobs = readonly CountedJob[];
type RunJobs = (kind: 'run' | 'count', count: number, ttlMs: number) => Promise<Jobs>;

const isSeen = (jobs: Jobs): boolean => jobs.some(({ acquireWaits }) => acquireWaits > 0);

function trimmedMean(counts: readonly number[]): number {
  const middle = counts.toSorted((a, b) => a - b).slice(trimmedJobs, -trimmedJobs);
  return sum(middle) / middle.length;
}

class CostCounter {
  /** The jobs of each client process. */
  readonly #counted: Jobs[] = [];
  #leaks: readonly Leak[] | null = null;
  #isForwarded = false;
  #names = 0;

  constructor(private readonly setup: RealSetup) {}

  /** Counts in two processes. A comparison accepts a rise only if both show it. */
  async count(): Promise<void> {
    const { strategy, endpoints, signal } = this.setup;
    await this.#countInNewProcess();
    // A proxy cannot tell the requests of gRPC from its other frames, and the clients of a cluster bypass it.
    if (this.#counted.length === 0 && ['single', 'quorum'].includes(strategy.topology.kind)) {
      this.#isForwarded = true;
      await this.#countInNewProcess();
    }
    const lister = itemListers[strategy.backend];
    await this.#countInNewProcess(async (run) => {
      if (lister === undefined) return;
      const hasShards = strategy.topology.kind === 'redis-cluster' || strategy.claims.isSharded === true;
      const stores = endpoints.slice(0, hasShards ? strategy.topology.nodes : 1);
      this.#leaks = await findLeftovers(
        {
          runJobs: (count, ttlMs) => run('run', count, ttlMs),
          list: async () => (await Promise.all(stores.map(lister))).flat(),
        },
        signal,
      );
    });
  }

  /** @param failure The reason why the counting has ended early. */
  costs(failure?: string): Costs {
    const isConfirmed = this.#counted.length > 1;
    const each = (count: (job: CountedJob) => number): readonly number[] =>
      this.#counted.map((jobs) => trimmedMean(jobs.map(count)));
    const jobs = this.#counted.flat().toSorted((a, b) => a.commands.length - b.commands.length);
    const commands = isConfirmed ? jobs[countedJobs].commands : [];
    const leaks = this.#leaks;
    const limit = isConfirmed
      ? 'that needs the simulated clock'
      : 'the requests of this lock cannot be seen at a real server';
    return {
      values: {
        ...(isConfirmed && {
          'cost.roundTrips': each((job) => job.acquireWaits),
          'cost.releaseRoundTrips': each((job) => job.releaseWaits),
          'cost.connections': each((job) => job.connections),
        }),
        ...(commands.length > 0 && { 'cost.commands': each((job) => job.commands.length) }),
        ...(leaks && { 'cost.leaks': [sum(leaks, (leak) => leak.perThousandJobs)] }),
      },
      whyMissing: failure ?? limit,
      isAtRealServer: true,
      commands,
      retry: null,
      waiterCommands: null,
      leaks: leaks ?? [],
    };
  }

  async #countInNewProcess(afterwards?: (run: RunJobs) => Promise<void>): Promise<void> {
    const { strategy, endpoints, keyPrefix, signal } = this.setup;
    signal.throwIfAborted();
    const main = new URL('./jobs-main.js', import.meta.url);
    const child = new RequestChild<JobsRequest, JobsAnswer>(strategy.label, main, {
      env: process.env,
      extraEnv: strategy.envValues,
      quiet: true,
      isApp: true,
      lostError: (reason) => new LockbenchError('BAD_PLUGIN', `the lock failed at the real server: ${reason}`),
    });
    const ask = (request: JobsRequest): Promise<JobsAnswer> =>
      child.ask(request, loadLimitMs() + answerLimitMs, 'done');
    const run: RunJobs = async (kind, count, ttlMs) => {
      const names = Array.from({ length: count }, () => `${keyPrefix}job-${(this.#names += 1)}-lock`);
      return (await ask({ kind, names, ttlMs })).jobs;
    };
    const stop = (): void => void child.kill();
    signal.addEventListener('abort', stop);
    try {
      await ask({ kind: 'open', strategy, endpoints, isForwarded: this.#isForwarded });
      await run('run', warmUpJobs, usualTtlMs);
      const jobs = await run('count', countedJobs, usualTtlMs);
      if (isSeen(jobs)) this.#counted.push(jobs);
      await afterwards?.(run);
    } finally {
      signal.removeEventListener('abort', stop);
      await child.kill();
    }
  }
}

/** Starts new servers, and counts there. If the lock fails, the result has the reason and the costs up to then. */
export function countAtRealServer(
  strategy: StrategyPlan,
  servers: Pick<Plan, 'servers' | 'image'>,
  signal: AbortSignal,
): Promise<Costs> {
  return withOwnServers(strategy, servers, async (setup) => {
    const counter = new CostCounter({ ...setup, signal });
    try {
      await counter.count();
      return counter.costs();
    } catch (error) {
      signal.throwIfAborted();
      if (!(error instanceof LockbenchError) || error.code === 'INTERNAL') throw error;
      return counter.costs(error.message);
    }
  });
}
