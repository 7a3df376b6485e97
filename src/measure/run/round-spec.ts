import type { Fault, LoadShape, Measurement, Plan, TestedLock, Workload } from '../../contract/index.js';
import type { RunningServers } from '../../backends/open-servers.js';
import type { Machines } from '../machines/machines.js';
import type { StartedWorker } from '../worker/start-workers.js';
import type { ServerLinks } from '../../faults/shared/server-links.js';
import closed from '../worker/load/closed.js';
import { hasPhase, type RoundPlan } from '../../rules/round-plan.js';
import type { Observer } from '../../base/observer.js';
import type { Round } from '../record/round.js';
import type { RunStore } from '../record/run-folder.js';
import { contendersInZones } from '../../rules/zones.js';
import type { CpuWatch } from './cpu-watch.js';
import { sum } from '../../base/sum.js';
import type { AppSteps } from './app-steps.js';

/** Belongs to a whole run, because locks may only be compared in rounds of one kind. */
interface Watch {
  /** True once a request has failed in an unwatched round. */
  isNeeded: boolean;
}

/** One phase of a run, such as the contended one. Plans and results store it under the name "measurement". */
export type Phase = Measurement;

/** Everything that is needed to measure one round of one lock. */
export interface RoundSpec {
  readonly plan: RoundPlan;
  readonly strategy: TestedLock;
  readonly phase: Phase['name'];
  /** Counts the rounds of this phase and lock, starting at 1. 0 for a round that is not reported by itself. */
  readonly round: number;
  /** Counts the sets of workers, starting at 0 and continuing across repetitions. */
  readonly workerSet: number;
  /** Missing for a watched round that is timed. */
  readonly watching?: Round['watching'];
  readonly workload: Workload;
  readonly shape: LoadShape;
  /** Maximum number of clients in each worker that ask for locks. Default: all */
  readonly mostContenders?: number;
  /** Number of keys whose lease the worker reads after the round. Default: none */
  readonly sampledKeys?: number;
  /** Folder for the recorded lock operations. Null if the operations are not recorded. */
  readonly historyFolder: string | null;
  /** File for the console output of the user's lock code. */
  readonly logFile: string;
  /** Folder for the per-second statistics (`seconds.csv` and `seconds.jsonl`). Null if they are not written. */
  readonly secondsFolder: string | null;
  readonly servers: RunningServers;
  readonly startedWorkers: readonly StartedWorker[];
  readonly machines: Machines | null;
  readonly serverLinks: ServerLinks;
  readonly faults: readonly Fault[];
  readonly observer: Observer;
  readonly signal: AbortSignal;
  /** Missing unless other locks are measured at the same time. */
  readonly cpuWatch?: CpuWatch;
  /**
   * Number of mutual exclusion violations at which `--abort-on-fail` ends the round early. Infinity without that
   * option.
   */
  readonly doubleGrantLimit: number;
  /** True in `compare`. Its rounds are many and short, so each waits only briefly for its last requests. Default: false */
  readonly isComparison?: boolean;
  /** True if the clients stop while a fault still lasts. They then do not wait for their last releases. */
  readonly endsDuringFault?: boolean;
  /** Is called after this round, while its faults still last, to measure an extra round with the same workers. */
  readonly beforeHealing?: (series: Round['series']) => Promise<NonNullable<Round['afterFault']>>;
}

export interface BenchmarkContext {
  readonly plan: Plan;
  readonly store: RunStore;
  readonly observer: Observer;
  readonly signal: AbortSignal;
  readonly workload: Workload;
  readonly shape: LoadShape;
  readonly faults: readonly Fault[];
  readonly watch: Watch;
  /** The other machines that run the workers. Null if the workers run on this machine. */
  readonly machines: Machines | null;
  /** Missing in a benchmark of locks. */
  readonly apps?: AppSteps;
}

/** Returns the load of the uncontended phase. It is a closed loop, also in a run with `--rate`. */
export function freeLoadOf({ zonesMs }: Pick<Plan, 'zonesMs'>): Pick<RoundSpec, 'shape' | 'mostContenders'> {
  return { shape: closed, ...(zonesMs !== undefined && { mostContenders: contendersInZones }) };
}

/** Splits the workers into one group for each machine. */
export function workersByMachine<T>(machines: number, workers: readonly T[]): readonly (readonly T[])[] {
  const each = workers.length / machines;
  return Array.from({ length: machines }, (_, at) => workers.slice(at * each, (at + 1) * each));
}

/** Returns how many rounds a lock gets, without those of the uncontended phase. */
export function recordedRounds({ measurements, repeat }: Plan, lock: TestedLock): number {
  const each = measurements.map((one) =>
    one.name === 'free' || !hasPhase(one, lock) ? 0 : one.windows * one.generations,
  );
  return repeat * sum(each);
}
