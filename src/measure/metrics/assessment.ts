/**
 * Turns the checks of a run into its one verdict. Exit codes, thresholds, reports and scorecard cells all read this
 * assessment, so that they cannot disagree.
 */
import {
  exitCodes,
  type Evidence,
  type NodeFailure,
  type RunAssessment,
  type RunResult,
  type Verdict,
} from '../../contract/index.js';
import { isExclusion, isInvalid, isViolation, letsJobsOverlap } from '../../verify/checks/shared/run-checks.js';
import { startsNewProcess } from '../../rules/failover-runs.js';
import { invalidity } from './run-validity.js';
import { subjectOf } from '../../rules/subject.js';

/** The reasons why a run without violations can still fail to show that a lock is safe. */
export type WhyUntested =
  | 'not-checked'
  | 'check-inconclusive'
  | 'disturbed'
  | 'no-lock'
  | 'one-client'
  | 'own-keys'
  | 'no-contention'
  | 'unattributed'
  | 'no-new-process';

export interface Assessment extends Pick<RunAssessment, 'outcome' | 'reason' | 'checkedAcquires'> {
  /** The failed checks, the most serious first. `mutual-exclusion` and `mutual-exclusion-recheck` appear as one. */
  readonly failures: readonly Verdict[];
  /**
   * Failed checks that do not count against the lock, because the run was disturbed: for example, the machine was
   * paused, or another program changed the servers.
   */
  readonly ignored: readonly Verdict[];
  readonly whyInvalid: readonly (Evidence | NodeFailure)[];
  readonly whyUntested: WhyUntested | null;
  /** True if two clients held the lock at the same time, even if `--fencing unique` prevented harm. */
  readonly hasTwoHolders: boolean;
  /**
   * The largest number of violations that any one check found. If that is 0 but the checks were unreliable, it is null.
   */
  readonly violations: number | null;
}

const mostSeriousFirst = [
  'real-jobs',
  'mutual-exclusion',
  'mutual-exclusion-recheck',
  'granted-in-time',
  'deadlock-freedom',
  'availability',
  'validity-honoured',
  'fencing-order',
  'lost-lease-signalled',
  'keys-left',
  'overstay',
];

const highestCount = (verdicts: readonly Verdict[]): number => Math.max(0, ...verdicts.map((one) => one.violations));

function failuresOf({ verdicts }: RunResult): readonly Verdict[] {
  const failed = verdicts.filter(isViolation);
  const ranked = mostSeriousFirst.flatMap((name) => failed.filter(({ check }) => check === name));
  const exclusion = ranked.filter(isExclusion);
  return [...new Set([...ranked, ...failed])].flatMap((verdict) => {
    if (!isExclusion(verdict)) return verdict;
    return verdict === exclusion[0] ? { ...verdict, violations: highestCount(exclusion) } : [];
  });
}

/**
 * Returns whether an inconclusive check saw a possible violation. The first entry of `evidence` only says why the check
 * is inconclusive, so an observation is a second entry.
 */
const hasObservation = ({ verdict, evidence }: Verdict): boolean => verdict === 'undecided' && evidence.length > 1;

/** Returns why the number of violations is unknown or unreliable. Null if it is reliable. */
function whyUncounted(run: RunResult): WhyUntested | null {
  const { verdicts, faults } = run;
  const safety = verdicts.filter(subjectOf(run).hasOwnCheck ? ({ check }) => check === 'check' : isExclusion);
  if (verdicts.some((one) => isInvalid(one) && one.verdict === 'fail')) return 'disturbed';
  if (safety.length === 0) return 'not-checked';
  const hasMissedFault = faults.some(({ effective }) => !effective);
  return hasMissedFault || safety.some(({ verdict }) => verdict === 'undecided') ? 'check-inconclusive' : null;
}

/**
 * Returns why even a broken lock would have passed this run, for example because it had only one client. Null if there
 * is no such reason.
 */
function whyUndetectable(run: RunResult): WhyUntested | null {
  const { topology, contenders, keyChoice, detectionPower, wasContended, verdicts, failover } = run;
  if (subjectOf(run).hasOwnCheck) return null;
  if (topology.kind === 'none') return 'no-lock';
  if (contenders === 1) return 'one-client';
  if (keyChoice === 'own') return 'own-keys';
  // The control run is short, so it can miss the overlaps of a load whose requests did meet.
  const overlaps = detectionPower?.violationsPer1000 ?? null;
  if (wasContended === null ? overlaps === 0 : !wasContended && !overlaps) return 'no-contention';
  const seen = verdicts.flatMap(({ verdict, evidence }) => (verdict === 'undecided' ? evidence : []));
  if (seen.some(({ kind }) => kind === 'overlap' || kind === 'stall')) return 'unattributed';
  return failover?.newProcessMs === null && startsNewProcess(topology) ? 'no-new-process' : null;
}

function identifierOf(reason: Evidence | NodeFailure): string {
  if ('code' in reason) return reason.code;
  return 'what' in reason ? reason.what : 'other';
}

function verdictOf({
  failures,
  whyInvalid,
  whyUntested,
}: Pick<Assessment, 'failures' | 'whyInvalid' | 'whyUntested'>): Pick<Assessment, 'outcome' | 'reason'> {
  if (failures.length > 0) return { outcome: 'failed', reason: failures[0].check };
  if (whyInvalid.length > 0) return { outcome: 'invalid', reason: identifierOf(whyInvalid[0]) };
  return { outcome: whyUntested === null ? 'passed' : 'untested', reason: whyUntested };
}

export function assess(run: RunResult): Assessment {
  const { verdicts } = run;
  const failures = failuresOf(run);
  const overlaps = verdicts.filter((one) => isExclusion(one) && one.verdict === 'fail');
  const violations = highestCount([...failures, ...overlaps]);
  const uncounted = whyUncounted(run);
  const whyUntested = violations > 0 ? null : (uncounted ?? whyUndetectable(run));
  const reasons = { failures, whyInvalid: invalidity(run), whyUntested };
  return {
    ...verdictOf(reasons),
    ...reasons,
    ignored: uncounted === 'disturbed' ? verdicts.filter(hasObservation) : [],
    hasTwoHolders: overlaps.length > 0 || verdicts.some(letsJobsOverlap),
    violations: violations === 0 && uncounted !== null ? null : violations,
    checkedAcquires: verdicts.find(({ check }) => check === 'assumptions')?.samples || run.grants,
  };
}

export const hasFailed = (run: RunResult): boolean => assess(run).outcome === 'failed';

/** Returns true if the safety checks found nothing but cannot be trusted, for example because the run was disturbed. */
export function isSafetyInconclusive(run: RunResult): boolean {
  const { whyUntested } = assess(run);
  return whyUntested !== null && whyUntested !== 'not-checked';
}

/** Returns whether no request of the run could have met another, so that even a missing lock shows no violation. */
export function lacksContention(run: RunResult): boolean {
  return ['no-lock', 'one-client', 'own-keys', 'no-contention'].includes(assess(run).whyUntested ?? '');
}

/**
 * Returns the exit code of the most serious problem: a violation, then an invalid run, then a missed threshold.
 * @param isIncomplete True if records are missing.
 */
export function exitCodeOf(runs: readonly RunResult[], isIncomplete: boolean): number {
  const outcomes = new Set(runs.map((run) => assess(run).outcome));
  if (outcomes.has('failed')) return exitCodes.violation;
  if (isIncomplete || outcomes.has('invalid')) return exitCodes.invalid;
  if (runs.some((run) => run.thresholds.some(({ ok }) => !ok))) return exitCodes.threshold;
  return exitCodes.ok;
}
