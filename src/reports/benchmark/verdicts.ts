import type { FaultRecord, Result, RunResult, Verdict } from '../../contract/index.js';
import { formatCount, formatMs, formatNumber, formatPercent } from '../../base/units.js';
import { isExclusion, isInvalid, isViolation } from '../../judge/checks/shared/run-checks.js';
import { evidenceItemsOf, highestRate, reasonOf, sentence } from '../shared/evidence.js';
import type { Finding } from '../shared/page.js';
import { groupBy, inWords, plural } from '../shared/text.js';
import { cleanGrants, createFinding, runsWithoutLock, detectionPowerOf, timesText, trialsText } from './contestant.js';
import { brokenAssumption } from './faults.js';
import { simulationCheck } from './simulated.js';
import { assess, hasFailed, isSafetyInconclusive } from '../../measure/metrics/assessment.js';

export function failureText(run: RunResult, { check, claimed, violations, evidence }: Verdict): string {
  const n = formatCount(violations);
  const times = timesText(violations);
  switch (check) {
    case simulationCheck:
      return evidence.map(sentence).join('\n');
    case 'mutual-exclusion':
    case 'mutual-exclusion-recheck': {
      const { failures, checkedAcquires } = assess(run);
      const count = failures.find(isExclusion)?.violations ?? violations;
      return `two clients held the lock at the same time (${timesText(count)} in ${formatCount(checkedAcquires)} checked acquires)`;
    }
    case 'lost-updates':
      if (run.resource !== 'server')
        return `${n} ${plural(violations, 'update', 'updates')} of the protected data ${plural(violations, 'was', 'were')} lost`;
      return run.harm === null
        ? `two clients read the same value, and both changed it (${times})`
        : repeatedWritesText(run.harm, violations);
    case 'contiguity':
      return `a client read or wrote the protected data after the next holder had begun to use it (${times})`;
    case 'fencing-order':
      // Blames the lock if it guarantees increasing fencing tokens (`claimed`). Otherwise, blames the storage.
      return claimed
        ? 'the fencing token did not increase with every new holder'
        : `the storage accepted a write with an old fencing token (${times})`;
    case 'validity-honoured':
      return `the lock disappeared from the servers while its holder still had a valid lease (${times})`;
    case 'lost-lease-signalled':
      return `a client lost the lock, but was not notified and kept working (${times})`;
    case 'availability':
      return `${stallText(evidence)}, although clients were waiting and enough servers were running`;
    case 'deadlock-freedom': {
      const isKilled = run.faults.some(({ name, effective }) => name === 'crash-holder' && effective);
      return isKilled && !run.claims.expires
        ? 'no client could acquire the lock any more, because its holder was killed and this lock never expires'
        : `${stallText(evidence)}, although clients were waiting`;
    }
    case 'granted-in-time': {
      const late = `an acquire succeeded, but its lease had already expired (${times})`;
      return evidence.some((one) => one.kind === 'lease' && (one.waitedMs ?? 0) > run.ttlMs)
        ? `${late}. Its job can run twice, because no lease protects it. The client had waited for the lock for longer than the TTL`
        : late;
    }
    case 'keys-left':
      return `${n} ${plural(violations, 'key', 'keys')} of the lock remained on the servers after all clients had released it`;
    case 'overstay':
      if (hasBlockedRenewal(run)) return `${blockedRenewalText} (${times})`;
      return `a client kept working after its lease had expired, while the next client already held the lock (${times}). No lock can prevent this`;
    case 'accounting':
      return 'the results of this run cannot be trusted, because its records contradict each other';
    case 'assumptions':
      return 'the results of this run cannot be trusted, because something disturbed the measurement';
    default:
      return `the ${check} check failed (${times})`;
  }
}

function stallText(evidence: Verdict['evidence']): string {
  const stallsMs = evidence.flatMap((one) => (one.kind === 'stall' ? one.untilMs - one.fromMs : []));
  if (stallsMs.length === 0) return 'the lock was stuck';
  return `no client acquired the lock for ${formatMs(Math.max(...stallsMs))}`;
}

/** Explains why a job ran twice: the event loop was blocked, so the lock could not renew its lease. */
export const blockedRenewalText =
  'a job ran twice, because its client blocked the event loop for longer than the TTL. The lease could not be renewed, so it expired, and the next client acquired the lock';

/** Returns whether a stall can explain an expired lease. */
const hasEndedLease = (stall: FaultRecord): boolean => stall.effective && stall.outlastedStallMs === undefined;

export function hasBlockedRenewal({ claims, faults, verdicts }: RunResult): boolean {
  const isPaused = faults.some((fault) => fault.name === 'pause-holder' && hasEndedLease(fault));
  const isOverstayed = verdicts.some(({ check, verdict }) => check === 'overstay' && verdict === 'fail');
  return claims.lease === 'renewed' && isPaused && isOverstayed;
}

