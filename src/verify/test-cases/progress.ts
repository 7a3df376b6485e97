/** Liveness checks for a test run: every client gets the lock eventually, and no client waits longer than necessary. */
import { isBugName } from '../../contract/finding-names.js';
import type { LockFindingName, LockRule } from '../../contract/index.js';
import {
  hasError,
  impairmentsOf,
  knowsWriters,
  latest,
  requestsOf,
  takenSpans,
  type Call,
  type TestCaseHistory,
  type Job,
  type KeyState,
  type Request,
  type Waiter,
} from './history.js';
import { leaderOf, sessionLeaderOf, type Leader } from './election.js';
import { isValidAt, type Leases } from './lease.js';
import { connectionEndOf, keptBySession, misplacedUnlock } from './sessions.js';
import type { Violation } from './violation.js';
import { missingSignal } from './renewal.js';

/**
 * Returns the idle timeout in ms. The test ends when clients have waited this long for an unused lock. In simulated
 * time, the value exceeds typical client timeouts.
 */
export function patienceOf({ facts, isVirtual }: Pick<TestCaseHistory, 'facts' | 'isVirtual'>): number {
  return isVirtual ? Math.max(10 * facts.leaseMs, 130_000) : Math.min(5 * facts.leaseMs, 10_000);
}

/** Returns the last time before `atMs` at which a running job or a fault could have blocked the lock. */
function busyUntilMs({ jobs, impairments, startMs, isVirtual }: TestCaseHistory, atMs: number): number {
  const lefts = jobs.filter(({ enteredMs }) => enteredMs < atMs).map(({ leftMs }) => Math.min(leftMs, atMs));
  // In real time, ignore disturbances of up to 500 ms, because the machine often pauses processes briefly.
  const faults = impairments.filter(
    ({ untilMs, fromMs, kind }) => untilMs <= atMs && kind !== 'minority' && (isVirtual || untilMs - fromMs > 500),
  );
  return latest([...lefts, ...faults.map(({ untilMs }) => untilMs)], startMs);
}

function isImpaired(history: TestCaseHistory, process: number, atMs: number): boolean {
  return impairmentsOf(history, process, atMs, atMs).some(({ kind }) => kind !== 'minority');
}

function hasLostConnection({ impairments }: TestCaseHistory, process: number): boolean {
  return impairments.some((one) => one.process === process && ['connection', 'silence', 'minority'].includes(one.kind));
}

/**
 * Returns whether a wait of `ms` is long enough to count as "forever". Runs that were stopped early use a lower limit.
 */
function isLong(history: TestCaseHistory, ms: number): boolean {
  return ms >= patienceOf(history) * (history.isCutShort ? 0.5 : 0.9);
}

/** Detects a lock that never becomes available again, for example because its renewal never stops. */
export function blockedForEver(history: TestCaseHistory): readonly Violation[] {
  const idleMs = history.endMs - busyUntilMs(history, history.endMs);
  if (!isLong(history, idleMs)) return [];
  const renewal = idleLeader(history, idleMs) === null ? endlessRenewal(history, idleMs) : null;
  if (renewal !== null) return [renewal];
  return history.waiters.flatMap((waiter) => {
    const found = whyWaiting(history, waiter, idleMs);
    return found !== null && isBugName(found.name) ? found : [];
  });
}

/** A free lock counts as never granted after this long, which is far more than a queue needs to skip a waiter. */
const livelockMs = 30_000;

/** Detects a free lock that is granted to none of the busy processes, although each of them keeps asking. */
export function livelocks(history: TestCaseHistory): readonly Violation[] {
  const { faults, deaths, calls, jobs, facts } = history;
  const [fault, second] = faults;
  if (fault?.kind !== 'busy-processes' || second !== undefined || deaths.length > 0) return [];
  const namesKey = ({ commands }: Request): boolean => commands.flat().includes(facts.keys[0]!);
  const spans = takenSpans(history, 0);
  return spans.flatMap(({ untilMs: freeMs }, at): Violation[] => {
    const atMs = Math.min(spans[at + 1]?.fromMs ?? history.endMs, fault.atMs + fault.forMs);
    const ms = atMs - freeMs;
    if (ms < livelockMs || jobs.some(({ enteredMs, leftMs }) => enteredMs < atMs && leftMs > freeMs)) return [];
    const waiting = calls.filter(
      (call) => call.lock === 0 && call.calledMs < atMs && call.returnedMs > freeMs + ms / 2,
    );
    const sent = waiting.map(({ process }) => requestsOf(history, process, freeMs, atMs).filter(namesKey));
    if (sent.length === 0 || sent.some(({ length }) => length < leastRefusals)) return [];
    const clients = [...new Set(waiting.map(({ client }) => client))];
    return [{ rule: 'locked-out', name: 'livelock', atMs, clients, ms, request: sent[0]!.at(-1) }];
  });
}

