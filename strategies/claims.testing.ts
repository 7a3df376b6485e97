/** Runs the conformance tests of locks on real servers. */
import { TestRunner, describe, expect, it } from 'vitest';
import { repeatIfMissed } from '../src/base/repeat.testing.js';
import { conform } from '../src/verify/conform/conform.js';
import { missingClaims, listCases, type LockUnderTest, type ConformCase } from '../src/verify/conform/types.js';
import type { CaseResult, LockResult } from '../src/verify/conform/results.js';
import { wasTooBusy } from '../src/verify/conform/run-case.js';

/** Minimum number of conformance cases that must run for each lock. A key is a lock's name, optionally with options. */
const applicableCases: Readonly<Record<string, number>> = {
  etcd: 58,
  'etcd@nodes=1': 53,
  failover: 60,
  'failover-sentinel': 60,
  none: 8,
  postgres: 40,
  'postgres-lease': 53,
  redlock: 67,
  'redlock@quorum=all': 64,
  'redlock-fair': 75,
  'redlock-fenced': 69,
  setnx: 32,
  single: 59,
  'single-del': 50,
  'single-fair': 66,
  'single-fenced': 61,
  'single-notify': 59,
  zookeeper: 46,
};
/** Minimum number of applicable test cases for a lock design that is not in `applicableCases`. */
const usualCases = 50;

/** Creates one vitest test for each conformance case that applies to a lock. */
export async function testClaims(locksUnderTest: readonly LockUnderTest[], tags: string[] = []): Promise<void> {
  if (!TestRunner.matchesTags(tags)) return;
  const cases = await listCases();
  const results = await resultsOf(locksUnderTest, ({ claims }) =>
    cases.filter((one) => missingClaims(one, claims).length === 0),
  );
  const named = results.map(
    (result, at) => [`${result.strategy} on ${result.client ?? result.backend}`, result, at] as const,
  );
  describe.each(named)('%s', { tags }, (_, result, at) => {
    const lockUnderTest = locksUnderTest[at];
    const applicable = result.cases.filter(({ verdict }) => verdict !== 'not-applicable');
    it('can run all conformance cases that are made for it', () => {
      const skipped = result.cases.filter((one) => !applicable.includes(one));
      expect(applicable.length, skipped.map((one) => `${one.case}: ${one.evidence}`).join('\n')).toBeGreaterThanOrEqual(
        applicableCases[lockUnderTest.label] ?? applicableCases[lockUnderTest.name] ?? usualCases,
      );
    });
    it.each(applicable.map((one) => [one.behaviour, one] as const))('%s', async (__, first) => {
      const known = [first];
      const run = async (): Promise<CaseResult> =>
        known.pop() ??
        (await resultsOf([lockUnderTest], () => cases.filter(({ name }) => name === first.case)))[0].cases[0];
      const one = await repeatIfMissed(run, whyNotStarted);
      expect(one.verdict, `${one.case}: ${one.evidence}`).toBe('pass');
    });
  });
}

/** Returns the error message if a test case could not connect to its servers, or had no CPU. Otherwise returns null. */
function whyNotStarted(result: CaseResult): string | null {
  const { verdict, evidence } = result;
  if (wasTooBusy(result)) return evidence;
  return verdict === 'error' && evidence.includes('could not connect to the test servers') ? evidence : null;
}

async function resultsOf(
  contestants: readonly LockUnderTest[],
  cases: (lockUnderTest: LockUnderTest) => readonly ConformCase[],
): Promise<readonly LockResult[]> {
  const { results } = await conform({
    contestants,
    cases,
    servers: 'auto',
    image: '',
    signal: new AbortController().signal,
    lockFiles: { isWanted: () => false, sentencesOf: () => [] },
    onStart: () => {},
    onResult: () => {},
  });
  return results;
}
