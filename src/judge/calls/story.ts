/**
 * A story describes one test run: its calls, their interleaving and a fault. This file converts stories to and from
 * text, such as `pay:1,refund:1,switch@A.2`.
 */
import { unescape } from 'node:querystring';
import { LockbenchError, type CallPlan } from '../../contract/index.js';

export const callFaults = ['pause-holder', 'crash-holder', 'cut-replies', 'error'] as const;
export type CallFault = (typeof callFaults)[number];

/** Suspends the call `caller` after it has done `step` steps, and lets the other call continue. */
export interface Switch {
  readonly caller: number;
  readonly step: number;
}

export interface CallStory {
  /** Two calls, or a crowd (many identical calls in one process). */
  readonly calls: readonly CallPlan[];
  readonly isOneProcess: boolean;
  /** True if both calls start in the same moment, and their requests take turns. Such a story has no switches. */
  readonly isTogether?: true;
  readonly switches: readonly Switch[];
  /** True if B is called a second time as soon as it has ended. Such a story has one switch. See `retry.ts`. */
  readonly hasRetry?: true;
  /** The time of the story in ms at which B arrives. Default: as soon as A waits or ends */
  readonly arrivesMs?: number;
  /** True if every other job of A runs in the lane of B, so that it can meet A and its other jobs. */
  readonly isCrossed?: true;
  /** The index of a handler that runs once in each process, after its call. */
  readonly tick?: number;
  /** If set, the story begins at the time of the tick, which runs only in this lane, before its call. */
  readonly early?: number;
  /** The fault to inject into the first call after it has done `step` steps. */
  readonly fault: { readonly kind: CallFault; readonly step: number } | null;
}

export const ids = [1, 2] as const;
const largestCrowd = 400;

export function letterOf(caller: number): string {
  return caller < 26 ? String.fromCharCode(65 + caller) : `call ${caller + 1}`;
}

export function isCrowd({ calls }: { readonly calls: readonly unknown[] }): boolean {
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

/** Returns the most specific value for `--accept` that covers a finding in this story, such as `race:pay@one-id`. */
export function narrowName(name: string, story: Pick<CallStory, 'calls'>): string {
  return `${name}:${callsOf(story)}@${story.calls[0]!.id === story.calls[1]!.id ? 'one-id' : 'two-ids'}`;
}

export function callStoryText(story: CallStory): string {
  const { calls, isOneProcess, switches, fault } = story;
  const names = calls.map(({ name, id }) => `${encoded(name, /[^\w.-]|^-/gu)}:${id}`);
  if (isCrowd(story)) return `${names[0]}x${calls.length}`;
  return [
    ...names,
    ...(isOneProcess ? [story.isTogether ? 'together' : 'one-process'] : []),
    ...(story.isCrossed ? ['crossed'] : []),
    ...(story.tick === undefined ? [] : [`tick@${story.tick + 1}`]),
    ...(story.early === undefined ? [] : [`before@${letterOf(story.early)}`]),
    ...(story.arrivesMs === undefined ? [] : [`arrive@${story.arrivesMs}`]),
    ...switches.map(({ caller, step }) => `switch@${letterOf(caller)}.${step}`),
    ...(story.hasRetry ? ['retry'] : []),
    ...(fault === null ? [] : [`${fault.kind}@A.${fault.step}`]),
  ].join(',');
}

export function parseCallStory(text: string): CallStory {
  const wrong = (why: string): LockbenchError =>
    new LockbenchError(
      'BAD_ARGUMENT',
      `--story: ${why}`,
      'Copy the test case from a report. Example: --story pay:1,refund:1,switch@A.2',
    );
  let story: CallStory = { calls: [], isOneProcess: false, switches: [], fault: null };
  for (const part of text
    .trim()
    .replace(/\.$/, '')
    .split(/\s*,\s*/)) {
    const [, name, id, count = '1'] = /^((?:[\w.-]|%[0-9a-f]{2})+):([12])(?:x(\d+))?$/i.exec(part) ?? [];
    const [, kind, letter, step] = /^([a-z-]+)@([AB])\.(\d+)$/.exec(part) ?? [];
    const fault = letter === 'A' ? callFaults.find((one) => one === kind) : undefined;
    if (Number(count) > largestCrowd) throw wrong(`a burst has at most ${largestCrowd} calls`);
    if (name !== undefined) {
      const call = {
        name: unescape(name),
        id: Number(id),
      };
      story = { ...story, calls: [...story.calls, ...Array.from({ length: Number(count) }, () => call)] };
    } else if (part === 'one-process') story = { ...story, isOneProcess: true };
    else if (part === 'together') story = { ...story, isOneProcess: true, isTogether: true };
    else if (part === 'crossed') story = { ...story, isCrossed: true };
    else if (/^tick@[1-9]\d*$/.test(part)) story = { ...story, tick: Number(part.split('@')[1]) - 1 };
    else if (/^arrive@\d{1,9}$/.test(part)) story = { ...story, arrivesMs: Number(part.split('@')[1]) };
    else if (/^before@[AB]$/.test(part)) story = { ...story, early: Number(part.endsWith('B')) };
    else if (part === 'retry') story = { ...story, hasRetry: true };
    else if (kind === 'switch')
      story = { ...story, switches: [...story.switches, { caller: Number(letter === 'B'), step: Number(step) }] };
    else if (fault !== undefined) story = { ...story, fault: { kind: fault, step: Number(step) } };
    else throw wrong(`${JSON.stringify(part)} is not a call, a switch or a fault`);
  }
  if (story.calls.length < 2) throw wrong('a test case needs two calls');
  if (story.isTogether && (story.switches.length > 0 || story.fault !== null))
    throw wrong('a test case with "together" has no switch and no fault');
  if (story.hasRetry && (story.switches.length !== 1 || story.fault !== null))
    throw wrong('a test case with "retry" has one switch and no fault');
  if (story.early !== undefined && story.tick === undefined) throw wrong('a test case with "before" needs a tick');
  if (!isCrowd(story)) return story;
  if (new Set(story.calls).size > 1 || story.switches.length > 0 || story.fault !== null)
    throw wrong('a test case has two calls, or one burst such as pay:1x25');
  return { ...story, isOneProcess: true };
}
