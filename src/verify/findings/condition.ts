/**
 * Finds the condition that a bug needs if its test case has no fault, such as a long job. A condition counts only if
 * the test case passes without it. Two clients that ask at the same moment must pass too, because the condition may
 * only have made them meet.
 */
import { isBugName } from '../../contract/finding-names.js';
import { meetingTestCases } from '../test-cases/enumerate.js';
import type { TestCaseHistory } from '../test-cases/history.js';
import { evaluate, type StrictRules } from '../test-cases/evaluate.js';
import { hasNoResult } from '../test-cases/outcome.js';
import type { TestCase } from '../test-cases/test-case.js';
import type { Violation } from '../test-cases/violation.js';

export type Condition = 'failed-job' | 'long-job' | 'one-process';

const isInOneProcess = ({ clients }: TestCase): boolean => clients[0].process === clients[1].process;

/** Returns each condition that a test case has met before its violation, with a test case that lacks it. */
function candidates(
  testCase: TestCase,
  history: TestCaseHistory,
  { rule, atMs, cause }: Violation,
): Map<Condition, TestCase> {
  const { clients, rivals, ttlMs } = testCase;
  const found = new Map<Condition, TestCase>();
  const jobs = history.jobs.filter(({ enteredMs }) => enteredMs <= atMs);
  if (jobs.some((job) => job.hasFailed && job.leftMs <= atMs))
    found.set('failed-job', { ...testCase, clients: clients.map(({ end: _end, ...client }) => client) });
  const leaseMs = Math.max(ttlMs, history.facts.leaseMs);
  if (jobs.some(({ enteredMs, leftMs }) => Math.min(leftMs, atMs) - enteredMs >= leaseMs)) {
    const shorter = clients.map((client) => ({ ...client, jobMs: Math.min(client.jobMs, 0.9 * ttlMs) }));
    found.set('long-job', { ...testCase, clients: shorter });
  }
  const [first, second] = jobs.slice(-2).map(({ call }) => call.process);
  if (rule === 'overlap' && first === second && cause?.kind !== 'changed')
    found.set('one-process', {
      ...testCase,
      clients: clients.map((client, at) => ({ ...client, process: at + 1 })),
      rivals: rivals.map((_, at) => clients.length + at + 1),
    });
  return found;
}

/** Returns whether a replay has a result, and shows neither the violation nor any other bug. */
export function passesWithout(violation: Violation, replay: TestCaseHistory, strict: StrictRules): boolean {
  const { violations } = evaluate(replay, strict);
  return !hasNoResult(replay) && !violations.some(({ rule, name }) => rule === violation.rule || isBugName(name));
}

/** @param runTestCase Runs a test case in virtual time. A test case that passes in real time may only have been lucky. */
export async function provenCondition(
  testCase: TestCase,
  history: TestCaseHistory,
  violation: Violation,
  runTestCase: (testCase: TestCase) => Promise<TestCaseHistory>,
  strict: StrictRules,
): Promise<Condition | undefined> {
  if (history.faults.some(({ atMs }) => atMs <= violation.atMs)) return undefined;
  const allPass = async (testCases: readonly TestCase[]): Promise<boolean> => {
    for (const one of testCases) if (!passesWithout(violation, await runTestCase(one), strict)) return false;
    return true;
  };
  const meetings = isBugName(violation.name) ? meetingTestCases(testCase) : [];
  for (const [condition, without] of candidates(testCase, history, violation)) {
    const others = meetings.filter((one) => condition !== 'one-process' || !isInOneProcess(one));
    if (await allPass([without, ...others])) return condition;
  }
  return undefined;
}