/** Detects a call that never returns after its job, although the server answers and every fault has ended. */
export function endlessCalls(history: TestCaseHistory): readonly Violation[] {
  const { jobs, deaths, endMs, isVirtual } = history;
  const ms = endMs - busyUntilMs(history, endMs);
  // Only in virtual time. A real-time wait is too short to tell an endless call from one with many retries.
  if (!isVirtual || ms < 0.9 * patienceOf(history)) return [];
  return jobs.flatMap(({ call: { process, client, returnedMs } }): Violation[] => {
    if (returnedMs < Infinity || deaths.some((one) => one.process === process)) return [];
    if (isImpaired(history, process, endMs)) return [];
    const hasWaiter = history.waiters.some(({ call }) => call.process === process);
    const request = requestsOf(history, process, endMs - ms / 2, endMs).findLast((one) => one.executedMs < Infinity);
    if (request !== undefined && !hasWaiter)
      return [{ rule: 'never-returns', name: 'never-returns', atMs: endMs, clients: [client], ms, request }];
    if (ms < 5 * patienceOf(history)) return [];
    return hasLostConnection(history, process)
      ? []
      : [{ rule: 'never-returns', name: 'never-returns', atMs: endMs, clients: [client], ms }];
  });
}

/** Returns the last renewal of a lock that was held for the whole end of the run, although no job was running. */
function lastIdleRenewal(history: TestCaseHistory, idleMs: number): KeyState | null {
  const { keys, endMs, facts } = history;
  const last = keys.findLast(({ change }) => change === 'extended');
  if (last === undefined || last.atMs < endMs - Math.min(2 * facts.leaseMs, idleMs / 2)) return null;
  const span = takenSpans(history, last.lock).at(-1);
  return span === undefined || span.untilMs < endMs || !isLong(history, endMs - span.fromMs) ? null : last;
}

/** Returns the leader of a declared election if it has kept its lease without a job for the whole end of the run. */
function idleLeader(history: TestCaseHistory, idleMs: number): Leader | null {
  const process = sessionLeaderOf(history);
  return process === null ? leaderOf(history, lastIdleRenewal(history, idleMs)) : { process };
}

function endlessRenewal(history: TestCaseHistory, idleMs: number): Violation | null {
  const { endMs, facts, jobs, calls } = history;
  const last = lastIdleRenewal(history, idleMs);
  if (last === null) return null;
  const { request } = last;
  if (request !== null && isImpaired(history, request.process, endMs)) return null;
  const job = jobs.findLast(({ call }) => call.process === (request?.process ?? call.process));
  const asks = calls.find(
    ({ process, hasJob, returnedMs }) => process === request?.process && !hasJob && returnedMs >= request.atMs,
  );
  const isAttempt =
    asks !== undefined &&
    facts.renewal?.requests.includes(request!.signature) !== true &&
    asks.calledMs <= request!.atMs;
  const name = isAttempt ? 'extended-by-others' : job?.hasFailed === true ? 'never-released' : 'renewal-goes-on';
  const client = (isAttempt ? asks : (job?.call ?? asks))?.client;
  return {
    rule: 'renewal-goes-on',
    job,
    name,
    atMs: endMs,
    clients: client === undefined ? [] : [client],
    ms: idleMs,
    request: request ?? undefined,
  };
}

/**
 * A lock's database row counts as never expiring only after this many requests were refused. A correct lock may need a
 * few requests to replace an expired row.
 */
const leastRefusals = 6;

/** Returns whether a request got a real error. Ignores "duplicate key", because many locks use it to mean "busy". */
function isOtherError(request: Request): boolean {
  return hasError(request) && !/duplicate key/.test(request.answers.join());
}

/** Returns the last successful write before `atMs`. Real-time tests use it to guess which request wrote a key. */
function lastWrite({ requests }: TestCaseHistory, atMs: number): Request | undefined {
  return requests.findLast(
    ({ executedMs, answers }) => executedMs <= atMs && /^(:1|\+OK)\r/.test(answers.at(-1) ?? ''),
  );
}

