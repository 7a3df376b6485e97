/**
 * Decides which rounds run unwatched. At full speed, following each call and decoding each command would cost an
 * uncontended lock half of its throughput, and explains nothing while all requests succeed.
 */
import { sum } from '../../base/sum.js';
import type { Plan, TestedLock } from '../../contract/index.js';
import { roundPlanOf, type RoundPlan } from '../../rules/round-plan.js';
import { liveIndex, workerColumns, type SharedBuffers } from '../record/shared.js';
import type { BenchmarkContext, Phase, RoundSpec } from './round-spec.js';
import { hasHungCalls, type WorkerReport } from '../worker/protocol.js';

/** The part of a `WorkerSet` that decides whether its rounds are watched. */
interface Watched extends Pick<BenchmarkContext, 'plan' | 'watch' | 'observer' | 'signal'> {
  readonly locks: readonly { readonly strategy: TestedLock }[];
}

interface EndedRound {
  readonly spec: RoundSpec;
  readonly shared: SharedBuffers;
  readonly measured: { readonly lost: readonly string[]; readonly reports: readonly WorkerReport[] };
}

/** The length in ms of the watched round that counts the commands of unwatched ones. */
export const countingMs = 200;

/** Returns whether each client only acquires and releases a key of its own. */
function isPlainLoop(plan: RoundPlan, lock: TestedLock): boolean {
  const hasJob = plan.holdMs > 0 || plan.holdSpread !== undefined || plan.workload !== 'hold';
  const isSlowed = plan.latencyMs.some((ms) => ms > 0) || plan.zonesMs !== undefined || plan.isLongRound === true;
  const isLock = lock.calls === undefined && lock.isKeptAfterJob !== true;
  const isFree = plan.load === 'closed' && plan.keyChoice === 'own' && plan.faults.length === 0;
  return isLock && isFree && !hasJob && !isSlowed && plan.resource === 'none' && plan.extendEveryMs === null;
}

/** Returns whether the plan lets a phase run unwatched. Recorded rounds on several machines ask a central clock. */
export function mayBeUnwatched(plan: Plan, { name }: Phase, locks: readonly TestedLock[]): boolean {
  if (plan.machines !== undefined && name !== 'free') return false;
  return locks.every((lock) => isPlainLoop(roundPlanOf(plan, name, lock), lock));
}

export function isUnwatched({ plan, locks, watch }: Watched, phase: Phase): boolean {
  const strategies = locks.map(({ strategy }) => strategy);
  return !watch.isNeeded && mayBeUnwatched(plan, phase, strategies);
}

/** The rounds after a failure get new keys, so that they also see the command that leaves a key taken. */
export const watchedPrefix = ({ watch }: Watched): string => (watch.isNeeded ? 'watched:' : '');

export const hasSetbacks = ({ workers }: SharedBuffers): boolean =>
  sum(workers, (worker) => workerColumns(worker).live[liveIndex.setbacks]) > 0;

export const whyWatched =
  'a request for an uncontended key failed, so lockbench measures again and follows each command, which lowers the throughput';

/** Switches the run to watched rounds if an unwatched one had an error, a refusal or a call that never returned. */
export async function startsWatching({ watch, observer, signal }: Watched, round: EndedRound): Promise<boolean> {
  const { spec, shared, measured } = round;
  if (spec.watching !== 'off' || signal.aborted || measured.lost.length > 0 || !hasSetbacks(shared)) return false;
  watch.isNeeded = true;
  observer.note(`${spec.strategy.label}: ${whyWatched}`);
  // A call that hangs keeps what it has taken, and nobody has followed it. New workers show how it gets there.
  if (measured.reports.some(hasHungCalls)) await Promise.all(spec.startedWorkers.map((worker) => worker.replace()));
  return true;
}
