/**
 * Starts and ends the sets of workers. A run uses several sets, because a worker's speed differs slightly from one
 * start to the next.
 */
import { seededRandom, type Random } from '../../base/random.js';
import { endWorkers, killWorkers, startWorkers, type StartedWorker } from '../worker/start-workers.js';
import type { Run } from './open-run.js';
import { type BenchmarkContext, type Phase, type RoundSpec } from './round-spec.js';
import type { RunClock } from './run-clock.js';
import type { LockUnderTest } from './servers-in-use.js';
import { roundPlanOf } from '../../rules/round-plan.js';

export interface WorkerSetPlan extends BenchmarkContext, Pick<RoundSpec, 'isComparison'> {
  readonly locks: readonly LockUnderTest[];
  readonly clock: RunClock;
  /** The number of the repetition (`--repeat`), starting at 1. */
  readonly repeat: number;
  /** The index of this set of workers within its repetition, starting at 0. */
  readonly index: number;
}

export interface WorkerSet extends WorkerSetPlan {
  /** The workers of each lock, in the order of `locks`. */
  readonly workers: readonly (readonly StartedWorker[])[];
  /** The phases that these workers measure. */
  readonly phases: readonly Phase[];
  /** Shuffles the locks before each of their turns. */
  readonly random: Random;
  /** True while the locks repeat a shared round that was abandoned. Default: false */
  readonly isRetry?: boolean;
}

/** @param running Workers that have already been started. Default: new workers are started */
export function startWorkerSet(set: WorkerSetPlan, running?: WorkerSet['workers']): WorkerSet {
  const { plan, locks, repeat, index, machines } = set;
  // A phase may need only some of the run's sets of workers (`generations` in the plan). It then uses the last ones.
  const phases = plan.measurements.filter(({ generations }) => index >= plan.generations - generations);
  const workers =
    running ??
    locks.map(({ strategy }) => startWorkers(roundPlanOf(plan, phases[0].name, strategy), strategy, machines));
  return {
    ...set,
    workers,
    phases,
    random: seededRandom(plan.seed, `order of generation ${index} in round ${repeat}`),
  };
}

type OwnOfRound = 'plan' | 'phase' | 'round' | 'historyFolder' | 'secondsFolder';

/** Returns the part of a round that is the same for all rounds of the lock at the index `at`, with these workers. */
export function roundBasisOf(set: WorkerSet, at: number): Omit<RoundSpec, OwnOfRound> {
  const { plan, repeat, index, store, workload, shape, machines, faults, observer, signal, isComparison = false } = set;
  const { strategy, servers, serverLinks, doubleGrantLimit = Infinity } = set.locks[at];
  return {
    strategy,
    workerSet: (repeat - 1) * plan.generations + index,
    workload,
    shape,
    logFile: store.logFile,
    servers,
    startedWorkers: set.workers[at],
    machines,
    serverLinks,
    faults,
    observer,
    signal,
    doubleGrantLimit,
    isComparison,
  };
}

/** Lets the workers close their connections, and waits until they have ended. */
export async function endWorkerSet({ workers }: WorkerSet): Promise<void> {
  await Promise.all(workers.map(endWorkers));
}

export async function killWorkerSet({ workers }: WorkerSet): Promise<void> {
  await Promise.all(workers.map(killWorkers));
}

/** Yields one set of workers after the other. Each set ends before the next one starts, even if the caller throws. */
export async function* workerSetsOf(
  { context, clock }: Run,
  { repeat, firstWorkers }: { readonly repeat: number; readonly firstWorkers: WorkerSet['workers'] },
  locks: readonly LockUnderTest[],
  nextTurn?: () => Promise<void>,
): AsyncGenerator<WorkerSet> {
  for (let index = 0; index < context.plan.generations && !context.signal.aborted; index += 1) {
    const set = startWorkerSet({ ...context, locks, clock, repeat, index }, index === 0 ? firstWorkers : undefined);
    await using cleanUp = new AsyncDisposableStack();
    cleanUp.adopt(set, killWorkerSet);
    yield set;
    await endWorkerSet(set);
    if (index + 1 < context.plan.generations || repeat < context.plan.repeat) await nextTurn?.();
  }
}
