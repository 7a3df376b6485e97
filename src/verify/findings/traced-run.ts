/** Turns the record of a test run into findings with their traces. */
import { relative } from 'node:path';
import { numbered } from '../../base/placeholders.js';
import { isBugName, bugRules } from '../../contract/finding-names.js';
import type { LockFinding, LockFindingName, TestCaseTrace, Trouble } from '../../contract/index.js';
import type { Place } from '../../user-code/user-code.js';
import { meetingTestCases } from '../test-cases/enumerate.js';
import { faultKinds } from '../test-cases/faults.js';
import type { TestCaseHistory } from '../test-cases/history.js';
import { evaluate } from '../test-cases/evaluate.js';
import { hasNoResult, suspectOf, type Suspect } from '../test-cases/outcome.js';
import { testCaseText, type TestCase } from '../test-cases/test-case.js';
import { isFailedCall, type Violation } from '../test-cases/violation.js';
import { allPass, faultsBefore, passesWithout, provenCondition, type Replayer } from './condition.js';
import { contrastOf, nearTestCases } from './contrast.js';
import { fixFor, type FixPlan } from './fix.js';
import { describe, needsContrast, type Replayed } from './describe.js';
import { drawingOf } from './drawing.js';
import { provenLongWait } from './long-wait.js';
import { eventsOf } from './trace-lines.js';
import { placeText, requestText } from './words.js';
import { timesOf, type TestCaseTimes } from '../test-cases/test-case-times.js';

export interface TracedFinding extends Suspect {
  readonly finding: LockFinding;
  /** The kind of cause, such as `changed`. See `Cause`. Null if no cause is known. */
  readonly cause: string | null;
  /** The change of a command that may repair the lock. Null if there is none to try. */
  readonly fix: FixPlan | null;
  /** True if all clients of the test case are in one process. */
  readonly isOneProcess?: boolean;
  /** True if the test case injects a fault. */
  readonly hasFault?: boolean;
}

/** The detailed account of one test run, for the report. */
export interface TracedRun {
  /** The problems found, each with the events that lead to it. The test case numbers are filled in later. */
  readonly findings: readonly TracedFinding[];
  /** The events of the run. If a fencing token blocked a write, the events end there. */
  readonly story: TestCaseTrace;
  readonly isUndecided: boolean;
  readonly times: TestCaseTimes;
}

export interface TraceSetup extends Omit<Replayer, 'runTestCase'> {
  /** The user's lock file. Source locations in this file are shown without the file name. */
  readonly lockFile: string | null;
  /** Runs a similar test case on the simulated clock, to explain a finding by the difference. Default: no replays */
  readonly runTestCase?: Replayer['runTestCase'];
}

export function troubleOf({ faults, clients }: TestCase, leaseMs: number): Trouble {
  const fault = faults.at(-1);
  if (fault !== undefined) return faultKinds[fault.kind]!.trouble;
  if (clients.some(({ end }) => end !== undefined))
    return clients.some(({ end }) => end === 'dies') ? 'dead-process' : 'failed-jobs';
  return clients.some(({ jobMs }) => jobMs > leaseMs) ? 'long-jobs' : 'none';
}

const tracedWarnings = ['crashes', 'stuck', 'blocks-itself'] as const;