/** Returns a finding for each reason why the results of a run are not valid. */
export function invalidityFindings(run: RunResult): readonly Finding[] {
  const disturbed = run.verdicts.filter((one) => isInvalid(one) && one.evidence.length > 1);
  return [...new Set(assess(run).whyInvalid.map(sentence))].map((reason, at) => ({
    ...createFinding(
      'warning',
      run,
      `the run is inconclusive, because ${reason}`,
      at === 0 ? disturbed.flatMap(evidenceItemsOf) : [],
    ),
    isInAnswer: at === 0 && !hasFailed(run),
  }));
}

export function verdictFindings({ runs }: Result): Finding[] {
  // The strategy `none` comes last, because it has no lock and is expected to fail.
  const ordered = [...runs.filter((run) => !runsWithoutLock(run)), ...runs.filter(runsWithoutLock)];
  return [...runs.flatMap(harmOf), ...ordered.flatMap(failuresOf)];
}

function failuresOf(run: RunResult): Finding[] {
  const failed = run.verdicts
    .filter((one) => one.verdict === 'fail' && one.isHarmless !== true && !isInvalid(one))
    .filter((one) => isViolation(one) || !runsWithoutLock(run))
    .sort((a, b) => Number(isExclusion(b)) - Number(isExclusion(a)));
  // Two separate checks test mutual exclusion. If both fail, report only one finding.
  const [first, second] = failed.filter(isExclusion);
  return (
    failed
      // The bugs that the simulation found have diagnostics instead.
      .filter((verdict) => verdict !== second && verdict.check !== simulationCheck)
      .map((verdict) => {
        const secondCheck = verdict === first && second !== undefined ? 'A second, independent check confirms it' : '';
        const text = [failureText(run, verdict), secondCheck, promiseText(run, verdict)]
          .filter((one) => one !== '')
          .join('. ');
        return createFinding(isViolation(verdict) ? 'violation' : 'warning', run, text, evidenceItemsOf(verdict));
      })
  );
}

function promiseText(run: RunResult, verdict: Verdict): string {
  if (verdict.check === 'overstay') return '';
  if (runsWithoutLock(run)) return 'This is expected, because this strategy has no lock.';
  const why = isResourceFailure(verdict) ? whyDespiteExclusion(run) : null;
  if (why !== null) return run.verdicts.find(isResourceFailure) === verdict ? why : '';
  if (!verdict.claimed) return 'This lock is not designed to prevent it.';
  return brokenAssumption(run, verdict.check) ?? 'The lock should have prevented this.';
}

function isResourceFailure({ check, verdict }: Verdict): boolean {
  return verdict === 'fail' && (check === 'lost-updates' || check === 'contiguity');
}

/**
 * Explains why data was damaged although mutual exclusion held. Typically, a client checks its lease, pauses, and
 * writes after the lease has expired. Returns null if this explanation does not apply.
 * Source: Kleppmann, "How to do distributed locking".
 */
export function whyDespiteExclusion(run: RunResult): string | null {
  const exclusion = run.verdicts.filter(isExclusion);
  if (runsWithoutLock(run) || exclusion.length === 0 || exclusion.some(({ verdict }) => verdict !== 'pass'))
    return null;
  const { holder, faults, fencing, claims } = run;
  const pause = faults.find((fault) => fault.event === 'checked' && hasEndedLease(fault));
  const cause =
    holder === 'naive'
      ? 'A client wrote without checking its lease (--holder naive).'
      : pause === undefined
        ? 'A client can stall between checking its lease and writing, so that the write arrives too late.'
        : `A client checked its lease, stalled, and wrote after the lease had expired (fault ${pause.name}: ${pause.what}).`;
  const remedy = {
    off:
      claims.fences === true
        ? 'Fencing can prevent this. Use --fencing reads+writes.'
        : 'Only fencing tokens can prevent this, and this lock design has none.',
    writes:
      'With --fencing writes, the storage accepts a stale write until the next holder has written. Use --fencing reads+writes.',
    'reads+writes':
      'The storage rejected all reads and writes with an old fencing token, but the data was corrupted in another way.',
    unique: 'The storage rejected duplicates, but the data was corrupted in another way.',
  }[fencing];
  return `This happened although no two clients held the lock at the same time. ${cause} ${remedy}`;
}

/** The harm counts only the stale writes. The check also counts the values that later holders repeated after them. */
function repeatedWritesText({ count, words }: NonNullable<RunResult['harm']>, repeated: number): string {
  const cause = 'because two clients read the same value and both changed it';
  if (count === 0 || count >= repeated) return `${formatCount(repeated)} ${words}, ${cause}`;
  return `${formatCount(count)} ${words}, ${cause}. That set the data back, so ${formatCount(repeated)} values in total were written again`;
}

