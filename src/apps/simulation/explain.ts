/** Explains a confirmed problem of an application test: what happened, what was expected, and what triggered it. */
import { formatMs } from '../../base/units.js';
import { placeText, type Place } from '../../user-code/user-code.js';
import { explained, type Explained, type Sentence } from '../../verify/findings/explanation.js';
import type { Confirmed } from './pair.js';
import { hasTakenEffect, type Run } from './record.js';
import { writeAfterRefusal } from './retry.js';
import { shownStep } from './step-lines.js';
import { appCallsIn, isCallBurst, letterOf, type CallFault } from './test-case.js';

/** Returns the fault in words, such as "A stalls for 30s". */
export function faultText(kind: CallFault, { fault }: Run): string {
  if (kind === 'pause-holder') return `A stalls for ${formatMs(fault?.forMs ?? null)}`;
  if (kind === 'error') return "A's request fails";
  return kind === 'crash-holder' ? "A's process crashes" : "A's connection drops before the reply";
}

/** Says when B arrives, and names the lease that has ended by then, if B uses it. */
function arrivalText({ steps, expired, calls, jobs }: Run, arrivesMs: number): string {
  const lease = expired.find(
    ({ source, endMs }) =>
      endMs <= arrivesMs && steps.some(({ caller, access }) => caller === 1 && access.reads.includes(source)),
  );
  const { job } = steps.findLast(({ caller, atMs }) => caller === 0 && atMs < arrivesMs) ?? {};
  const own = steps.filter((step) => step.caller === 0 && step.job === job);
  const after = (ms: number): string => formatMs(ms - (job === undefined ? 0 : own[0].atMs));
  const name = jobs.find(({ unit }) => unit === job)?.name ?? calls[0].name;
  const runs = `${name} runs for ${after(own.at(-1)?.atMs ?? arrivesMs)}`;
  const second = appCallsIn({ calls }).length === 0 ? 'The second process fires' : 'B arrives';
  return lease === undefined
    ? `${second} after ${after(arrivesMs)}, and ${runs}`
    : `${second} after the lease has expired: ${runs}, but ${lease.name} expires after ${after(lease.endMs)}`;
}

/** Names a lease that expired while its holder was still running, if the other call used it afterwards. */
function expiryText({ steps, expired }: Run): Sentence {
  for (const { name, source, endMs } of expired) {
    const take = steps.findLast(
      (one) => one.atMs < endMs && one.access.changes.includes(source) && hasTakenEffect(one),
    );
    if (take === undefined) continue;
    const later = steps.filter(({ atMs }) => atMs >= endMs);
    const isOverrun =
      later.some(({ caller, job }) => caller === take.caller && job === take.job) &&
      later.some(({ caller, access }) => caller !== take.caller && access.reads.includes(source));
    if (isOverrun)
      return `While ${take.job ?? letterOf(take.caller)} is still running, ${name} expires after ${formatMs(endMs - take.atMs)}`;
  }
  return false;
}

/** Returns words such as "two concurrent calls in one process". */
function subjectOf({ testCase, run, isInTurn }: Confirmed): string {
  const { calls } = testCase;
  const words = [isCallBurst(testCase) ? String(calls.length) : 'two'];
  if (testCase.fault === null && testCase.arrivesMs === undefined) words.push(isInTurn ? 'sequential' : 'concurrent');
  if (appCallsIn(testCase).length === 0) return [...words, 'ticks'].join(' ');
  words.push('calls');
  const tick = testCase.early === undefined ? 'and a tick in each process' : 'and a tick';
  if (run.jobs.length > 0) words.push(testCase.tick === undefined ? 'and their jobs' : tick);
  if (calls[0].id !== calls[1].id) words.push('for different ids');
  if (testCase.isOneProcess) words.push('in one process');
  return words.join(' ');
}

const faultEndings: Partial<Readonly<Record<CallFault, string>>> = {
  error: ', and the caller retries',
  'pause-holder': ', and its lease expires',
};

function triggerOf({ testCase: { fault, arrivesMs }, run, suspicion }: Confirmed, at: string): readonly Sentence[] {
  if (fault !== null && run.switchedAt.length > 0)
    return [`${faultText(fault.kind, run)}${at}, but A carries on, and B overlaps with it`];
  if (fault !== null) return [`${faultText(fault.kind, run)}${at}${faultEndings[fault.kind] ?? ''}`];
  const noFault = 'No fault was injected';
  if (arrivesMs !== undefined) return [arrivalText(run, arrivesMs), noFault];
  if (run.switchedAt.length === 0) return [noFault];
  // For a wait or a retry, the finding's line is not that of the switch.
  const isAtSwitch = at !== '' && (suspicion.holder ?? suspicion.until ?? run.retriedAt) === null;
  return [
    `The ${appCallsIn(run).length === 0 ? 'ticks' : 'calls'} interleave${isAtSwitch ? `, starting after the request${at}` : ''}`,
    noFault,
  ];
}

export function explain(found: Confirmed, place: Place | undefined): Explained {
  const { testCase, run, suspicion } = found;
  const at = place === undefined ? '' : ` at ${placeText(place)}`;
  const write = run.retriedAt === null ? undefined : writeAfterRefusal(run.steps);
  const expiresAfterArrival = run.expired.every(({ endMs }) => endMs > (testCase.arrivesMs ?? 0));
  const reference = testCase.fault === null ? 'Run sequentially' : 'Without the fault';
  const summary = `${suspicion.subject ?? subjectOf(found)} ${suspicion.atOnce}`;
  return explained(testCase.fault === null ? summary : `after a fault, ${summary}`, {
    expected: [suspicion.inTurn && `${reference}, they ${suspicion.inTurn}`],
    cause: [
      suspicion.holder !== undefined && `A call that holds a connection requests a second one${at}`,
      suspicion.earlyRelease &&
        `The first process released the lock${at} before the second one fired, so the second one acquired it too`,
    ],
    observed: [
      suspicion.until === undefined && expiresAfterArrival && expiryText(run),
      write && `B is rejected at first, but still sends ${shownStep(write)}${at}, and is retried`,
    ],
    trigger: triggerOf(found, at),
    note: [
      suspicion.note,
      suspicion.outcome === 'unavoidable' &&
        'Any app can fail between an external effect and recording it, so this is reported only once',
    ],
  });
}
