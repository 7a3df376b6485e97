/**
 * Explains a failure by a comparison with a similar test case that passes. Finds the first command whose effect on the
 * lock differs between the two.
 */
import { copiesOf, type TestCaseHistory, type KeyState } from '../test-cases/history.js';
import type { TestCase } from '../test-cases/test-case.js';
import type { Violation } from '../test-cases/violation.js';
import { effects, senderOf, sentText } from './words.js';

export interface NearTestCase {
  readonly testCase: TestCase;
  /** The difference to the failing test case, such as "Without the fault". */
  readonly without: string;
}

/**
 * Returns variants of a test case that lack one thing. That is the last fault, if the test case has faults. Otherwise
 * it is the failure of its jobs, or else one client.
 */
export function nearTestCases(testCase: TestCase): readonly NearTestCase[] {
  const { clients, rivals, faults } = testCase;
  if (faults.length > 0)
    return [
      {
        testCase: { ...testCase, faults: faults.slice(0, -1) },
        without: `Without the ${faults.length > 1 ? 'last ' : ''}fault`,
      },
    ];
  if (clients.some(({ end }) => end !== undefined))
    return [
      {
        testCase: { ...testCase, clients: clients.map(({ end: _end, ...client }) => client) },
        without: 'If the job ends normally',
      },
    ];
  const without = clients.length + rivals.length > 2 ? 'With one client fewer' : 'Without the other client';
  return [
    ...rivals.map((_, at) => ({ ...testCase, rivals: rivals.toSpliced(at, 1) })),
    ...(clients.length > 1 ? clients : []).map((_, at) => ({ ...testCase, clients: clients.toSpliced(at, 1) })),
  ].map((fewer) => ({ testCase: fewer, without }));
}

const isSameEffect = (one: KeyState, other: KeyState): boolean =>
  one.change === other.change &&
  one.request!.process === other.request!.process &&
  one.request!.signature === other.request!.signature;

/** Returns a sentence if no job began after the fault, although one call took the key on a majority of the servers. */
function refusedMajority(history: TestCaseHistory, fromMs: number): string | undefined {
  const { facts, calls, jobs, writes } = history;
  if (copiesOf(facts) < 3 || jobs.some(({ enteredMs }) => enteredMs >= fromMs)) return undefined;
  for (const { process, calledMs, returnedMs } of calls.filter((call) => call.calledMs >= fromMs)) {
    const own = writes.filter(
      ({ request, atMs }) => request?.process === process && atMs >= calledMs && atMs <= returnedMs,
    );
    const firstOther = own.findIndex(({ change }) => change !== 'taken');
    const takes = firstOther < 0 ? own : own.slice(0, firstOther);
    const { size } = new Set(takes.map(({ server }) => server));
    const request = takes.at(0)?.request;
    if (request && size > facts.servers / 2 && size < facts.servers)
      return `The acquire fails although it has a majority: ${sentText(history, request)} set the key on ${size} of ${facts.servers} servers`;
  }
  return undefined;
}

/**
 * Returns a sentence about the first write to the lock that only the failing run has, up to the violation.
 * Undefined if there is none.
 */
export function contrastOf(
  failing: TestCaseHistory,
  passing: TestCaseHistory,
  violation: Violation,
  without: string,
): string | undefined {
  const { rule, job, atMs: untilMs } = violation;
  const isSameCall = ({ process, lock, calledMs }: TestCaseHistory['calls'][number]): boolean =>
    process === job!.call.process && lock === job!.call.lock && calledMs <= job!.enteredMs;
  if (job !== undefined && !passing.calls.some(isSameCall)) return undefined;
  // Compares writes only from the last fault on, because the runs are equal before it. Ignores writes that take the
  // lock, because a client that does not get the lock is a consequence of the bug, not its cause.
  const fromMs = failing.faults.at(-1)?.atMs ?? 0;
  const majority = rule === 'locked-out' ? refusedMajority(failing, fromMs) : undefined;
  if (majority !== undefined) return majority;
  const writesOf = ({ writes }: TestCaseHistory): readonly KeyState[] =>
    writes.filter(
      ({ request, lock, server, atMs, change }) =>
        request !== null && lock === (job?.call.lock ?? 0) && server === 0 && atMs >= fromMs && change !== 'taken',
    );
  const [here, there] = [writesOf(failing).filter(({ atMs }) => atMs <= untilMs), writesOf(passing)];
  const extra = here.find((state) => !there.some((other) => isSameEffect(state, other)));
  if (extra?.request == null) return undefined;
  return `${without}, this does not happen: ${senderOf(failing, extra.request)} sent ${sentText(failing, extra.request)}, which ${effects[extra.change][1]} the key`;
}
