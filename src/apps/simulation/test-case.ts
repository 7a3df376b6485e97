/**
 * A test case describes one test run: its calls, their interleaving and a fault. This file converts test cases to and
 * from text, such as `pay:1,refund:1,switch@A.2`.
 */
import { unescape } from 'node:querystring';
import { LockbenchError, type CallPlan } from '../../contract/index.js';
import { noCallName } from './app/protocol.js';

export const callFaults = ['pause-holder', 'crash-holder', 'cut-replies', 'error'] as const;
export type CallFault = (typeof callFaults)[number];

/** Suspends the call `caller` after it has done `step` steps, and lets the other call continue. */
export interface Switch {
  readonly caller: number;
  readonly step: number;
}

export interface AppTestCase {
  /** Two calls, or a burst of calls (many identical calls in one process). */
  readonly calls: readonly CallPlan[];
  readonly isOneProcess: boolean;
  /** True if both calls start in the same moment, and their requests take turns. Such a test case has no switches. */
  readonly isTogether?: true;
  readonly switches: readonly Switch[];
  /** True if B is called a second time as soon as it has ended. Such a test case has one switch. See `retry.ts`. */
  readonly hasRetry?: true;
  /** The time of the test case in ms at which B arrives. Default: as soon as A waits or ends */
  readonly arrivesMs?: number;
  /** True if every other job of A runs in the lane of B, so that it can meet A and its other jobs. */
  readonly isCrossed?: true;
  /** The index of a handler that runs once in each process, after its call. */
  readonly tick?: number;
  /** If set, the test case begins at the time of the tick, which runs only in this lane, before its call. */
  readonly early?: number;
  /** The fault to inject into the first call after it has done `step` steps. */
  readonly fault: { readonly kind: CallFault; readonly step: number } | null;
}

export const ids = [1, 2] as const;
const largestCallBurst = 400;

/** Fills a lane in which only a tick runs. Reports and the text of a test case leave it out. */
export const noCall: CallPlan = { name: noCallName, id: ids[0] };

/** Returns the calls of a test case that belong to the app. A test case of ticks alone has none. */
export const appCallsIn = ({ calls }: Pick<AppTestCase, 'calls'>): readonly CallPlan[] =>
  calls.filter(({ name }) => name !== noCall.name);

/** Returns the calls after which ticks are run. */
export const callsBeforeTicks = (names: readonly string[]): readonly string[] =>
  names.length > 0 ? names : [noCall.name];

export function letterOf(caller: number): string {
  return caller < 26 ? String.fromCharCode(65 + caller) : `call ${caller + 1}`;
}

export function isCallBurst({ calls }: { readonly calls: readonly unknown[] }): boolean {
  return calls.length > 2;
}

/** Writes each character that `unsafe` matches as in a URL, so that the name needs no quotes in a shell. */
const encoded = (name: string, unsafe: RegExp): string =>
  name.replace(unsafe, (one) => Buffer.from(one).toString('hex').toUpperCase().replace(/../g, '%$&'));

/** Returns the names of calls as `--accept` takes them, such as `pay+refund`. */
export const callsOf = ({ calls }: { readonly calls: readonly Pick<CallPlan, 'name'>[] }): string =>
  [...new Set(calls.map(({ name }) => name))]
    .sort()
    .map((name) => encoded(name, /[^\p{L}\d_./:-]|\.$/gu))
    .join('+');

/**
 * Returns the most specific value for `--accept` that covers a finding in this test case, such as `race:pay@one-id`.
 */
export function narrowName(name: string, testCase: Pick<AppTestCase, 'calls'>): string {
  if (appCallsIn(testCase).length === 0) return name;
  return `${name}:${callsOf(testCase)}@${testCase.calls[0]!.id === testCase.calls[1]!.id ? 'one-id' : 'two-ids'}`;
}

