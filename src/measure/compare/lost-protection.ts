/** Finds the protection that only the old version of a lock has. Its loss is a new bug, although a lock may lack it. */
import type { LockFinding, LockTest } from '../../contract/index.js';

type Tested = Pick<LockTest, 'findings' | 'coverage' | 'renews' | 'abortsJobs' | 'endsWithConnection'>;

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
  if (hasRenewal(before) && lacksRenewal(now)) {
    const summary =
      'the old version renewed its lease, and this one does not, so a job that outlasts the TTL loses its lock';
    lost.push(asBug({ name: 'no-renewal', isMistake: false }, summary));
  }
  const unsignalled = warnings.find(({ name }) => name === 'no-signal');
  if (before.abortsJobs && (unsignalled !== undefined || showsNoAbort(before, now))) {
    const summary = 'the old version aborted a job that had lost its lock, and this one lets it run on';
    lost.push(asBug(unsignalled ?? { name: 'no-signal', isMistake: false }, summary));
  }
  return lost.filter(({ name }) => !accepted.includes(name));
}
