/**
 * Finds calls of a lock that fail without a reason: no fault was injected, and less than half of the TTL had passed
 * since the server granted or renewed the lease. The other half is a margin for locks that give up a little early.
 */
import {
  copiesOf,
  impairmentsOf,
  knowsWriters,
  majorityOf,
  requestsOf,
  type FailedCall,
  type TestCaseHistory,
  type Job,
  type KeyState,
  type Request,
} from './history.js';
import type { Cause, Violation } from './violation.js';

/** An `extend` that fails after this many successful ones has reached a limit, unless a trial run finds a lower one. */
export const usualExtensionLimit = 3;
/** Time in ms that a timer, a command and its reply may take. */
const marginMs = 10;

/** The lease of a job on one server, up to the start of the call that failed. */
interface Tenure {
  /** The write that granted the lease, followed by those that renewed it. */
  readonly grants: readonly KeyState[];
  /** The write that deleted the key, removed the holder's token from it, or let it expire before the call. */
  readonly loss: KeyState | undefined;
}

/** Returns a violation for each job with such a call, and a warning for each job that reached a limit on extensions. */
export function failedCalls(history: TestCaseHistory): readonly Violation[] {
  if (history.faults.length > 0 || history.deaths.some(({ error }) => error === null)) return [];
  return history.jobs.flatMap((job) => (job.failure === null ? [] : (violationOf(history, job, job.failure) ?? [])));
}

function violationOf(history: TestCaseHistory, job: Job, failure: FailedCall): Violation | null {
  const { call, extensions } = job;
  const { facts, writes } = history;
  if (impairmentsOf(history, call.process, call.calledMs, failure.atMs).length > 0) return null;
  const tenures = Array.from({ length: facts.servers }, (_, server) => tenureOf(history, job, failure, server));
  const ms = failure.calledMs - grantedMs(history, job, tenures);
  if (ms >= history.ttlMs / 2) return null;
  const requests = requestsOfCall(history, job, failure);
  const lastChange = writes.findLast(
    ({ lock, atMs, request }) =>
      lock === call.lock && (atMs <= failure.calledMs || requests.some((one) => one === request)),
  );
  const found: Violation = {
    rule: 'call-fails',
    name: history.isVirtual ? 'call-fails' : 'call-fails-on-wall-clock',
    atMs: failure.atMs,
    clients: [call.client],
    job,
    ms,
    request: requests.at(-1),
    error: failure.error,
    lastChange,
  };
  const loss = provenLoss(history, job, tenures, requests);
  if (loss !== undefined)
    return { ...found, cause: causeOf(job, loss), request: loss.request ?? undefined, lastChange: loss };
  if (failure.operation === 'extend' && extensions.length >= (facts.extensionLimit ?? usualExtensionLimit))
    return { ...found, rule: 'extension-limit', name: 'extension-limit' };
  return failure.operation === 'withLock' && mayHaveStoppedOnPurpose(history, job, tenures, ms) ? null : found;
}

/** Returns the requests that the client sent during the call that failed. */
export function requestsOfCall(
  history: TestCaseHistory,
  { call }: Job,
  { calledMs, atMs }: FailedCall,
): readonly Request[] {
  return requestsOf(history, call.process, calledMs, atMs).filter(
    ({ sender }) => (sender.client ?? call.client) === call.client,
  );
}

const isRenewal = ({ change, atMs }: KeyState, { enteredMs }: Job): boolean =>
  change === 'extended' && atMs > enteredMs + marginMs;

function tenureOf({ writes }: TestCaseHistory, job: Job, { calledMs }: FailedCall, server: number): Tenure {
  const { call, enteredMs } = job;
  const all = writes.filter((one) => one.lock === call.lock && one.server === server && one.atMs <= calledMs);
  // The states of the key from its creation until its deletion or expiry.
  const from = all.findLastIndex(({ change, atMs }) => change === 'taken' && atMs <= enteredMs);
  const until = all.findIndex(({ change }, at) => change === 'taken' && at > from);
  const states = from < 0 ? [] : all.slice(from, until < 0 ? undefined : until);
  const grants = states.filter(({ change, atMs, endMs, request }, at) => {
    if (change === 'extended') return (request?.process ?? call.process) === call.process;
    // The previous holder can hand the lock over. But a write that leaves the expiry unchanged only adds a waiter.
    return at === 0 || (change === 'overwritten' && atMs <= enteredMs && endMs > states[at - 1].endMs + 2);
  });
  const own = states.filter(({ atMs }) => atMs >= call.calledMs);
  const last = own.at(-1);
  const expired = last !== undefined && last.endMs < calledMs ? last : undefined;
  return { grants, loss: own.find((state) => takesLockAway(state, job)) ?? expired };
}

