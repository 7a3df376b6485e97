/** Counts the costs of a free lock at lockbench's own servers, for a lock file that cannot run in virtual time. */
import { loadLimitMs } from '../../../user-code/load-limit.js';
import type { Costs, Leak, Plan, StrategyPlan } from '../../../contract/index.js';
import type { RealSetup } from '../../../verify/real-time/real-runner.js';
import { withOwnServers } from '../../../verify/own-lock/lock-test.js';
import { reasonOf, withClients, type Client } from '../probes/client.js';
import type { CountedJob } from './count-jobs.js';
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
    await this.#countInNewProcess(async (client) => {
      if (lister === undefined) return;
      const hasShards = strategy.topology.kind === 'redis-cluster' || strategy.claims.isSharded === true;
      const stores = endpoints.slice(0, hasShards ? strategy.topology.nodes : 1);
      this.#leaks = await findLeftovers(
        {
          runJobs: (count, ttlMs) => client('jobsOn', this.#newNames(count), ttlMs),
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

  #newNames(count: number): readonly string[] {
    return Array.from({ length: count }, () => `${this.setup.keyPrefix}job-${(this.#names += 1)}-lock`);
  }

  #countInNewProcess(afterwards?: (client: Client) => Promise<void>): Promise<void> {
    const options = { readsRequests: true, isForwarded: this.#isForwarded, stepLimitMs: loadLimitMs() + answerLimitMs };
    return withClients([this.setup], options, async (client) => {
      await client('jobsOn', this.#newNames(warmUpJobs), usualTtlMs);
      const jobs = await client('countJobs', this.#newNames(countedJobs), usualTtlMs);
      if (isSeen(jobs)) this.#counted.push(jobs);
      await afterwards?.(client);
    });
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
      return counter.costs(reasonOf(error));
    }
  });
}
