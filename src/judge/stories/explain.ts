/**
 * Diagnoses why two clients held a lock at the same time. The diagnosis appears in the report, but does not affect
 * whether the test fails.
 */
import type { Finding, Leases } from './finding.js';
import { explainBySessions } from './sessions.js';
import { lockNames } from './story.js';
import {
  hasFailed,
  impairmentsOf,
  knowsWriters,
  majorityOf,
  requestsOf,
  statesOn,
  type History,
  type Job,
  type KeyState,
  type Request,
} from './history.js';

type Explanation = Pick<Finding, 'name' | 'ms' | 'request'>;

/** If a lock is released within this many ms after its job starts, the code has probably not awaited the job. */
const atOnceMs = 20;

/**
 * Returns the most likely reason why two jobs held the lock at the same time.
 * @param atMs The first moment at which both jobs had a valid lease.
 */
export function explainOverlap(history: History, leases: Leases, first: Job, second: Job, atMs: number): Explanation {
  if (history.faults.some(({ kind }) => kind === 'clock-drift')) return { name: 'server-lost-lock' };
  const bySessions = history.isVirtual ? null : explainBySessions(history, first, second);
  if (bySessions !== null) return bySessions;
  if (history.faults.some(({ kind }) => kind.endsWith('-clock'))) return { name: 'client-clocks' };
  if (atMs > second.enteredMs) return { name: 'false-extension' };
  if (!knowsWriters(history, first.call.lock)) return fromOutside(history, first, second);
  const both = [second, first];
  const request = failedAttempt(history, second, leases.get(first)!.takes) ?? failedAttempt(history, first, []);
  if (request !== undefined) return { name: 'fails-open', request };
  const isShared = leases.get(second)!.takes.some((take) => take !== null && take.atMs < second.call.calledMs);
  if (isShared && first.call.process === second.call.process) return withoutKey(history, leases, second, first);
  const lost = both
    .flatMap((job) => lossesOf(history, leases, job, atMs))
    .toSorted((a, b) => b.state.atMs - a.state.atMs)[0];
  if (lost?.state.request === null) return { name: 'server-lost-lock' };
  for (const job of both) {
    const count = leases.get(job)!.takes.filter((take) => take !== null).length;
    if (count === 0 && lost?.job !== job) return withoutKey(history, leases, job, job === first ? second : first);
    if (count > 0 && count < majorityOf(history.facts.servers) && (lost?.state.atMs ?? 0) < job.enteredMs)
      return { name: 'no-majority' };
  }
  if (lost !== undefined) return removal(history, lost.job, lost.state);
  return (
    both.map((job) => shortLease(history, job, atMs)).findLast(({ name }) => name !== 'overlap') ?? { name: 'overlap' }
  );
}

/**
 * Returns the job's last acquire request if that request got an error reply.
 * @param others Writes to ignore. They belong to the previous holder, which may run in the same process.
 */
function failedAttempt(
  history: History,
  { call, enteredMs }: Job,
  others: readonly (KeyState | null)[],
): Request | undefined {
  const signature = history.keys.find(({ change }) => change === 'taken')?.request?.signature;
  const attempts = requestsOf(history, call.process, Math.max(call.calledMs, enteredMs - atOnceMs), enteredMs).filter(
    (one) => one.signature === signature && !others.some((take) => take?.request === one),
  );
  return history.facts.servers === 1 && attempts.every(({ fate }) => fate === 'refuse') ? attempts.at(-1) : undefined;
}

/** Returns the writes that deleted, overwrote or shortened the lock key of `job`, at most one per server. */
function lossesOf(
  history: History,
  leases: Leases,
  job: Job,
  untilMs: number,
): readonly { readonly job: Job; readonly state: KeyState }[] {
  const { takes } = leases.get(job)!;
  return statesOn(history, job.call.lock).flatMap((states, server) => {
    const take = takes[server];
    if (take == null) return [];
    const state = states
      .slice(states.indexOf(take) + 1)
      .find(
        ({ change, owner }) =>
          change !== 'extended' &&
          (change !== 'overwritten' ||
            owner !== take.owner ||
            history.jobs.some((one) => one !== job && one.call.process === owner)),
      );
    return state === undefined || state.change === 'taken' || state.atMs > untilMs ? [] : { job, state };
  });
}

