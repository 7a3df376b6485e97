/**
 * Groups the failed checks of a run into incidents. One event often fails several checks: a lock that a failover loses
 * has two holders, vanishes during its lease, and lets an update get lost.
 */
import type { RunResult, Verdict } from '../../contract/index.js';
import { runsWithoutLock } from '../../measure/metrics/warnings/troubles.js';
import { isExclusion, isInvalid, isViolation } from '../../verify/checks/shared/run-checks.js';
import { assess } from '../../measure/metrics/assessment.js';
import { damageOf } from './run-facts.js';
import { faultsBefore, timeOfFailure } from './faults.js';
import { simulationCheck } from './simulated.js';

export interface Incident {
  readonly run: RunResult;
  /** The most serious failed check, which names the incident. It is no violation if the lock never guaranteed it. */
  readonly main: Verdict;
  /** The failed checks that can follow from `main`. */
  readonly consequences: readonly Verdict[];
}

const dataChecks = ['contiguity', 'lost-updates', 'fencing-order'];
const lateWorkChecks = ['overstay', ...dataChecks];

/** The checks that can fail as a result of each check. */
const consequencesOf: ReadonlyMap<string, readonly string[]> = new Map([
  ['mutual-exclusion', ['validity-honoured', 'lost-lease-signalled', ...lateWorkChecks]],
  ['granted-in-time', lateWorkChecks],
  ['deadlock-freedom', ['availability', 'keys-left']],
  ['validity-honoured', ['lost-lease-signalled', 'fencing-order']],
  ['lost-lease-signalled', lateWorkChecks],
  ['overstay', dataChecks],
  ['contiguity', dataChecks],
  ['lost-updates', ['fencing-order']],
]);

/** Returns the name of a check. The two checks of mutual exclusion share one. */
export const kindOf = (verdict: Verdict): string => (isExclusion(verdict) ? 'mutual-exclusion' : verdict.check);

/** Returns whether two checks failed after different faults, and more than one lease apart. */
function areFarApart(run: RunResult, one: Verdict, other: Verdict): boolean {
  if (faultsBefore(run, one.check).length === faultsBefore(run, other.check).length) return false;
  const gapMs = Math.abs(timeOfFailure(run, one.check) - timeOfFailure(run, other.check));
  return Number.isFinite(gapMs) && gapMs > run.ttlMs;
}

function followsFrom({ run, main }: Incident, verdict: Verdict): boolean {
  return consequencesOf.get(kindOf(main))?.includes(verdict.check) === true && !areFarApart(run, main, verdict);
}

/** Returns the failed checks of the measurement, each before those that can follow from it. */
function failedChecks(run: RunResult): readonly Verdict[] {
  const violations = assess(run).failures.filter(({ check }) => check !== simulationCheck);
  const isLostUpdate = ({ check }: Verdict): boolean => check === 'lost-updates';
  const unguaranteed = run.verdicts.filter(
    (one) => one.verdict === 'fail' && one.isHarmless !== true && !isInvalid(one) && !isViolation(one),
  );
  return [
    ...violations.filter((one) => !isLostUpdate(one)),
    ...violations.filter(isLostUpdate),
    ...(runsWithoutLock(run) ? [] : unguaranteed),
  ];
}

/** Returns the incidents of a run, the most serious first. The bugs that its simulation found are not among them. */
export function incidentsOf(run: RunResult): readonly Incident[] {
  const incidents: (Incident & { consequences: Verdict[] })[] = [];
  for (const verdict of failedChecks(run)) {
    const cause = incidents.find((incident) => followsFrom(incident, verdict));
    if (cause === undefined) incidents.push({ run, main: verdict, consequences: [] });
    else cause.consequences.push(verdict);
  }
  return incidents;
}

/** Returns the incidents that make a run fail. */
export function violationsOf(run: RunResult): readonly Incident[] {
  return incidentsOf(run).filter(({ main }) => isViolation(main));
}

export const checksOf = ({ main, consequences }: Incident): readonly Verdict[] => [main, ...consequences];

/** Returns the damage to the protected data, if this incident is the one that lost the updates. */
export function damageIn(incident: Incident): RunResult['harm'] {
  return checksOf(incident).some(({ check }) => check === 'lost-updates') ? damageOf(incident.run) : null;
}

/** Returns whether mutual exclusion was checked and held, so that only a late client can have touched the data. */
export function hasKeptExclusion(run: RunResult): boolean {
  const exclusion = run.verdicts.filter(isExclusion);
  return !runsWithoutLock(run) && exclusion.length > 0 && exclusion.every(({ verdict }) => verdict === 'pass');
}

/** Returns whether a client stalled for longer than its lease, so that a lock which renews its lease could not. */
export function hasBlockedRenewal({ claims, faults }: RunResult): boolean {
  const isStalled = faults.some(
    ({ name, effective, outlastedStallMs }) => name === 'pause-holder' && effective && outlastedStallMs === undefined,
  );
  return claims.lease === 'renewed' && isStalled;
}