/** Returns why a client never got the lock. Null if the recorded events prove nothing. */
function whyWaiting(history: TestCaseHistory, { call, sinceMs }: Waiter, idleMs: number): Violation | null {
  const { endMs, calls, deaths, facts } = history;
  const ms = Math.min(idleMs, endMs - sinceMs);
  // Do not blame the lock if a fault hit the process during startup, because such a process may never recover.
  const startMs = history.starts.get(call.process)!;
  if (!isLong(history, ms) || (history.isVirtual && impairmentsOf(history, call.process, startMs, startMs).length > 0))
    return null;
  const requests = requestsOf(history, call.process, endMs - ms / 2, endMs);
  const found = (name: LockFindingName, rule: LockRule = 'locked-out'): Violation => ({
    rule,
    name,
    atMs: endMs,
    clients: [call.client],
    ms,
    request: requests.at(-1),
    error: call.error,
  });
  if (isImpaired(history, call.process, endMs))
    return call.returnedMs === Infinity ? found('stuck', 'stuck') : found('never-reconnects', 'never-reconnects');
  // Followers have to wait for as long as the leader lives, but the leader itself must run its jobs.
  const leader = idleLeader(history, idleMs);
  if (leader !== null)
    return leader.process === call.process && !hasLostConnection(history, call.process) ? found('locked-out') : null;
  const unlock = facts.endsWithConnection === true ? misplacedUnlock(history) : undefined;
  if (unlock !== undefined) return { ...found('unlock-on-other-connection'), request: unlock };
  const kept = facts.endsWithConnection === true ? keptBySession(history, endMs - ms / 2) : undefined;
  if (kept !== undefined) return { ...found('locked-out'), request: kept };
  const aging = history.agings.findLast(({ atMs }) => atMs > endMs - idleMs);
  if (aging?.row?.isOld === true && facts.endsWithConnection !== true && !hasLostConnection(history, call.process)) {
    const answered = requestsOf(history, call.process, aging.atMs, endMs).filter((one) => one.executedMs < Infinity);
    if (answered.length >= leastRefusals && !answered.some(isOtherError))
      return found('row-never-expires', 'never-expires');
  }
  const span = takenSpans(history, call.lock).at(-1);
  const isRefused = requests.length >= 2;
  if (span?.untilMs === Infinity)
    return {
      ...found('never-expires', 'never-expires'),
      ms: Infinity,
      request: history.keys.findLast(({ lock }) => lock === call.lock)?.request ?? lastWrite(history, span.fromMs),
    };
  // The key has an expiry, but the test ended before it. A long lease is not a bug.
  if (span !== undefined && span.untilMs > endMs - ms / 2 && span.fromMs < endMs - ms) return null;
  const isWithoutSome = impairmentsOf(history, call.process, endMs, endMs).length > 0;
  if (isRefused) {
    const missesScript = requests.slice(-2 * facts.servers).every(({ answers }) => answers[0]?.startsWith('-NOSCRIPT'));
    if (missesScript || isWithoutSome) return found(missesScript ? 'lost-script' : 'needs-all-servers');
    // Report this only in simulated time. In real time, the cause could be another key that has not expired yet.
    return history.isVirtual ? found('locked-out') : null;
  }
  if (!history.isVirtual || ms < 5 * patienceOf(history)) return null;
  const isPending = calls.some(({ process, returnedMs }) => process === call.process && returnedMs === Infinity);
  if (isPending && hasLostConnection(history, call.process)) return found('stuck', 'stuck');
  if (isPending && requestsOf(history, call.process, sinceMs, endMs).length > 0) return found('never-granted');
  // Reports nothing after a simulated crash. Simulated processes share npm packages, so the cause could be state that
  // the dead process has left in a package.
  if (deaths.length > 0) return null;
  return found(isWithoutSome ? 'needs-all-servers' : isPending ? 'never-granted' : 'locked-out');
}

/** An unnecessary delay is reported only if it is longer than this, in ms. */
const delayMs = 300;

