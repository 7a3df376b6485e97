/** Explains an incident: its cause if the records prove one, what the lock's design says about it, and what helps. */
import { plural } from '../../base/words.js';
import { runsWithoutLock } from '../../measure/metrics/warnings/troubles.js';
import { holdOption } from '../../rules/hold.js';
import { formatCount } from '../../base/units.js';
import type { RunResult } from '../../contract/index.js';
import { isExclusion } from '../../verify/checks/shared/run-checks.js';
import { fencingAdvice } from '../shared/advice.js';
import { lateViolationsOf } from './run-facts.js';
import { isDataCheck } from './failed-checks.js';
import { faultsBefore } from './faults.js';
import { checksOf, hasBlockedRenewal, hasKeptExclusion, type Incident } from './incidents.js';

export interface Explanation {
  readonly cause?: string | undefined;
  readonly design?: string | undefined;
  readonly advice?: string | undefined;
  /** A page of the manual, with an anchor. */
  readonly docs: string;
}

const generalDocs = 'results.md#violations';
const fencingDocs = 'fencing.md#what-the-lock-protects';
const jobRanTwiceDocs = 'faults.md#why-did-my-job-run-twice';

export function explanationOf(incident: Incident): Explanation {
  const { run, main } = incident;
  if (runsWithoutLock(run))
    return { design: 'This strategy has no lock, so this is expected.', docs: 'method.md#safety-violations' };
  if (main.check === 'overstay' || (isDataCheck(main) && hasKeptExclusion(run))) return lateClient(incident);
  if (isDataCheck(main))
    return { cause: 'The checks do not show whether the lock or a client caused this.', docs: fencingDocs };
  return { design: designText(incident), ...lockFailure(incident) };
}

function lateClient(incident: Incident): Explanation {
  const { run, main } = incident;
  const held = hasKeptExclusion(run) ? 'No two leases overlapped. ' : '';
  const common = {
    design: `${held}No lock can stop a client whose lease has expired.`,
    advice: checksOf(incident).some(isDataCheck) ? fencingText(run) : fencingAdvice,
  };
  if (main.check === 'overstay' && hasBlockedRenewal(run))
    return {
      ...common,
      cause: 'The event loop was blocked for longer than the TTL, so the lease could not be renewed.',
      docs: jobRanTwiceDocs,
    };
  if (run.overrunJobs !== undefined && run.holder === 'auto')
    return {
      ...common,
      cause: `The job (--hold ${holdOption(run)}) was longer than its lease${run.latencyUs.extend.count > 0 ? ' and its renewals' : ''}.`,
      docs: 'results.md#jobs-that-are-too-long',
    };
  const cause = run.holder === 'naive' ? 'The job does not check its lease (--holder naive).' : undefined;
  return { ...common, cause, docs: fencingDocs };
}

function fencingText({ fencing, claims }: RunResult): string {
  const remedies = {
    off: claims.fences === true ? 'To test that, add --fencing reads+writes.' : 'This lock issues no such tokens.',
    writes:
      'With --fencing writes, the storage accepts a stale write until the next holder has written. Use --fencing reads+writes.',
    'reads+writes': 'In this run it did, but the data was corrupted in another way.',
    unique: 'In this run, it rejected duplicates, but the data was corrupted in another way.',
  };
  return `${fencingAdvice} ${remedies[fencing]}`;
}

function lockFailure(incident: Incident): Explanation {
  const { run, main } = incident;
  if (isExclusion(main)) return twoHolders(incident);
  if (main.check === 'fencing-order') return { docs: 'fencing.md#where-tokens-come-from' };
  if (main.evidence.some((one) => one.kind === 'lease' && (one.waitedMs ?? 0) > run.ttlMs))
    return {
      cause: 'The client had waited for longer than the TTL. No lease protects its job, so the job can run twice.',
      docs: jobRanTwiceDocs,
    };
  const isKilled = run.faults.some(({ name, effective }) => name === 'crash-holder' && effective);
  if (main.check === 'deadlock-freedom' && isKilled && !run.claims.expires)
    return { cause: 'The holder was killed, and this lock never expires.', docs: generalDocs };
  return { docs: generalDocs };
}

function twoHolders({ run, main }: Incident): Explanation {
  if (main.evidence.some((one) => one.kind === 'overlap' && one.wrongReleaser != null)) {
    const purpose = lateViolationsOf(run) > 0 ? ' The late-release phase tests this on purpose.' : '';
    return {
      cause: `A client released the lock after its lease had expired, which deleted the next holder's lock.${purpose}`,
      advice: 'A release must check that the client still owns the lock.',
      docs: 'known-locks.md#a-late-del-deletes-the-lock-of-the-next-holder',
    };
  }
  if (run.failover !== undefined) return { docs: 'failover.md#two-holders' };
  return { docs: brokenAssumption(run, main.check) === null ? generalDocs : 'faults.md#break-mutual-exclusion' };
}

function designText({ run, main }: Incident): string {
  if (!main.claimed) return 'This lock is not designed to prevent this.';
  const assumption = brokenAssumption(run, main.check);
  if (assumption !== null) return assumption;
  const mayLoseLocks = run.failover !== undefined && run.topology.replicas > 0 && run.claims.toleratesLoss === 0;
  if (isExclusion(main) && mayLoseLocks && faultsBefore(run, main.check).length > 0)
    return 'This lock does not guarantee mutual exclusion in a failover.';
  const isAssumed = main.evidence.every((one) => one.kind === 'overlap' && one.isRenewalAssumed === true);
  if (isExclusion(main) && isAssumed && faultsBefore(run, main.check).length > 0)
    return 'lockbench assumed that the lock kept renewing its lease, but the fault may have stopped that. To make the job stop in time, update expiresAt in the handle after each renewal.';
  return 'The lock should have prevented this.';
}

/**
 * Explains a failure that the lock's design allows. For example, a lock may assume that servers never lose data, and a
 * fault may break that assumption. Returns null if no assumption was broken before the failure.
 */
export function brokenAssumption(run: RunResult, check: string): string | null {
  // Lost writes and wrong clocks explain why a lock is held twice, but not why nobody gets it.
  if (check === 'availability' || check === 'deadlock-freedom') return null;
  const before = faultsBefore(run, check);
  const losses = before.flatMap((fault) => [...fault.lost, ...(check === 'fencing-order' ? fault.emptied : [])]);
  const lost = new Set(losses).size;
  const { toleratesLoss } = run.claims;
  const mayLose =
    toleratesLoss === 0
      ? 'no server loses'
      : `at most ${plural(toleratesLoss, '1 server loses', `${toleratesLoss} servers lose`)}`;
  const sentences = [
    ...(lost > toleratesLoss
      ? [
          `Safe only if ${mayLose} acknowledged writes. In this run, ${formatCount(lost)} ${plural(lost, 'server')} did.`,
        ]
      : []),
    ...(before.some(({ breaksClocks }) => breaksClocks)
      ? ['Safe only if no clock jumps or drifts. In this run, lockbench changed a clock.']
      : []),
  ];
  return sentences.length === 0 ? null : sentences.join(' ');
}
