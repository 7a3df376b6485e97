/** Tests whether a lock returns a lease that has already expired. Most locks do, so only a comparison asks. */
import type { LockFinding } from '../../contract/index.js';
import { singlesOf, type FinishedBaseCase } from '../test-cases/enumerate.js';
import { Findings, type TestCaseTracer } from './findings.js';

/**
 * Stalls a client at each command of an acquire, with and without a wait. Returns null if the lock never grants late,
 * and undefined if the test cases cannot tell.
 */
export async function findLateGrant(
  tracer: TestCaseTracer,
  baseCases: readonly FinishedBaseCase[],
): Promise<LockFinding | null | undefined> {
  if (tracer.facts.endsWithConnection === true) return null;
  const simple = baseCases.filter(({ name }) => name === 'one-job' || (name === 'waiter' && tracer.time === 'virtual'));
  const candidates = singlesOf(simple, ['pause-acquire'], tracer.facts, true).filter((one) => one.isFirstOfKind);
  if (candidates.length === 0) return undefined;
  const testCases = candidates.map(({ testCase }) => testCase);
  const outcomes = await tracer.runTestCases(testCases, { isImpatient: true });
  const suspicions = outcomes.flatMap(({ suspects }, at) =>
    suspects
      .filter(({ name }) => name === 'granted-late')
      .map((suspect) => ({ suspect, ...candidates[at], isBaseCase: false })),
  );
  if (suspicions.length === 0) return outcomes.some(({ hasAllFaults }) => hasAllFaults) ? null : undefined;
  const findings = new Findings(tracer, { isUnread: true });
  await findings.follow(suspicions);
  return findings.all.find(({ name }) => name === 'granted-late');
}