/** Returns minor problems that do not break mutual exclusion, such as needless delays and crashes. */
export function notesOf(history: TestCaseHistory, leases: Leases): readonly Violation[] {
  const { deaths, calls, endMs } = history;
  const idleMs = endMs - busyUntilMs(history, endMs);
  return [
    // Report crashes only for processes that have called the lock. A failed startup is not the lock's fault.
    ...deaths.flatMap(({ process, atMs, error }): Violation[] => {
      const call = calls.find((one) => one.process === process);
      return error === null || call === undefined
        ? []
        : [{ rule: 'crashes', name: 'crashes', atMs, clients: [call.client], error }];
    }),
    ...history.waiters.flatMap((waiter) => whyWaiting(history, waiter, idleMs) ?? []),
    ...calls.flatMap((call) => withoutTimeout(history, call) ?? []),
    ...history.jobs.flatMap((job) => (isValidAt(leases.get(job)!, job.leftMs) ? (keptAfter(history, job) ?? []) : [])),
    ...blockedWithoutHolder(history),
    ...history.jobs.flatMap((job) => afterDisconnect(history, job) ?? []),
    ...history.jobs.flatMap((job) => missingSignal(history, job, leases) ?? []),
    ...history.jobs.flatMap((job) => lateStart(history, job) ?? []),
  ];
}

/** Detects a job that keeps running after a disconnect, while another client already holds the lock. */
function afterDisconnect(history: TestCaseHistory, job: Job): Violation | null {
  if (history.facts.endsWithConnection !== true) return null;
  const lostMs = Math.max(job.enteredMs, connectionEndOf(history, job));
  const next = history.jobs.find(
    (one) =>
      one !== job && one.call.lock === job.call.lock && one.enteredMs > lostMs && one.enteredMs < job.leftMs - 100,
  );
  return next === undefined
    ? null
    : {
        rule: 'works-after-disconnect',
        name: 'works-after-disconnect',
        atMs: next.enteredMs,
        clients: [next.call.client, job.call.client],
      };
}

/** Detects a missing timeout: a call that waited more than 10 s on an unresponsive connection without retrying. */
function withoutTimeout(history: TestCaseHistory, call: Call): Violation | null {
  const { process, calledMs, returnedMs, client } = call;
  const silence = history.impairments.find((one) => one.kind === 'silence' && one.process === process);
  if (silence === undefined) return null;
  if (
    history.jobs.some(
      (job) => job.call === call && job.enteredMs < silence.untilMs && job.leftMs > silence.fromMs + 1000,
    )
  )
    return null;
  const untilMs = Math.min(silence.untilMs, history.endMs);
  const hasWaited =
    calledMs <= silence.fromMs && returnedMs >= untilMs && !history.deaths.some((one) => one.process === process);
  const isQuiet = requestsOf(history, process, silence.fromMs + 1000, untilMs - 1).length === 0;
  return hasWaited && isQuiet && untilMs - silence.fromMs > 10_000
    ? { rule: 'stuck', name: 'stuck', atMs: untilMs - 1, clients: [client], ms: untilMs - silence.fromMs }
    : null;
}

/** Detects a lock that was not released after its job. Ignores cases that a fault can explain. */
function keptAfter(history: TestCaseHistory, job: Job): Violation | null {
  const { call, leftMs, hasFailed, enteredMs } = job;
  const atMs = leftMs + delayMs;
  const span = takenSpans(history, call.lock).find(({ fromMs, untilMs }) => fromMs <= leftMs && untilMs > atMs);
  const isUnchanged = !history.keys.some(
    (one) => one.lock === call.lock && one.atMs > leftMs && one.atMs <= atMs && one.change !== 'extended',
  );
  const isDisturbed =
    impairmentsOf(history, null, leftMs, atMs).some(({ fromMs, untilMs }) => untilMs > fromMs) ||
    impairmentsOf(history, call.process, call.calledMs, atMs).length > 0 ||
    history.deaths.some(({ process }) => process === call.process);
  const isUsed = history.jobs.some((one) => one.enteredMs > enteredMs && one.enteredMs <= atMs);
  if (span === undefined || !isUnchanged || isDisturbed || isUsed || history.facts.keptMs > 0 || atMs > history.endMs)
    return null;
  // In real time, a key counts as unchanged until the next read, which proves nothing.
  if (!history.isVirtual && !history.seenTakenMs.some((ms) => ms >= atMs && ms < span.untilMs)) return null;
  const name = hasFailed ? 'kept-after-failure' : history.impairments.length > 0 ? 'release-fails' : 'kept-after-job';
  const request = requestsOf(history, call.process, leftMs, atMs).find(hasError);
  return { rule: 'kept-after-job', name, atMs, job, clients: [call.client], ms: span.untilMs - leftMs, request };
}

