/** Evaluates a benchmark with a fault. */
import { type FaultRecord, type RunResult } from '../../contract/index.js';
import { shortestOutageMs } from '../../rules/outages.js';
import { longestOutage, withOutagesOf } from '../../measure/metrics/outage.js';
import type { Test } from '../tests.js';
import { failoverSymptoms, whyRecoveryIsOpen } from '../../measure/metrics/symptoms.js';
import { hasSpareServer } from '../../rules/failover-runs.js';
import type { ScorecardCell, Verdict } from '../cell.js';
import { assess, hasFailed, type Assessment } from '../../measure/metrics/assessment.js';

const disappeared = 'a held lock disappeared from the servers, but no other client took it';

export function verdictOfRun(run: RunResult, test: Pick<Test, 'isInstant' | 'plan'>): Verdict {
  const [outcome, why] = outcomeOf(run, test);
  const symptom = run.failover === undefined || hasSpareServer(run) ? failoverSymptoms(run).join('; ') : '';
  const rule = brokenRule(assess(run));
  const hasFailedCheck = outcome === 'not decided' && (hasFailed(run) || hasFaultRemovedLock(run));
  return {
    outcome,
    why,
    ...(rule !== undefined && { rule }),
    ...(hasFailedCheck && { hasFailedCheck }),
    outageMs: outageOf(run),
    ...(run.timerMs !== undefined && { timer: { backend: run.backend, ms: run.timerMs } }),
    ...(symptom !== '' && { symptom }),
    refusedOperations: run.refusedOperations,
    trials: 1,
    story: traceOf(run),
  };
}

type Outcome = readonly [ScorecardCell['outcome'], why: string];

/** The checks that break a lock without two holders, with the name of their rule in the simulation. */
const rules: Readonly<Record<string, string>> = {
  'granted-in-time': 'granted-late',
  'fencing-order': 'fence-not-growing',
};
const staleWriteChecks = new Set(['overstay', 'lost-updates', 'contiguity']);
const outageChecks = new Set(['deadlock-freedom', 'availability']);

function brokenRule({ hasTwoHolders, failures }: Assessment): string | undefined {
  return hasTwoHolders ? undefined : failures.map(({ check }) => rules[check]).find(Boolean);
}

export function outcomeOf(run: RunResult, test: Pick<Test, 'isInstant' | 'plan'>): Outcome {
  const assessment = assess(run);
  const { failures, hasTwoHolders, whyUntested, outcome, reason } = assessment;
  if (hasTwoHolders || brokenRule(assessment) !== undefined) return ['BROKEN', ''];
  if (whyUntested === 'disturbed')
    return ['not decided', `the run was disturbed, for example by a busy machine (${reason})`];
  if ((run.harm?.count ?? 0) > 0 || failures.some(({ check }) => staleWriteChecks.has(check)))
    return ['late write', ''];
  const ofFault = outcomeOfFault(run, test);
  if (ofFault !== null) return ofFault;
  if (failures.some(({ check }) => outageChecks.has(check))) return ['no lock', ''];
  if (whyUntested !== null)
    return ['not decided', 'the run did not show whether two clients held the lock at the same time'];
  if (hasFaultRemovedLock(run)) return ['not decided', disappeared];
  if (outcome === 'failed') return ['not decided', `the check ${reason} failed, although two holders were not seen`];
  if (outcome === 'invalid') return ['not decided', `the run was not valid (${reason})`];
  return [run.refusedOperations ? 'refused' : 'held', ''];
}

/** Returns the outcome of a fault that missed the lock, or left it unavailable. Otherwise null. */
function outcomeOfFault(run: RunResult, test: Pick<Test, 'isInstant' | 'plan'>): Outcome | null {
  const idle = run.faults.find(({ effective }) => !effective);
  if (idle !== undefined) return ['not decided', idle.whyNoEffect ?? 'the fault had no effect'];
  // A cell stands for a stall that is longer than the lease.
  if (run.faults.some(({ outlastedStallMs }) => outlastedStallMs !== undefined))
    return ['not decided', 'the lease outlasted the stall'];
  if (run.failover?.recovery === 'not decided') return ['not decided', whyRecoveryIsOpen(run.failover)];
  // No lock works while its only primary is down, so the fault cannot have reached this one.
  if (
    run.failover?.worksMs === 0 &&
    run.failover.how !== 'planned' &&
    /^(replicated|sentinel)$/.test(run.topology.kind)
  )
    return ['not decided', 'the lock kept working before a replica took over, so the fault has missed it'];
  if (run.failover?.recovery === 'no recovery') return ['no lock', ''];
  if (run.failover === undefined && run.faults.some((fault) => isStuck(fault, test))) return ['no lock', ''];
  if (run.faults.some(({ startedMs }) => (startedMs ?? 0) > test.plan.durationMs - stuckMs))
    return ['not decided', 'the machine was so busy that the fault began too late'];
  return null;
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
  const faultMs = Math.min(plannedMs, (healedMs ?? Infinity) - (startedMs ?? 0));
  return longestGap.untilMs === null || (!isInstant && longestGap.ms >= stuckShare * faultMs);
}

/** Returns 0 only if the run could have shown an outage. */
export function outageOf(run: RunResult): number | null {
  const { faults, orphans, topology } = run;
  if (faults.every(({ startedMs }) => startedMs === null)) return null;
  // A cell shows how long the whole lock was down.
  const outage = longestOutage(withOutagesOf('all keys', run), faults);
  if (outage !== null) return outage.ms;
  // After a slow start, a whole lease can look like a usual wait.
  if (orphans.longestMs > shortestOutageMs) return orphans.longestMs;
  // A client holds the only key during a restart, which hides the election.
  const isHidden = topology.kind === 'cluster' && faults.some(({ restartedMs }) => restartedMs !== undefined);
  return isHidden ? null : 0;
}

function traceOf({ faults, harm }: RunResult): readonly string[] {
  const events = faults.flatMap(({ startedMs, what }) =>
    startedMs === null ? [] : `${(startedMs / 1000).toFixed(3)} s  ${what}`,
  );
  return harm === null || harm.count === 0 ? events : [...events, `${harm.words}: ${harm.count}`];
}