/** Returns whether a write deleted the key of the job's process, or replaced its value with one without the token. */
function takesLockAway({ takenBy, value }: KeyState, { call }: Job): boolean {
  if (takenBy?.owner !== call.process || takenBy.atMs < call.calledMs) return false;
  return value === null || (value !== takenBy.value && !takenBy.tokens.some((token) => value.includes(token)));
}

function causeOf(job: Job, loss: KeyState): Cause {
  if (loss.change === 'deleted') return { kind: 'changed', job, state: loss };
  if (takesLockAway(loss, job)) return { kind: 'changed', job, state: { ...loss, change: 'overwritten' } };
  return { kind: 'expired', job };
}

/** Returns when the lease was last granted or renewed on a majority of the servers. In doubt, returns an earlier time. */
function grantedMs(history: TestCaseHistory, { call, enteredMs, extensions }: Job, tenures: readonly Tenure[]): number {
  const { facts } = history;
  const times = tenures.map(({ grants }) => grants.at(-1)?.atMs ?? -Infinity).toSorted((a, b) => b - a);
  const seenMs = times[majorityOf(copiesOf(facts)) - 1];
  if (knowsWriters(history, call.lock) && seenMs > -Infinity) return seenMs;
  // The key does not show the lease, or was only polled. The lease then counts from the request that asked for it.
  const askedMs = requestsOf(history, call.process, call.calledMs, enteredMs).at(-1)?.atMs ?? call.calledMs;
  const renewedMs = facts.renewal === null ? extensions.at(-1)?.calledMs : seenMs;
  return Math.max(askedMs, renewedMs ?? -Infinity);
}

/** Returns the write through which the job lost its lock, if the failed call then asked for that lock in vain. */
function provenLoss(
  history: TestCaseHistory,
  job: Job,
  tenures: readonly Tenure[],
  requests: readonly Request[],
): KeyState | undefined {
  const { facts, writes } = history;
  const key = facts.keys[job.call.lock];
  const loss = tenures.findLast((one) => one.loss?.request != null)?.loss;
  const held = tenures.filter((one) => one.grants.length > 0 && one.loss === undefined).length;
  if (loss === undefined || held >= majorityOf(copiesOf(facts))) return undefined;
  const words = requests.flatMap(({ commands }) => commands.flat());
  const hasEffect = writes.some(
    ({ request, server }) => server === loss.server && requests.some((one) => one === request),
  );
  if (hasEffect || !words.some((word) => word === key)) return undefined;
  // A renewal may replace the token on purpose. That explains the failure only if the call still sent the old token.
  const mayRotate = isRenewal(loss, job) && takesLockAway(loss, job);
  return !mayRotate || words.some((word) => word !== key && loss.takenBy?.tokens.includes(word)) ? loss : undefined;
}

/**
 * Returns whether a lock may have thrown because it limits its automatic renewals or the duration of a job.
 * @param sinceMs Time since the last renewal.
 */
function mayHaveStoppedOnPurpose(
  history: TestCaseHistory,
  job: Job,
  tenures: readonly Tenure[],
  sinceMs: number,
): boolean {
  const { call, enteredMs, leftMs, isAborted } = job;
  const { renewal, leaseMs } = history.facts;
  const renewals = Math.max(...tenures.map(({ grants }) => grants.filter((one) => isRenewal(one, job)).length));
  if (!isAborted) return renewal !== null && renewals > 0 && sinceMs >= renewal.everyMs - marginMs;
  // No limit aborts a job on the reply to its first renewal.
  const isAfterReply = requestsOf(history, call.process, Math.max(enteredMs, leftMs - marginMs), leftMs).length > 0;
  const hasRenewedBefore = renewals > 1 || (renewals === 1 && sinceMs > marginMs);
  return hasRenewedBefore || !isAfterReply || leftMs - enteredMs > leaseMs;
}

/**
 * Returns a warning for each call that throws after its job has outlasted the lease and succeeded. Another job must
 * have ended without an error, which shows that the expired lease is the reason.
 */
export function throwsAfterExpiry({ jobs, facts, faults, impairments }: TestCaseHistory): readonly Violation[] {
  if (faults.length + impairments.length > 0 || facts.renewal !== null || facts.endsWithConnection === true) return [];
  if (!jobs.some(({ call, failure }) => call.returnedMs < Infinity && failure === null)) return [];
  return jobs.flatMap((job): Violation[] => {
    const { call, failure, enteredMs, extensions, hasFailed, isAborted } = job;
    if (failure?.error == null || failure.operation === 'extend' || hasFailed || isAborted) return [];
    const leaseEndMs = (extensions.at(-1)?.returnedMs ?? enteredMs) + facts.leaseMs;
    if (failure.calledMs <= leaseEndMs) return [];
    const name = 'throws-after-expiry';
    return [{ rule: name, name, atMs: failure.atMs, clients: [call.client], job, error: failure.error }];
  });
}