function withoutKey(history: History, leases: Leases, { call, enteredMs }: Job, holder: Job): Explanation {
  const requests = requestsOf(history, call.process, call.calledMs, enteredMs);
  const request = requests.at(-1);
  const kinds = impairmentsOf(history, call.process, call.calledMs, enteredMs).map(({ kind }) => kind);
  const isCutOff = kinds.includes('connection') || kinds.includes('silence');
  // Detect a client that timed out on a delayed command and then started its job anyway.
  const isHeldUp = impairmentsOf(history, call.process, enteredMs - 5, enteredMs).some(
    ({ kind, fromMs }) => kind === 'slow' && enteredMs - Math.max(fromMs, call.calledMs) > 50,
  );
  if (isHeldUp) return { name: 'fails-open' };
  if (request === undefined) return { name: isCutOff ? 'fails-open' : 'no-command' };
  const isUnanswered = request.fate === 'hold-answer' || request.executedMs > enteredMs;
  if (hasFailed(request) || isUnanswered || (isCutOff && request.atMs < enteredMs - 50))
    return { name: 'fails-open', request };
  const tokens = leases
    .get(holder)!
    .takes.flatMap((take) => take?.request?.commands.flatMap(tokensIn) ?? [])
    .filter((word) => !history.facts.keys.includes(word));
  const isAccepted = !/^(\$-1|\*-1|_|:0)/.test(request.answers.at(-1) ?? '_');
  const isSameToken = tokens.some(
    (token) => request.commands.some((words) => words.includes(token)) || request.answers.join().includes(token),
  );
  if (isAccepted && isSameToken) return { name: 'shared-token', request };
  return { name: 'not-refused', request, ms: enteredMs - call.calledMs };
}

/** Returns the arguments of a Redis command that could be owner tokens. Skips short options, numbers and key names. */
function tokensIn(words: readonly string[]): readonly string[] {
  return words
    .slice(2)
    .filter((word) => word.length > 4 && !/^\d{1,9}$/.test(word) && !lockNames.some((name) => word.includes(name)));
}

/** Names a write with which another process has changed the valid lock of `victim`. */
export function explainChange(history: History, victim: Job, state: KeyState): Explanation {
  const request = state.request!;
  if (history.faults.some(({ kind }) => kind.endsWith('-clock'))) return { name: 'client-clocks', request };
  if (state.change !== 'extended') return removal(history, victim, state);
  const isAttempt = !history.jobs.some(
    ({ call, enteredMs }) =>
      call.process === request.process && enteredMs < request.atMs && call.returnedMs > request.atMs,
  );
  return { name: isAttempt ? 'extended-by-others' : 'false-extension', request };
}

function removal(history: History, victim: Job, { change, request: given, atMs, endMs }: KeyState): Explanation {
  const request = given!;
  if (change === 'shortened' && request.process === victim.call.process)
    return { name: 'short-lease', ms: Math.max(1, endMs - atMs), request };
  if (change === 'overwritten') return { name: 'overwrites-lock', request };
  const isSame = (one: Request): boolean =>
    one.process === request.process &&
    one.server === request.server &&
    one.commands.flat().join() === request.commands.flat().join();
  const before = history.requests.slice(0, history.requests.indexOf(request)).findLast(isSame);
  if (before !== undefined && before.executedMs < Infinity && hasFailed(before) && !before.answers[0]?.startsWith('-'))
    return { name: 'repeated-release', request };
  const sentMs = before !== undefined && hasFailed(before) ? before.atMs : request.atMs;
  const isReleasing = ({ call, leftMs }: Job): boolean =>
    call.process === request.process && leftMs <= sentMs && call.returnedMs >= sentMs;
  if (history.jobs.some((job) => job !== victim && isReleasing(job))) return { name: 'late-release', request };
  const others = history.calls.filter(
    (one) => one !== victim.call && one.process === request.process && one.calledMs <= sentMs,
  );
  const endsCall =
    victim.call.returnedMs < request.executedMs + atOnceMs && others.every(({ returnedMs }) => returnedMs < sentMs);
  if (request.process !== victim.call.process || (others.length > 0 && !endsCall))
    return { name: 'deletes-lock', request };
  return request.atMs < victim.enteredMs
    ? { name: 'not-refused', request }
    : earlyRelease(victim, request.atMs, request);
}

