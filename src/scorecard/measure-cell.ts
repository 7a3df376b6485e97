/** Tests one lock with one fault, by a search in virtual time if possible, and otherwise with benchmarks. */
import { shellQuoted } from '../base/shell-text.js';
import { commandLine } from '../base/command-line.js';
import { median } from '../base/statistics.js';
import { runBenchmark } from '../measure/run/benchmark.js';
import type { LockTests } from '../measure/run/own-locks.js';
import { isFailover } from '../rules/failover-runs.js';
import type { Test } from './tests.js';
import { searchFault } from './simulated-cell.js';
import { brokenAnyway, emptyCell, interrupted, isGood, reasonOf, type ScorecardCell } from './cell.js';
import { verdictOf } from './verdicts/verdict.js';
import { envOptionsText } from '../rules/env-values.js';

export interface CellOptions {
  readonly trials: number;
  readonly out: string;
  readonly lockTests: LockTests;
  readonly signal: AbortSignal;
}

/**
 * Maximum number of repeats if a test did not show the predicted failure. Many failures depend on exact timing, which a
 * single run can miss.
 */
const maxRepeats = 2;
/** Maximum number of repeats for runs without a clear result, for example because the fault had no effect. */
const maxMisses = 5;

export async function measureCell(test: Test, options: CellOptions): Promise<ScorecardCell> {
  const isUsersLock = test.plan.strategies[0].env !== undefined;
  if (test.event !== undefined && !isUsersLock) return repeatTest(test, options);
  const simulated = test.event === undefined ? await simulateTest(test, options.signal) : null;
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
  const finished = await searchFault(test.plan.strategies[0], test.fault, signal, test.stories);
  if (finished === null) return null;
  const words = envOptionsText(test.plan.strategies[0]);
  const command = commandLine(`simulate ${shellQuoted(test.lock)}${words} --fault ${test.fault}`);
  return { ...emptyCell(test, ''), ...verdictOf({ search: finished }), command, simulated: true };
}

/** Repeats the test until enough runs have a clear result, and merges their results. */
export async function repeatTest(test: Test, options: CellOptions): Promise<ScorecardCell> {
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

/** Merges all runs of a test. A run that failed a check outweighs the runs that went well. */
export function cellOfTrials(
  decided: readonly ScorecardCell[],
  missed: readonly ScorecardCell[],
): ScorecardCell | undefined {
  const failed = missed.find(({ hasFailedCheck }) => hasFailedCheck);
  if (decided.length === 0) return failed ?? missed.at(-1);
  const cell = merge(decided);
  return isGood(cell) ? (failed ?? cell) : cell;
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
  // A failover without recovery always counts, because it is watched for long enough to rule out a busy machine.
  const expected = trials.find(
    ({ event, fault, outcome, prediction }) =>
      outcome === 'no lock' && (fault === 'failover' || (event && prediction?.outcome === outcome)),
  );
  const groups = decisiveFirst.map((outcome) => trials.filter((trial) => trial.outcome === outcome));
  const first = groups.filter(({ length }) => length > 0)[0];
  const decisive = expected && first[0].outcome === 'held' ? [expected] : first;
  const outages = decisive.flatMap(({ outageMs }) => outageMs ?? []);
  return {
    ...decisive[decisive.length - 1],
    outageMs: outages.length === 0 ? null : median(outages),
    trials: trials.length,
    outcomes: Object.fromEntries(
      decisiveFirst.flatMap((outcome, at) => (groups[at].length === 0 ? [] : [[outcome, groups[at].length]])),
    ),
  };
}

/** Names the folder of a run by its lock and fault, such as `redlock-power-loss-fsync`. */
export function folderNameOf({ plan, fault }: Pick<Test, 'plan' | 'fault'>): string {
  const [{ label, backend }] = plan.strategies;
  const how = plan.faults.find(isFailover)?.options['how'];
  const words = [label, plan.faults.length === 0 ? 'no-fault' : fault];
  if (how !== undefined) words.push(String(how));
  if (backend === 'redis' && plan.persistence === 'always') words.push('fsync');
  return words.join('-');
}

async function tryOnce(test: Test, { signal, out, lockTests }: CellOptions): Promise<ScorecardCell> {
  try {
    const { runs, folder } = await runBenchmark(test.plan, {
      out,
      signal,
      lockTests,
      control: false,
      folderName: folderNameOf(test),
    });
    const [run] = runs;
    if (run === undefined) return emptyCell(test, 'nothing was measured');
    return { ...emptyCell(test, ''), ...verdictOf({ run, test }), folder };
  } catch (error) {
    return emptyCell(test, reasonOf(error));
  }
}