function harmOf(run: RunResult): Finding[] {
  const { trials, harm, orphans, grants, verdicts } = run;
  const found: Finding[] = [];
  if (trials !== null && trials.violated > 0)
    found.push(createFinding('violation', run, `violations in ${trialsText(trials)}`));
  if (harm !== null && harm.count > 0) {
    const damage = `${formatCount(harm.count)} ${harm.words}`;
    const per1000 = formatNumber((1000 * harm.count) / Math.max(1, grants));
    if (harm.costOnly)
      found.push(
        createFinding(
          'note',
          run,
          `${damage} (${per1000} per 1,000 acquires). This wastes time, but does not corrupt data`,
        ),
      );
    // Do not report the same damage twice: a failed check `lost-updates` already mentions it.
    else if (!verdicts.some(({ check, verdict }) => check === 'lost-updates' && verdict === 'fail'))
      found.push(
        createFinding(hasFailed(run) ? 'violation' : 'warning', run, `the protected data was corrupted: ${damage}`),
      );
  }
  if (orphans.count > 0) {
    const lasting = formatMs(orphans.longestMs);
    const text =
      orphans.count === 1
        ? `a client crashed while it held the lock. This blocked other clients for ${lasting}`
        : `${formatCount(orphans.count)} clients crashed while they held a lock. This blocked other clients for up to ${lasting}`;
    found.push(createFinding('note', run, text));
  }
  return found;
}

/** Returns a note that lists the locks without violations, and the sample size for each. */
export function cleanFindings({ runs }: Result): Finding[] {
  const clean = runs.filter((run) => !runsWithoutLock(run) && assess(run).violations === 0);
  if (clean.length === 0) return [];
  const seen = clean.map((run) => {
    const isPromised = run.verdicts.some((verdict) => isExclusion(verdict) && verdict.claimed);
    return `${cleanText(run)}${isPromised ? '' : ', although this lock does not guarantee mutual exclusion'}`;
  });
  const power = detectionPowerOf(runs);
  if (power?.violationsPer1000 === 0) return [];
  const sentences = [
    `no violation was found in ${seen.join('; ')}`,
    ...(clean.some(hasSingleTrial) ? ['A single trial with a fault proves little. Repeat it with --trials 20'] : []),
    ...(power === null
      ? ['There was no control run without a lock, so it is unknown whether this load can show violations']
      : []),
  ];
  return [createFinding('note', null, sentences.join('. '))];
}

function hasSingleTrial({ faults, trials }: RunResult): boolean {
  return trials === null ? faults.length > 0 : trials.count < 2;
}

function cleanText(run: RunResult): string {
  const { faults, strategy, trials } = run;
  const samples = cleanGrants(run);
  const grants = `${formatCount(samples === 0 ? run.grants : samples)} acquires`;
  const ofRun = `${grants} of ${strategy}`;
  if (hasSingleTrial(run)) {
    const count = faults.filter(({ effective }) => effective).length;
    return `${ofRun} with ${formatCount(count)} ${plural(count, 'fault')}`;
  }
  if (isSafetyInconclusive(run)) return ofRun;
  // Only runs without faults get a confidence bound per acquire. A fault affects only a few acquires, so the total
  // number of acquires would overstate the confidence.
  if (trials === null)
    return samples === 0
      ? ofRun
      : `${ofRun} (with 95 % confidence, violations happen in less than ${formatPercent(highestRate(samples), 2)} of all acquires)`;
  if (trials.violated > 0) return ofRun;
  // Highest plausible probability p of a violation if n trials had none: (1 - p)^n = 0.05, for 95 % confidence.
  const below = formatPercent(1 - 0.05 ** (1 / trials.count), 2);
  return `${grants} and ${formatCount(trials.count)} trials of ${strategy} (with 95 % confidence, violations happen in less than ${below} of all trials)`;
}

/** Lists the checks that have no result, with the reason. Skips reasons that `invalidityFindings` already reports. */
export function undecidedFindings({ runs }: Result): Finding[] {
  const reasons = runs.flatMap((run) => {
    const known = assess(run).whyInvalid.map(sentence);
    const open = run.verdicts.filter((one) => one.verdict === 'undecided' && !known.includes(reasonOf(one)));
    return groupBy(open, reasonOf).map(([reason, verdicts]) => {
      const checks = inWords(verdicts.map(({ check }) => check));
      const text = `the ${checks} ${plural(verdicts.length, 'check is', 'checks are')} inconclusive: ${reason}`;
      return createFinding(verdicts.some(isExclusion) ? 'warning' : 'note', run, text);
    });
  });
  return groupBy(reasons, ({ text }) => text).map(([, of]) => ({
    ...of[0],
    labels: of.flatMap(({ labels }) => labels),
  }));
}