function earlyRelease({ enteredMs }: Job, atMs: number, request?: Request): Explanation {
  return atMs - enteredMs < atOnceMs
    ? { name: 'job-not-awaited', request }
    : { name: 'released-early', ms: atMs - enteredMs, request };
}

function shortLease({ keys, ttlMs }: History, { call, enteredMs, extensions }: Job, atMs: number): Explanation {
  if (extensions.some(({ returnedMs }) => returnedMs <= atMs)) return { name: 'false-extension' };
  const state = keys.findLast(
    (one) =>
      one.lock === call.lock &&
      one.endMs <= atMs &&
      one.endMs > Math.min(enteredMs, call.calledMs) &&
      one.change !== 'deleted',
  );
  const ms = state === undefined ? Infinity : state.endMs - state.atMs;
  return ms < 0.95 * ttlMs ? { name: 'short-lease', ms, request: state!.request ?? undefined } : { name: 'overlap' };
}

/**
 * Guesses why two jobs held the lock at the same time. This is the fallback when the writer of the lock key is unknown.
 */
function fromOutside(history: History, first: Job, second: Job): Explanation {
  const atMs = second.enteredMs;
  for (const job of history.isVirtual && history.facts.servers === 1 ? [first, second] : []) {
    const writes = history.writes.filter(
      ({ lock, atMs: writtenMs }) => lock === job.call.lock && writtenMs >= job.call.calledMs && writtenMs <= atMs,
    );
    const take = writes.findLastIndex(
      ({ owner, change, atMs: writtenMs }) =>
        owner === job.call.process && writtenMs <= job.enteredMs && change !== 'deleted',
    );
    const lost = writes
      .slice(take + 1)
      .find(({ change, request }) => request !== null && (change === 'deleted' || change === 'overwritten'));
    if (take >= 0 && lost !== undefined) return removal(history, job, lost);
  }
  if (first.call.returnedMs < first.leftMs && first.call.returnedMs < atMs + 100)
    return earlyRelease(first, first.call.returnedMs - atOnceMs);
  for (const { call, enteredMs } of [second, first]) {
    const request = requestsOf(history, call.process, call.calledMs, enteredMs).at(-1);
    const isFailed =
      request !== undefined &&
      (history.isVirtual ? request.fate === 'refuse' : hasFailed(request) && request.fate !== null);
    if (isFailed && history.facts.servers === 1) return { name: 'fails-open', request };
  }
  const short = shortLease(history, first, atMs);
  if (short.name !== 'overlap' && (short.ms ?? 0) < 0.7 * history.ttlMs) return short;
  // Look for a successful release by a third client while the first client held the lock.
  const between = history.requests.filter(
    ({ executedMs, answers }) => executedMs > first.enteredMs && executedMs < atMs && answers.at(-1) === ':1\r\n',
  );
  const request = between.findLast(({ process, atMs: sentMs }) =>
    history.jobs.some(
      ({ call, leftMs }) =>
        call !== first.call && call.process === process && leftMs <= sentMs && sentMs <= call.returnedMs,
    ),
  );
  if (request !== undefined) return { name: 'late-release', request };
  // Without recorded commands, guess from the timing. Look for a job that released the lock after its lease expired.
  const isReleasedLate = ({ call, enteredMs, leftMs }: Job): boolean =>
    call.lock === first.call.lock &&
    leftMs - enteredMs > history.facts.leaseMs &&
    leftMs > first.enteredMs &&
    leftMs < atMs;
  return { name: history.requests.length === 0 && history.jobs.some(isReleasedLate) ? 'late-release' : 'overlap' };
}
