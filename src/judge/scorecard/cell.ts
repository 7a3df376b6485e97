/** Tests one lock with one fault, and decides what the lock did. */
import { shellQuoted } from '../../base/shell-text.js';
import { commandLine } from '../../base/command-line.js';
import {
  LockbenchError,
  type FaultOutcome,
  type FaultRecord,
  type Prediction,
  type RunResult,
} from '../../contract/index.js';
import { median } from '../../base/statistics.js';
import { explainSystemError } from '../../base/system-errors.js';
import { heldTwice } from '../checks/shared/run-checks.js';
import { runBenchmark } from '../../measure/run/benchmark.js';
import type { LockTests } from '../../measure/run/own-locks.js';
import type { Test } from './tests.js';
import { simulateCell } from './simulated-cell.js';

export interface ScorecardCell {
  readonly fault: string;
  readonly outcome: FaultOutcome | 'not decided' | 'not tested';
  readonly prediction: Prediction | null;
  /** The longest time during which no client could get the lock, in ms. The median of several trials. Null if unknown. */
  readonly outageMs: number | null;
  /** Number of reads and writes that the storage refused, because their fencing token was too old. Null if the test did not run. */
  readonly refusedOperations: number | null;
  /** Number of trials in which the fault had an effect, or of stories in virtual time. */
  readonly trials: number;
  /** Number of trials with each result. Missing for stories in virtual time, which end with the first error. */
  readonly outcomes?: Readonly<Partial<Record<FaultOutcome, number>>>;
  /** Explains why there is no clear result. Otherwise empty. */
  readonly why: string;
  readonly command: string;
  readonly folder: string | null;
  /** True if the result comes from stories in virtual time. Missing if it comes from a run in real time. */
  readonly simulated?: true;
  /** What happened, in sentences. Missing if nothing is known, or if all stories ended well. */
  readonly story?: readonly string[];
  /** True if the lock also broke without the fault. `command` is then this run. Missing otherwise. */
  readonly breaksWithoutFault?: true;
}

export interface CellOptions {
  readonly trials: number;
  readonly out: string;
  readonly lockTests: LockTests;
  readonly signal: AbortSignal;
}

export const brokenAnyway = 'this lock breaks without any fault';
export const interrupted = 'the scorecard was interrupted';

/** Returns the error message with the way out, such as how to install a missing server. Throws unexpected errors. */
export function reasonOf(cause: unknown): string {
  const error = explainSystemError(cause);
  if (!(error instanceof LockbenchError)) throw error;
  return [error.message, error.hint].filter((text) => text !== '').join('. ');
}

export function emptyCell(test: Test, why: string): ScorecardCell {
  const { fault, prediction, command } = test;
  return {
    fault,
    outcome: 'not tested',
    prediction,
    outageMs: null,
    refusedOperations: null,
    trials: 0,
    why,
    command,
    folder: null,
  };
}

/**
 * Maximum number of times that a test is repeated if it did not show a predicted error. Many errors need a certain moment,
 * which one trial can miss.
 */
const maxRepeats = 2;
/** Maximum number of repetitions if the fault has missed the lock, because the test then says nothing. */
const maxMisses = 5;

export async function measureCell(test: Test, options: CellOptions): Promise<ScorecardCell> {
  const simulated = await simulateTest(test, options.signal);
  if (simulated !== null) return simulated;
  const cell = await repeatTest(test, options);
  if (cell.outcome !== 'BROKEN' || test.prediction?.outcome === 'BROKEN') return cell;
  for (let seed = test.plan.seed; seed <= test.plan.seed + maxRepeats && !options.signal.aborted; seed += 1) {
    const calm = await tryOnce({ ...test, plan: { ...test.plan, faults: [], seed } }, options);
    if (calm.outcome === 'BROKEN')
      return {
        ...calm,
        outcome: 'not decided',
        why: brokenAnyway,
        breaksWithoutFault: true,
        command: test.command.replaceAll(/ --fault \S+/g, ''),
      };
  }
  return cell;
}

async function simulateTest(test: Test, signal: AbortSignal): Promise<ScorecardCell | null> {
  const played = await simulateCell(test.plan.strategies[0]!, test.fault, signal);
  if (played === null) return null;
  const { stories, ...cell } = played;
  const { env = [] } = test.plan.strategies[0]!;
  const words = env.length === 0 ? '' : ` --env ${env.join(',')}`;
  const command = commandLine(`simulate ${shellQuoted(test.lock)}${words} --fault ${test.fault}`);
  return { ...emptyCell(test, ''), ...cell, command, trials: stories, simulated: true };
}

/** Runs the test until the fault has hit the lock often enough. */
async function repeatTest(test: Test, options: CellOptions): Promise<ScorecardCell> {
  const decided: ScorecardCell[] = [];
  let missed: ScorecardCell | null = null;
  const isOpen = (): boolean =>
    decided.length < options.trials ||
    (options.trials === 1 && decided.length <= maxRepeats && decided.every(mayHaveMissed));
  for (let misses = 0; isOpen() && misses <= maxMisses && !options.signal.aborted;) {
    // Another seed changes the moment of the fault, and the servers that it hits.
    const plan = { ...test.plan, seed: test.plan.seed + decided.length + misses };
    const trial = await tryOnce({ ...test, plan }, options);
    if (trial.outcome === 'not tested') return trial;
    if (trial.outcome === 'not decided') {
      missed = trial;
      misses += 1;
    } else decided.push(trial);
  }
  return decided.length === 0 ? (missed ?? emptyCell(test, interrupted)) : merge(decided);
}

