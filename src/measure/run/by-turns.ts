/**
 * Measures several locks alternately, for a short time each. If the machine becomes slower for a while, all locks are
 * affected equally.
 */
import type { Plan, StrategyPlan } from '../../contract/index.js';
import { nowMs } from '../../base/clock.js';
import { seededRandom, shuffled } from '../../base/random.js';
import { planFor, type BenchmarkContext } from './round-spec.js';
import type { RunningServers } from '../../backends/open-servers.js';
import type { ServerLinks } from '../../faults/shared/server-links.js';
import { killWorkers, endWorkers, startWorkers, type StartedWorker } from '../worker/start-workers.js';
import type { RunClock } from './run-clock.js';
import type { MeasuredRound } from './measure.js';
import { runRound } from './run-round.js';

export interface Contestant {
  readonly strategy: StrategyPlan;
  readonly servers: RunningServers;
  readonly serverLinks: ServerLinks;
  /** All lock names of this strategy begin with this prefix. Example: `2:` */
  readonly keyPrefix: string;
}

export interface Turns extends BenchmarkContext {
  readonly contestants: readonly Contestant[];
  /** Workers that are already running, one array for each strategy. If null, new workers are started. */
  readonly startedWorkers: readonly (readonly StartedWorker[])[] | null;
  readonly repeat: number;
  /** The workers are restarted several times during a benchmark. This is the index of the current start, from 0. */
  readonly generation: number;
  readonly clock: RunClock;
  /**
   * Returns the number of mutual exclusion violations at which `--abort-on-fail` ends a measurement early. Returns
   * Infinity without that option.
   */
  doubleGrantLimit(strategy: StrategyPlan): number;
  onRound(contestant: Contestant, round: MeasuredRound): void;
}

/** Maximum warm-up time in ms for workers that have already run a measurement. */
const shortWarmupMs = 100;

function warmupMs(plan: Plan, measurement: number, window: number): number {
  if (window > 0) return 0;
  return measurement === 0 ? plan.warmupMs : Math.min(plan.warmupMs, shortWarmupMs);
}

export async function runGeneration(turns: Turns): Promise<void> {
  const { plan, contestants, repeat, generation, signal, store, observer, clock, machines } = turns;
  const random = seededRandom(plan.seed, `order of generation ${generation} in round ${repeat}`);
  const due = plan.measurements.filter((one) => generation >= plan.generations - one.generations);
  const startedWorkers =
    turns.startedWorkers ??
    contestants.map(({ strategy }) => startWorkers(planFor(plan, due[0].name, strategy), strategy, machines));
  try {
    for (const measurement of due) {
      const before = measurement.generations * (repeat - 1) + generation - (plan.generations - measurement.generations);
      for (let window = 0; window < measurement.windows; window += 1) {
        const round = before * measurement.windows + window + 1;
        for (const at of shuffled([...contestants.keys()], random)) {
          if (signal.aborted) return;
          const contestant = contestants[at];
          const { strategy, servers, serverLinks, keyPrefix } = contestant;
          const own = planFor(plan, measurement.name, strategy);
          const startMs = nowMs();
          const measured = await runRound({
            ...turns,
            observer: clock.observe(observer, measurement.name, plan.operations),
            plan: {
              ...own,
              // The measurement `late` gets its own key prefix. Clients of the previous measurement may still be
              // waiting for locks with the normal prefix.
              keyPrefix: `${plan.keyPrefix}${keyPrefix}${measurement.name === 'late' ? 'late:' : ''}`,
              warmupMs: warmupMs(plan, due.indexOf(measurement), window),
            },
            measurement: measurement.name,
            round,
            strategy,
            servers,
            serverLinks,
            startedWorkers: startedWorkers[at],
            logFile: store.logFile,
            secondsFolder: store.where,
            historyFolder:
              measurement.name === 'free'
                ? null
                : store.historyFolder(`${keyPrefix.replace(':', '')}-${strategy.name}-${measurement.name}-${round}`),
            doubleGrantLimit: turns.doubleGrantLimit(strategy),
          });
          clock.finished(measurement.name, nowMs() - startMs);
          turns.onRound(contestant, measured);
        }
      }
    }
    await Promise.all(startedWorkers.map(endWorkers));
  } finally {
    await Promise.all(startedWorkers.map(killWorkers));
  }
}
