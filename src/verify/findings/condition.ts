/**
 * Finds what a bug needs: an injected fault, or a condition such as a long job. Either counts only if the test case
 * passes without it on the simulated clock, because a pass on the wall clock may be luck. Two clients that ask at the
 * same moment must pass too, because the fault or condition may only have made them meet.
 */
import { isBugName } from '../../contract/finding-names.js';
import { meetingTestCases } from '../test-cases/enumerate.js';
import type { LockProfile, TestCaseHistory } from '../test-cases/history.js';
import { evaluate, type StrictRules } from '../test-cases/evaluate.js';
import { hasNoResult } from '../test-cases/outcome.js';
import type { ClientPlan, TestCase } from '../test-cases/test-case.js';
import type { Violation } from '../test-cases/violation.js';
import { faultText, whoIn } from './words.js';

export type Condition = 'failed-job' | 'long-job' | 'one-process';

export interface Replayer {
  readonly strict: StrictRules;
  /** The value of `--ttl`. Missing if the user gave none. */
  readonly userTtlMs?: number | undefined;
  /** @param facts Default: the facts that were learned about the lock */
  readonly runTestCase: (testCase: TestCase, facts?: LockProfile) => Promise<TestCaseHistory>;
}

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

export async function allPass(cases: readonly TestCase[], violation: Violation, replayer: Replayer): Promise<boolean> {
  for (const one of cases)
    if (!passesWithout(violation, await replayer.runTestCase(one), replayer.strict)) return false;
  return true;
}

export interface InjectedFault {
  readonly text: string;
  /** The same test case without this fault. */
  readonly without: TestCase;
  /** True if replays have shown that the violation needs this fault. Default: false */
  isNeeded?: boolean;
}

/** Returns the faults before a violation, including the planned crashes of clients. */
export function faultsBefore(testCase: TestCase, history: TestCaseHistory, { atMs }: Violation): InjectedFault[] {
  const found: InjectedFault[] = [];
  for (const fault of history.faults.filter((one) => one.atMs <= atMs)) {
    const { kind, process, step } = fault;
    const faults = testCase.faults.filter((one) => one.kind !== kind || one.process !== process || one.step !== step);
    found.push({ text: faultText(history, fault), without: { ...testCase, faults } });
  }
  for (const { process } of history.deaths.filter((one) => one.error === null && one.atMs <= atMs)) {
    const dies = (client: ClientPlan): boolean => client.process === process && client.end === 'dies';
    const clients = testCase.clients.map((client) => (dies(client) ? { ...client, end: undefined } : client));
    if (testCase.clients.some(dies))
      found.push({ text: `${whoIn(history, process)}'s process crashes`, without: { ...testCase, clients } });
  }
  return found;
}

export async function provenCondition(
  testCase: TestCase,
  history: TestCaseHistory,
  violation: Violation,
  replayer: Replayer,
): Promise<Condition | undefined> {
  if (history.faults.some(({ atMs }) => atMs <= violation.atMs)) return undefined;
  const meetings = isBugName(violation.name) ? meetingTestCases(testCase) : [];
  for (const [condition, without] of candidates(testCase, history, violation)) {
    const others = meetings.filter((one) => condition !== 'one-process' || !isInOneProcess(one));
    if (await allPass([without, ...others], violation, replayer)) return condition;
  }
  return undefined;
}