/**
 * Returns whether the test may have missed an error, or whether a busy machine may have kept all clients from the lock. An
 * error that was found is never tested again.
 */
function mayHaveMissed({ outcome, prediction }: ScorecardCell): boolean {
  return (outcome === 'held' || outcome === 'no lock') && prediction !== null && prediction.outcome !== outcome;
}

/**
 * Results that several trials can have. The first one that occurs is the result of all trials: an error counts even if it
 * is rare, and a lock that clients got during the fault is available, because a busy machine can only delay them.
 */
const decisiveFirst = ['BROKEN', 'late write', 'refused', 'held', 'no lock'] as const;

function merge(trials: readonly ScorecardCell[]): ScorecardCell {
  const groups = decisiveFirst.map((outcome) => trials.filter((trial) => trial.outcome === outcome));
  const decisive = groups.find(({ length }) => length > 0)!;
  const outages = decisive.flatMap(({ outageMs }) => outageMs ?? []);
  return {
    ...decisive.at(-1)!,
    outageMs: outages.length === 0 ? null : median(outages),
    trials: trials.length,
    outcomes: Object.fromEntries(
      decisiveFirst.flatMap((outcome, at) => (groups[at]!.length === 0 ? [] : [[outcome, groups[at]!.length]])),
    ),
  };
}

async function tryOnce(test: Test, { signal, out, lockTests }: CellOptions): Promise<ScorecardCell> {
  try {
    const { runs, folder } = await runBenchmark(test.plan, { out, signal, lockTests, control: false });
    const [run] = runs;
    if (run === undefined) return emptyCell(test, 'nothing was measured');
    const [outcome, why] = outcomeOf(run, test);
    const { refusedOperations } = run;
    return {
      ...emptyCell(test, why),
      outcome,
      outageMs: outageOf(run),
      refusedOperations,
      trials: 1,
      folder,
      story: storyOf(run),
    };
  } catch (error) {
    return emptyCell(test, reasonOf(error));
  }
}

export function outcomeOf(
  run: RunResult,
  test: Pick<Test, 'isInstant' | 'plan'>,
): readonly [ScorecardCell['outcome'], why: string] {
  const wasGrantedLate = run.verdicts.some(({ check, verdict }) => check === 'granted-in-time' && verdict === 'fail');
  if (heldTwice(run) === 'BROKEN' || wasGrantedLate) return ['BROKEN', ''];
  // If lockbench stood still, two holders are not counted, and their harm would look like a late write.
  const { evidence = [] } = run.verdicts.find(({ check }) => check === 'assumptions') ?? {};
  if (evidence.some((one) => one.kind === 'count' && one.what === 'standstill-ms'))
    return ['not decided', 'the machine was so busy that lockbench stood still'];
  if (run.harm !== null && run.harm.count > 0) return ['late write', ''];
  const idle = run.faults.find(({ effective }) => !effective);
  if (idle !== undefined) return ['not decided', idle.whyNoEffect ?? 'the fault had no effect'];
  if (run.faults.some((fault) => isStuck(fault, test))) return ['no lock', ''];
  if (run.faults.some(({ startedMs }) => startedMs! > test.plan.durationMs - stuckMs))
    return ['not decided', 'the machine was so busy that the fault began too late'];
  if (heldTwice(run) !== 'never')
    return ['not decided', 'the run did not show whether two clients held the lock at the same time'];
  return [run.refusedOperations > 0 ? 'refused' : 'held', ''];
}

/** A lock counts as stuck only if no client could get it for longer than this time, in ms. */
const stuckMs = 1000;
/**
 * A lock counts as stuck if no client could get it for this share of the fault. It is less than 1, because requests that
 * were already on their way can still succeed at the start of the fault.
 */
const stuckShare = 0.8;

/** Returns whether no client could get the lock until the fault ended, or until the end of the run. */
function isStuck(
  { name, longestGap, startedMs, healedMs }: FaultRecord,
  { isInstant, plan }: Pick<Test, 'isInstant' | 'plan'>,
): boolean {
  if (longestGap === null || longestGap.ms <= stuckMs) return false;
  // On a busy machine, the servers can be back long before lockbench notices it.
  const plannedMs = plan.faults.find((one) => one.name === name)?.durationMs ?? Infinity;
  const faultMs = Math.min(plannedMs, (healedMs ?? Infinity) - startedMs!);
  return longestGap.untilMs === null || (!isInstant && longestGap.ms >= stuckShare * faultMs);
}

function outageOf({ faults }: RunResult): number | null {
  const gaps = faults.flatMap(({ longestGap }) => longestGap?.ms ?? []);
  return gaps.length === 0 ? null : Math.max(...gaps);
}

function storyOf({ faults, harm }: RunResult): readonly string[] {
  const events = faults.flatMap(({ startedMs, what }) =>
    startedMs === null ? [] : `${(startedMs / 1000).toFixed(3)} s  ${what}`,
  );
  return harm === null || harm.count === 0 ? events : [...events, `${harm.words}: ${harm.count}`];
}