/** Finds keys that failed acquire attempts left behind, and that block the lock although nobody holds it. */
function blockedWithoutHolder(history: TestCaseHistory): readonly Violation[] {
  const { jobs, keys, facts } = history;
  if (history.deaths.length > 0 || facts.keptMs > 0 || !knowsWriters(history, 0)) return [];
  const spans = takenSpans(history, 0);
  return keys.flatMap((state, at): Violation[] => {
    const { atMs: fromMs, change, lock, server, request } = state;
    const atMs = fromMs + 2 * delayMs;
    if (change !== 'taken' || lock !== 0 || atMs > history.endMs) return [];
    const timedOut = timedOutCall(history, state, atMs);
    if (history.impairments.length > 0 && timedOut === undefined) return [];
    if (jobs.some(({ enteredMs, leftMs }) => enteredMs <= atMs && leftMs >= fromMs - 10)) return [];
    const stays = !keys.slice(at + 1).some((one) => one.server === server && one.lock === 0 && one.atMs <= atMs);
    const isBlocked = spans.some((span) => span.fromMs <= fromMs && span.untilMs > atMs);
    return stays && isBlocked
      ? [{ rule: 'blocks-itself', name: 'blocks-itself', atMs, clients: [], request: request ?? undefined, timedOut }]
      : [];
  });
}

/**
 * Returns the acquire that wrote a key, if it gave up by `untilMs` while its command or reply was delayed, and nothing
 * tried to remove the key. The delay must be the only fault, because another one could hide a cleanup.
 */
function timedOutCall(history: TestCaseHistory, state: KeyState, untilMs: number): Call | undefined {
  const { calls, impairments, facts } = history;
  const { request, tokens, endMs } = state;
  if (impairments.length !== 1 || !request?.fate?.startsWith('hold')) return undefined;
  const { process, atMs } = request;
  const sent = requestsOf(history, process, atMs, Infinity);
  const laterTokens = sent
    .flatMap((one) => (one.signature === request.signature ? one.commands.flat() : []))
    .filter((word) => !request.commands.flat().includes(word));
  const mayRemove = (one: Request): boolean => {
    const text = one.commands.join();
    if (text !== request.commands.join() && tokens.some((token) => text.includes(token))) return true;
    // The cleanup of another attempt cannot remove this key.
    if (one.commands.flat().some((word) => laterTokens.includes(word))) return false;
    return one.signature !== request.signature && one.atMs < endMs && text.includes(facts.keys[0] ?? '');
  };
  const senders = calls.filter((one) => one.process === process && one.calledMs <= atMs && one.returnedMs >= atMs);
  if (senders.length > 1 || sent.some(mayRemove)) return undefined;
  return senders.find(({ hasJob, returnedMs }) => !hasJob && returnedMs < Math.min(impairments[0].untilMs, untilMs));
}

/** Detects a waiting client that got the lock only long after it became free. */
function lateStart(history: TestCaseHistory, { call, enteredMs }: Job): Violation | null {
  if (!knowsWriters(history, call.lock) || impairmentsOf(history, null, enteredMs, enteredMs).length > 0) return null;
  const before = takenSpans(history, call.lock).findLast(({ untilMs }) => untilMs <= enteredMs);
  const freeMs = Math.max(busyUntilMs(history, enteredMs), before?.untilMs ?? -Infinity);
  const ms = enteredMs - freeMs;
  const found = { atMs: enteredMs, clients: [call.client], ms };
  const refused = requestsOf(history, call.process, freeMs + 2 * history.facts.leaseMs, enteredMs - 2 * delayMs);
  const isWaiting = (atMs: number): boolean =>
    history.calls.some(
      (one) => one.client === call.client && !one.hasJob && one.returnedMs >= atMs && one.calledMs <= atMs,
    ) || call.calledMs <= atMs;
  if (refused.length > 1 && isWaiting(refused.at(-1)!.atMs))
    return { ...found, rule: 'slow-recovery', name: 'slow-recovery', request: refused.at(-1) };
  const own = requestsOf(history, call.process, call.calledMs, enteredMs);
  const listens = own.some(({ signature }) => /SUBSCRIBE|\bB[LRZ]\w+|XREAD/.test(signature));
  const hasSlept = !own.some(({ atMs }) => atMs > freeMs + 50 && atMs < freeMs + 2 * delayMs);
  const isReleased =
    before?.endedBy != null &&
    before.untilMs > call.calledMs &&
    !hasLostConnection(history, call.process) &&
    history.deaths.length === 0;
  return listens &&
    hasSlept &&
    isReleased &&
    ms > 2 * delayMs &&
    !history.requests.some((one) => one.fate !== null && !one.fate.startsWith('hold'))
    ? { ...found, rule: 'lost-wake-up', name: 'lost-wake-up' }
    : null;
}