export function appTestCaseText(testCase: AppTestCase): string {
  const { calls, isOneProcess, switches, fault } = testCase;
  const names = appCallsIn(testCase).map(({ name, id }) => `${encoded(name, /[^\w.-]|^-/gu)}:${id}`);
  if (isCallBurst(testCase)) return `${names[0]}x${calls.length}`;
  return [
    ...names,
    ...(isOneProcess ? [testCase.isTogether ? 'together' : 'one-process'] : []),
    ...(testCase.isCrossed ? ['crossed'] : []),
    ...(testCase.tick === undefined ? [] : [`tick@${testCase.tick + 1}`]),
    ...(testCase.early === undefined ? [] : [`before@${letterOf(testCase.early)}`]),
    ...(testCase.arrivesMs === undefined ? [] : [`arrive@${testCase.arrivesMs}`]),
    ...switches.map(({ caller, step }) => `switch@${letterOf(caller)}.${step}`),
    ...(testCase.hasRetry ? ['retry'] : []),
    ...(fault === null ? [] : [`${fault.kind}@A.${fault.step}`]),
  ].join(',');
}

function withFilledLanes(testCase: AppTestCase): AppTestCase {
  const hasOnlyTicks = testCase.calls.length === 0 && testCase.tick !== undefined;
  return hasOnlyTicks ? { ...testCase, calls: [noCall, noCall] } : testCase;
}

export function parseAppTestCase(text: string): AppTestCase {
  const wrong = (why: string): LockbenchError =>
    new LockbenchError(
      'BAD_ARGUMENT',
      `--story: ${why}`,
      'Copy the test case from a report. Example: --story pay:1,refund:1,switch@A.2',
    );
  let testCase: AppTestCase = { calls: [], isOneProcess: false, switches: [], fault: null };
  for (const part of text
    .trim()
    .replace(/\.$/, '')
    .split(/\s*,\s*/)) {
    const [, name, id, count = '1'] = /^((?:[\w.-]|%[0-9a-f]{2})+):([12])(?:x(\d+))?$/i.exec(part) ?? [];
    const [, kind, letter, step] = /^([a-z-]+)@([AB])\.(\d+)$/.exec(part) ?? [];
    const fault = letter === 'A' ? callFaults.find((one) => one === kind) : undefined;
    if (Number(count) > largestCallBurst) throw wrong(`a burst has at most ${largestCallBurst} calls`);
    if (name !== undefined) {
      const call = {
        name: unescape(name),
        id: Number(id),
      };
      testCase = { ...testCase, calls: [...testCase.calls, ...Array.from({ length: Number(count) }, () => call)] };
    } else if (part === 'one-process') testCase = { ...testCase, isOneProcess: true };
    else if (part === 'together') testCase = { ...testCase, isOneProcess: true, isTogether: true };
    else if (part === 'crossed') testCase = { ...testCase, isCrossed: true };
    else if (/^tick@[1-9]\d*$/.test(part)) testCase = { ...testCase, tick: Number(part.split('@')[1]) - 1 };
    else if (/^arrive@\d{1,9}$/.test(part)) testCase = { ...testCase, arrivesMs: Number(part.split('@')[1]) };
    else if (/^before@[AB]$/.test(part)) testCase = { ...testCase, early: Number(part.endsWith('B')) };
    else if (part === 'retry') testCase = { ...testCase, hasRetry: true };
    else if (kind === 'switch')
      testCase = {
        ...testCase,
        switches: [...testCase.switches, { caller: Number(letter === 'B'), step: Number(step) }],
      };
    else if (fault !== undefined) testCase = { ...testCase, fault: { kind: fault, step: Number(step) } };
    else throw wrong(`${JSON.stringify(part)} is not a call, a switch or a fault`);
  }
  testCase = withFilledLanes(testCase);
  if (testCase.calls.length < 2) throw wrong('a test case needs two calls');
  if (testCase.isTogether && (testCase.switches.length > 0 || testCase.fault !== null))
    throw wrong('a test case with "together" has no switch and no fault');
  if (testCase.hasRetry && (testCase.switches.length !== 1 || testCase.fault !== null))
    throw wrong('a test case with "retry" has one switch and no fault');
  if (testCase.early !== undefined && testCase.tick === undefined)
    throw wrong('a test case with "before" needs a tick');
  if (!isCallBurst(testCase)) return testCase;
  if (new Set(testCase.calls).size > 1 || testCase.switches.length > 0 || testCase.fault !== null)
    throw wrong('a test case has two calls, or one burst such as pay:1x25');
  return { ...testCase, isOneProcess: true };
}