export async function tracedRunOf(plan: TestCase, history: TestCaseHistory, setup: TraceSetup): Promise<TracedRun> {
  const verdict = evaluate(history, setup.strict);
  const traceOf = (violation: Violation | null): TestCaseTrace => {
    const events = eventsOf(history, violation, verdict, setup.lockFile);
    const name = violation?.name;
    const cause = name === undefined ? null : overlapCauseOf(name);
    return {
      number: 0,
      text: testCaseText(plan),
      trouble: troubleOf(plan, history.facts.leaseMs),
      mistake:
        name !== undefined && isBugName(name) ? bugRules[name] : (tracedWarnings.find((note) => note === name) ?? null),
      ...(cause === null ? {} : { cause }),
      ...(verdict.refusals.length === 0 ? {} : { refusedWrites: verdict.refusals.length }),
      events,
      drawing: drawingOf(history, history.startMs + (events.at(-1)?.atMs ?? 0)),
    };
  };
  const findings: TracedFinding[] = [];
  for (const violation of verdict.violations) {
    const { rule, name, ms, request, error, cause } = violation;
    if (findings.some((one) => one.rule === rule)) continue;
    const place = placeOf(violation);
    const suspect = suspectOf(history, violation);
    const replayed = await replay(plan, history, violation, setup);
    const isOutOfReach = replayed.longWait?.withUserTtl?.isReachable === false;
    const finding: LockFinding = {
      name,
      isMistake: isBugName(name) && !isOutOfReach,
      rule,
      kind: suspect.kind,
      ...describe(plan, history, violation, replayed),
      ...(ms === undefined || ms === Infinity ? {} : { ms: Math.round(ms) }),
      ...(request === undefined ? {} : { command: requestText(history, request) }),
      ...(place === null ? {} : { place: placeText(place), file: relative('', place.file) }),
      ...(error == null ? {} : { error: error.text }),
      ...(history.facts.serverName === undefined ? {} : { server: history.facts.serverName }),
      ...circumstancesOf(violation, history),
      story: { ...traceOf(violation), ...(isOutOfReach && { mistake: null }) },
    };
    const isOneProcess = new Set([...plan.clients.map(({ process }) => process), ...plan.rivals]).size === 1;
    findings.push({
      ...suspect,
      finding,
      cause: cause?.kind ?? null,
      fix: fixFor(history, violation),
      isOneProcess,
      hasFault: plan.faults.length > 0,
    });
  }
  // The replay of a test case prints its findings above its trace, so they share their placeholders.
  const [shown, story] = numbered([findings.map(({ finding }) => finding), traceOf(null)] as const);
  return {
    story,
    findings: findings.map((one, at) => ({ ...one, finding: shown[at] })),
    isUndecided: findings.length === 0 && hasNoResult(history),
    times: timesOf(history),
  };
}

/** Returns the line to show for a violation. For a failed call without a known cause, that is the line of its error. */
function placeOf(violation: Violation): Place | null {
  const { request, error, cause } = violation;
  const errorPlace = error?.place ?? null;
  if (isFailedCall(violation) && cause === undefined && errorPlace !== null) return errorPlace;
  return request?.sender.place ?? errorPlace;
}

async function replay(
  plan: TestCase,
  history: TestCaseHistory,
  violation: Violation,
  { runTestCase, ...setup }: TraceSetup,
): Promise<Replayed> {
  const faults = faultsBefore(plan, history, violation);
  if (runTestCase === undefined) return { faults };
  const replayer = { ...setup, runTestCase };
  const meetings = violation.rule === 'overlap' ? meetingTestCases(plan) : [];
  for (const fault of faults) fault.isNeeded = await allPass([fault.without, ...meetings], violation, replayer);
  const contrast = await contrastFor(plan, history, violation, replayer);
  // The long wait comes first, because a long job of another client may only have caused that wait.
  const longWait = await provenLongWait(plan, history, violation, replayer);
  if (longWait !== undefined) return { faults, contrast, longWait };
  return { faults, contrast, condition: await provenCondition(plan, history, violation, replayer) };
}

async function contrastFor(
  plan: TestCase,
  history: TestCaseHistory,
  violation: Violation,
  { runTestCase, strict }: Replayer,
): Promise<string | undefined> {
  if (!needsContrast(violation)) return undefined;
  for (const { testCase, without } of nearTestCases(plan)) {
    const other = await runTestCase(testCase);
    const text = passesWithout(violation, other, strict) ? contrastOf(history, other, violation, without) : undefined;
    if (text !== undefined) return text;
  }
  return undefined;
}

/** Returns the JSON fields `answer` and `hints` of a finding in which two clients held the lock at once. */
function circumstancesOf(
  { name, clients, atMs }: Violation,
  history: TestCaseHistory,
): Pick<LockFinding, 'answer' | 'hints'> {
  if (!['overlap', 'not-refused', 'no-command', 'shared-token'].includes(name)) return {};
  const [second, first] = clients.map((client) =>
    history.jobs.findLast(({ call, enteredMs }) => call.client === client && enteredMs <= atMs),
  );
  if (second === undefined || first === undefined) return {};
  if (second.doubtful !== null && second.doubtful !== first.doubtful) return { answer: second.doubtful };
  if (history.faults.length > 0 || atMs > first.enteredMs + history.ttlMs) return {};
  if (first.call.process === second.call.process) return { hints: ['one-process'] };
  return name === 'shared-token' ? {} : { hints: ['no-fault'] };
}

function overlapCauseOf(name: LockFindingName): NonNullable<TestCaseTrace['cause']> | null {
  if (name === 'job-not-awaited' || name === 'released-early') return 'released-early';
  return ['not-refused', 'no-command', 'fails-open', 'overwrites-lock'].includes(name) ? 'not-refused' : null;
}
