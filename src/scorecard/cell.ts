/** Tests one lock with one fault, and classifies the result. This produces one cell of the scorecard table. */
import { shellQuoted } from '../base/shell-text.js';
import { commandLine } from '../base/command-line.js';
import {
  LockbenchError,
  type BackendName,
  type FaultOutcome,
  type FaultRecord,
  type Prediction,
  type RunResult,
} from '../contract/index.js';
import { median } from '../base/statistics.js';
import { explainSystemError } from '../base/system-errors.js';
import { heldTwice } from '../judge/checks/shared/run-checks.js';
import { shortestOutageMs } from '../rules/outages.js';
import { longestOutage } from '../measure/metrics/outage.js';
import { runBenchmark } from '../measure/run/benchmark.js';
import type { LockTests } from '../measure/run/own-locks.js';
import type { EventName, Test } from './tests.js';
import { simulateCell } from './simulated-cell.js';

export interface ScorecardCell {
  readonly fault: string;
  /** Marks the cell of an event. It never changes the exit code. */
  readonly event?: EventName;
  /** The rule that a story has broken. Missing for a run in real time. */
  readonly rule?: string;
  readonly outcome: FaultOutcome | 'not decided' | 'not tested';
  readonly prediction: Prediction | null;
  /**
   * The longest time during which no client could get the lock, in ms. The median of several trials. Null if unknown.
   */
  readonly outageMs: number | null;
  /** The time after which the servers replace a silent primary or leader. Missing if they never do. */
  readonly timer?: { readonly backend: BackendName; readonly ms: number };
  /**
   * Number of reads and writes that the storage refused, because their fencing token was too old. Null if the test did
   * not run.
   */
  readonly refusedOperations: number | null;
  /** Number of benchmark runs in which the fault had an effect, or number of simulated stories. */
  readonly trials: number;
  /** Number of benchmark runs with each result. Missing for simulated tests, which stop at the first failure. */
  readonly outcomes?: Readonly<Partial<Record<FaultOutcome, number>>>;
  /** Explains why there is no clear result. Otherwise empty. */
  readonly why: string;
  readonly command: string;
  readonly folder: string | null;
  /** True if the result comes from a simulation. Missing if it comes from a benchmark in real time. */
  readonly simulated?: true;
  /** True if the test had a short outage, and this is the result of its repeat while no other test ran. */
  readonly alone?: true;
  /** The events of the test, one sentence each. Missing if the test did not run, or if a simulation found nothing. */
  readonly story?: readonly string[];
  /** True if the lock fails even without the injected fault. `command` then reproduces that failure. */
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

/** Returns the error message and its hint, such as how to install a missing server. Rethrows unexpected errors. */
export function reasonOf(cause: unknown): string {
  const error = explainSystemError(cause);
  if (!(error instanceof LockbenchError)) throw error;
  const message = error.message.replace(/\.$/, '');
  // The ways to install a server are a table, which does not fit into a sentence.
  const isInstallTable = ['NO_SERVER', 'NO_REDIS'].includes(error.code) && error.hint.includes('\n');
  const hint = isInstallTable ? `To see how to get it: ${commandLine('doctor')}` : error.hint;
  return hint === '' ? message : `${message}. ${hint}`;
}

export function emptyCell(test: Pick<Test, 'fault' | 'prediction' | 'command' | 'event'>, why: string): ScorecardCell {
  const { fault, prediction, command, event } = test;
  return {
    fault,
    ...(event && { event }),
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
 * Maximum number of repeats if a test did not show the predicted failure. Many failures depend on exact timing, which a
 * single run can miss.
 */
const maxRepeats = 2;
/** Maximum number of repeats for runs without a clear result, for example because the fault had no effect. */
const maxMisses = 5;
const disappeared = 'a held lock disappeared from the servers, but no other client took it';

export async function measureCell(test: Test, options: CellOptions): Promise<ScorecardCell> {
  if (test.event !== undefined) return repeatTest(test, options);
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

/** Repeats the test until enough runs have a clear result, and merges their results. */
async function repeatTest(test: Test, options: CellOptions): Promise<ScorecardCell> {
  const decided: ScorecardCell[] = [];
  const missed: ScorecardCell[] = [];
  const isOpen = (): boolean =>
    decided.length < options.trials ||
    (options.trials === 1 && decided.length <= maxRepeats && decided.every(mayHaveMissed));
  while (isOpen() && missed.length <= maxMisses && !options.signal.aborted) {
    // A different seed changes when the fault starts and which servers it affects.
    const plan = { ...test.plan, seed: test.plan.seed + decided.length + missed.length };
    const trial = await tryOnce({ ...test, plan }, options);
    if (trial.outcome === 'not tested') return trial;
    if (trial.outcome === 'not decided') missed.push(trial);
    else decided.push(trial);
  }
  return cellOfTrials(decided, missed) ?? emptyCell(test, interrupted);
}

/** Merges all runs of a test. A run in which a held lock disappeared outweighs the runs that went well. */
export function cellOfTrials(
  decided: readonly ScorecardCell[],
  missed: readonly ScorecardCell[],
): ScorecardCell | undefined {
  const withLostLock = missed.find(({ why }) => why === disappeared);
  if (decided.length === 0) return withLostLock ?? missed.at(-1);
  const cell = merge(decided);
  return cell.outcome === 'held' ? (withLostLock ?? cell) : cell;
}

/**
 * Returns whether an unexpected result may be due to chance. `held` can mean that the run missed a rare failure. `no
 * lock` can mean that the machine was too busy.
 */
function mayHaveMissed({ outcome, prediction, fault }: ScorecardCell): boolean {
  // A failover is watched for long enough to rule out a busy machine.
  if (fault === 'failover') return false;
  return (outcome === 'held' || outcome === 'no lock') && prediction !== null && prediction.outcome !== outcome;
}

/**
 * Outcomes in order of priority, for merging several runs. One failed run outweighs any number of good runs. `no lock`
 * comes last, because a busy machine can cause it.
 */
const decisiveFirst = ['BROKEN', 'late write', 'refused', 'held', 'no lock'] as const;

function merge(trials: readonly ScorecardCell[]): ScorecardCell {
  // A predicted outage can need a certain moment too, such as a holder on the far side of a partition.
  const expected = trials.find(
    ({ event, outcome, prediction }) => event && outcome === 'no lock' && prediction?.outcome === outcome,
  );
  const groups = decisiveFirst.map((outcome) => trials.filter((trial) => trial.outcome === outcome));
  const first = groups.find(({ length }) => length > 0)!;
  const decisive = expected && first[0].outcome === 'held' ? [expected] : first;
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
      ...(run.timerMs !== undefined && { timer: { backend: run.backend, ms: run.timerMs } }),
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
  // A run in which lockbench stalled cannot detect overlapping holders reliably, so leave it undecided.
  const { evidence = [] } = run.verdicts.find(({ check }) => check === 'assumptions') ?? {};
  if (evidence.some((one) => one.kind === 'count' && one.what === 'standstill-ms'))
    return ['not decided', 'the machine was so busy that lockbench stood still'];
  if (run.harm !== null && run.harm.count > 0) return ['late write', ''];
  const idle = run.faults.find(({ effective }) => !effective);
  if (idle !== undefined) return ['not decided', idle.whyNoEffect ?? 'the fault had no effect'];
  if (run.failover?.recovery === 'not decided') return ['not decided', 'the run ended before the recovery was decided'];
  if (run.failover?.recovery === 'no recovery') return ['no lock', ''];
  if (run.failover === undefined && run.faults.some((fault) => isStuck(fault, test))) return ['no lock', ''];
  if (run.faults.some(({ startedMs }) => startedMs! > test.plan.durationMs - stuckMs))
    return ['not decided', 'the machine was so busy that the fault began too late'];
  if (heldTwice(run) !== 'never')
    return ['not decided', 'the run did not show whether two clients held the lock at the same time'];
  if (hasFaultRemovedLock(run)) return ['not decided', disappeared];
  return [run.refusedOperations > 0 ? 'refused' : 'held', ''];
}

/** Ignores locks that end with their session, because a lost session removes them by design. */
function hasFaultRemovedLock({ claims, faults, verdicts }: RunResult): boolean {
  if (claims.lease === 'session') return false;
  const canRemoveLock = faults.some(({ lost, breaksClocks }) => lost.length > 0 || breaksClocks);
  return canRemoveLock && verdicts.some(({ check, verdict }) => check === 'validity-honoured' && verdict === 'fail');
}

/** A lock counts as stuck only if no client could get it for longer than this time, in ms. */
const stuckMs = 1000;
/**
 * A lock counts as stuck if it is unavailable for this share of the fault's duration. The value is below 1, because
 * pending requests can still succeed after the fault starts.
 */
const stuckShare = 0.8;

/** Returns whether the lock was unavailable during most of the fault, or never became available again. */
function isStuck(
  { name, longestGap, startedMs, healedMs }: FaultRecord,
  { isInstant, plan }: Pick<Test, 'isInstant' | 'plan'>,
): boolean {
  if (longestGap === null || longestGap.ms <= stuckMs) return false;
  // Cap the fault's duration at the planned value, because the measured value can be too long on a busy machine.
  const plannedMs = plan.faults.find((one) => one.name === name)?.durationMs ?? Infinity;
  const faultMs = Math.min(plannedMs, (healedMs ?? Infinity) - startedMs!);
  return longestGap.untilMs === null || (!isInstant && longestGap.ms >= stuckShare * faultMs);
}

/** Returns 0 only if the run could have shown an outage. */
export function outageOf(run: RunResult): number | null {
  const { faults, orphans, topology } = run;
  if (faults.every(({ startedMs }) => startedMs === null)) return null;
  const outage = longestOutage(run, faults);
  if (outage !== null) return outage.ms;
  // After a slow start, a whole lease can look like a usual wait.
  if (orphans.longestMs > shortestOutageMs) return orphans.longestMs;
  // A client holds the only key during a restart, which hides the election.
  const isHidden = topology.kind === 'cluster' && faults.some(({ restartedMs }) => restartedMs !== undefined);
  return isHidden ? null : 0;
}

function storyOf({ faults, harm }: RunResult): readonly string[] {
  const events = faults.flatMap(({ startedMs, what }) =>
    startedMs === null ? [] : `${(startedMs / 1000).toFixed(3)} s  ${what}`,
  );
  return harm === null || harm.count === 0 ? events : [...events, `${harm.words}: ${harm.count}`];
}
