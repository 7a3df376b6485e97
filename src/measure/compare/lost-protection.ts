/** Finds the protection that only the old version of a lock has. Its loss is a new bug, although a lock may lack it. */
import { formatSettingMs } from '../../base/units.js';
import type { LockFinding, LockTest, Protection } from '../../contract/index.js';

type Tested = Pick<LockTest, 'findings' | 'coverage' | 'renews' | 'abortsJobs' | 'protection' | 'endsWithConnection'>;

/** A job that keeps its lock for this many leases is protected, whatever the old version did. */
const enoughLeases = 5;

const lacksRenewal = ({ findings }: Tested): boolean => findings.some(({ name }) => name === 'no-renewal');

/** A lock that exports `extend` is renewed by its caller. */
function hasRenewal(test: Tested): boolean {
  return test.renews || !(lacksRenewal(test) || test.endsWithConnection || test.coverage?.isRenewalUnseen);
}

/** On the wall clock, only the base cases are sure to run, and they abort no job whose lease is renewed. */
function showsNoAbort(before: Tested, now: Tested): boolean {
  if (now.abortsJobs || now.endsWithConnection) return false;
  return [before, now].every(({ coverage }) => coverage?.time === 'virtual') || [before, now].every(lacksRenewal);
}

/**
 * Returns whether a job loses its lock earlier, both in time and in leases, because another lease changes only one of
 * them. Another renewal interval can move the loss by half a lease.
 */
function losesLockEarlier(before: Protection, now: Protection): boolean {
  const leases = now.keptMs / now.leaseMs;
  if (!now.isLost || leases >= enoughLeases) return false;
  return leases + 0.5 < before.keptMs / before.leaseMs && now.keptMs + 0.5 * now.leaseMs < before.keptMs;
}

/** A session is lost in another way than a lease, so their probes are not compared. */
function losesSignal(before: Tested, now: Tested): boolean {
  const isSameProbe = before.endsWithConnection === now.endsWithConnection;
  return isSameProbe && before.protection?.isTold === true && now.protection?.isTold === false;
}

/** Returns whether the new version may have lost a protection, which a disturbed probe has kept from showing. */
export function isProtectionUnknown(before: Tested, now: Tested): boolean {
  const [old, current] = [before.protection, now.protection];
  if (old === undefined || current === undefined) return false;
  const isDisturbed = ({ disturbed = [] }: Protection, probe: 'renewal' | 'signal'): boolean =>
    disturbed.includes(probe);
  if (hasRenewal(before) && isDisturbed(current, 'renewal')) return true;
  if (hasRenewal(before) && isDisturbed(old, 'renewal') && current.isLost) return true;
  if (isDisturbed(current, 'signal')) return old.isTold === true || before.abortsJobs === true;
  return isDisturbed(old, 'signal') && current.isTold === false;
}

function asBug(finding: LockFinding, summary: string): LockFinding {
  const explanation = { ...finding.explanation, summary };
  return { ...finding, isMistake: true, accept: finding.name, text: summary, explanation };
}

/** @param warnings The warnings that only the new version has. */
export function lostProtection(
  before: Tested,
  now: Tested,
  warnings: readonly LockFinding[],
  accepted: readonly string[],
): readonly LockFinding[] {
  const lost: LockFinding[] = [];
  const [old, current] = [before.protection, now.protection];
  if (hasRenewal(before) && lacksRenewal(now)) {
    const summary =
      'the old version renewed its lease, and this one does not, so a job that outlasts the TTL loses its lock';
    lost.push(asBug({ name: 'no-renewal', isMistake: false }, summary));
  } else if (hasRenewal(before) && old && current && losesLockEarlier(old, current)) {
    const [oldTime, time] = [old, current].map(({ keptMs }) => formatSettingMs(Number(keptMs.toPrecision(2))));
    const summary = `a long job loses its lock after ${time}, and the old version kept it for ${old.isLost ? '' : 'at least '}${oldTime}`;
    lost.push(asBug({ name: 'no-renewal', isMistake: false }, summary));
  }
  const unsignalled = warnings.find(({ name }) => name === 'no-signal');
  if (losesSignal(before, now) || (before.abortsJobs && (unsignalled !== undefined || showsNoAbort(before, now)))) {
    const summary = 'the old version aborted a job that had lost its lock, and this one lets it run on';
    lost.push(asBug(unsignalled ?? { name: 'no-signal', isMistake: false }, summary));
  }
  return lost.filter(({ name }) => !accepted.includes(name));
}
