/**
 * Checks the two rules of mutual exclusion: no two jobs with valid leases work at once, and nobody changes the valid
 * lock of another client. Also looks for the request that has broken the rule. That request only explains the
 * violation, and never decides whether there is one.
 */
import type { LockFindingName } from '../../contract/index.js';
import {
  copiesOf,
  hasFailed,
  impairmentsOf,
  knowsWriters,
  majorityOf,
  requestsOf,
  roleOf,
  statesOn,
  type TestCaseHistory,
  type Job,
  type KeyState,
  type Request,
} from './history.js';
import { isValidAt, overlapOf, promisedShare, type Leases } from './lease.js';
import { causeInSessions } from './sessions.js';
import type { Violation } from './violation.js';

type Explained = Pick<Violation, 'name' | 'cause' | 'request' | 'ms'>;

export function overlaps(history: TestCaseHistory, leases: Leases): readonly Violation[] {
  return history.jobs.flatMap((second, at) =>
    history.jobs.slice(0, at).flatMap((first) => {
      if (first.call.lock !== second.call.lock) return [];
      // It is also an overlap if `extend` succeeds after another job has had the lock, because a successful `extend`
      // means that the lock was held without a gap.
      const resumed = first.extensions.find(({ calledMs }) => calledMs > second.enteredMs);
      const resumedMs = isValidAt(leases.get(second)!, second.enteredMs) ? resumed?.returnedMs : undefined;
      const atMs = overlapOf(leases.get(first)!, leases.get(second)!) ?? resumedMs;
      return atMs === undefined ? [] : overlapAt(history, leases, first, second, atMs);
    }),
  );
}

/** Describes two jobs that work at once from `atMs` on. */
export function overlapAt(history: TestCaseHistory, leases: Leases, first: Job, second: Job, atMs: number): Violation {
  const explained = (history.isVirtual ? null : causeInSessions(history, first, second)) ??
    falseExtension(history, [second, first], (returnedMs) => returnedMs === atMs) ??
    (knowsWriters(history, first.call.lock)
      ? causeInKeys(history, leases, first, second, atMs)
      : causeInRequests(history, first, second)) ??
    falseExtension(history, [first, second], (returnedMs) => returnedMs <= atMs) ??
    earlyExpiry(history, first, atMs) ?? { name: 'overlap' };
  const clients = [second.call.client, first.call.client];
  return { rule: 'overlap', atMs, clients, job: second, ...explained, name: nameWithClocks(history, explained.name) };
}

/** Finds requests that delete or overwrite the key of another process, or change its expiry, during a valid lease. */
export function foreignWrites(history: TestCaseHistory, leases: Leases): readonly Violation[] {
  return history.keys.flatMap((state): Violation[] => {
    const { takenBy, request, atMs, server } = state;
    if (takenBy === null || request === null || request.process === takenBy.request!.process) return [];
    const victim = history.jobs.find((job) => {
      const take = leases.get(job)!.takes[server];
      return job.leftMs > atMs && isValidAt(leases.get(job)!, atMs) && (take === takenBy || take?.takenBy === takenBy);
    });
    if (victim === undefined) return [];
    const explained = changeOf(history, victim, state);
    const name = nameWithClocks(history, explained.name);
    return [{ rule: 'foreign-write', atMs, clients: [victim.call.client], ...explained, name }];
  });
}

function nameWithClocks({ faults }: TestCaseHistory, name: LockFindingName): LockFindingName {
  if (faults.some(({ kind }) => kind === 'clock-drift')) return 'server-lost-lock';
  return faults.some(({ kind }) => kind.endsWith('-clock')) ? 'client-clocks' : name;
}

function falseExtension(
  history: TestCaseHistory,
  jobs: readonly Job[],
  isMeant: (ms: number) => boolean,
): Explained | null {
  for (const job of jobs) {
    const extension = job.extensions.findLast(({ returnedMs }) => isMeant(returnedMs));
    if (extension === undefined) continue;
    const request = requestsOf(history, job.call.process, extension.calledMs, extension.returnedMs).findLast(
      ({ sender }) => (sender.client ?? job.call.client) === job.call.client,
    );
    const state = history.keys.find((one) => one.request === request && one.takenBy?.owner !== job.call.process);
    const victim = jobs.find((one) => one.call.process === state?.takenBy?.owner);
    if (victim !== undefined) return { ...changeOf(history, victim, state!), name: 'false-extension' };
    return { name: 'false-extension', cause: { kind: 'not-extended', job }, request };
  }
  return null;
}

function causeInKeys(
  history: TestCaseHistory,
  leases: Leases,
  first: Job,
  second: Job,
  atMs: number,
): Explained | null {
  const takesOf = (job: Job): readonly KeyState[] => leases.get(job)!.takes.filter((take) => take !== null);
  // Two jobs in one process can be matched with the same write, although only one of them has taken the key.
  const shared = takesOf(second).find(
    (take) => takesOf(first).includes(take) || (take.change === 'extended' && takesOf(first).includes(take.takenBy!)),
  );
  if (shared !== undefined) {
    const isOwnWrite = !takesOf(first).includes(shared);
    if (isOwnWrite && shared.tokens.some((token) => !shared.takenBy!.tokens.includes(token)))
      return changeOf(history, first, { ...shared, change: 'overwritten' });
    const isOfSecond = !isOwnWrite && shared.request!.sender.client === second.call.client;
    return isOfSecond ? notTaken(history, first, takesOf(second), 0) : notTaken(history, second, takesOf(first), 0);
  }
  const [lost] = [second, first]
    .flatMap((job) => takesOf(job).flatMap((take) => lossAfter(history, job, take, atMs) ?? []))
    .toSorted((a, b) => b.state.atMs - a.state.atMs);
  if (lost?.state.request === null) return { name: 'server-lost-lock', cause: { kind: 'server-lost', job: lost.job } };
  for (const job of [second, first]) {
    const { length } = takesOf(job);
    const isShort = length === 0 || (lost?.state.atMs ?? 0) < job.enteredMs;
    if (length < majorityOf(copiesOf(history.facts)) && isShort)
      return notTaken(history, job, takesOf(job === first ? second : first), length);
  }
  return lost === undefined ? null : changeOf(history, lost.job, lost.state);
}

/** Returns the first write after `take` that has deleted, overwritten or shortened the key of `job`. */
function lossAfter(
  history: TestCaseHistory,
  job: Job,
  take: KeyState,
  untilMs: number,
): { job: Job; state: KeyState } | null {
  const states = statesOn(history, take.lock)[take.server]!;
  const hasOtherJob = history.jobs.some((one) => one !== job && one.call.process === take.owner);
  const state = states
    .slice(states.indexOf(take) + 1)
    .find(
      ({ change, owner }) => change !== 'extended' && (change !== 'overwritten' || owner !== take.owner || hasOtherJob),
    );
  return state === undefined || state.change === 'taken' || state.atMs > untilMs ? null : { job, state };
}

/**
 * Explains a job that began without having taken the lock.
 * @param others The writes with which the other holder took the lock.
 * @param servers Number of servers on which `job` did take the lock.
 */
function notTaken(history: TestCaseHistory, job: Job, others: readonly KeyState[], servers: number): Explained {
  const { call, enteredMs } = job;
  const requests = requestsOf(history, call.process, call.calledMs, enteredMs).filter(
    (one) => (one.sender.client ?? call.client) === call.client && !others.some((take) => take.request === one),
  );
  const isOpen = (one: Request): boolean => hasFailed(one) || one.executedMs > enteredMs || one.fate === 'hold-answer';
  const request = requests.at(-1);
  // Also checks for a fault during the call, because a command that waits in the Redis client, for example for a new
  // connection, is not among the recorded requests.
  const isCutOff = impairmentsOf(history, call.process, request?.atMs ?? call.calledMs, enteredMs).some(
    ({ kind, untilMs }) => kind !== 'pause' && kind !== 'minority' && untilMs >= enteredMs,
  );
  const words = request === undefined ? [] : [...request.commands.flat(), ...request.answers];
  const sharedToken = others
    .flatMap(({ tokens }) => tokens)
    .find((token) => words.some((word) => word.includes(token)));
  const isRefused = /^(\$-1|\*-1|_|:0)/.test(request?.answers.at(-1) ?? '_');
  const cause = { kind: 'not-taken', job, servers, sharedToken: isRefused ? null : (sharedToken ?? null) } as const;
  const nameOf = (): LockFindingName => {
    if (servers > 0) return 'no-majority';
    if (isCutOff || (request !== undefined && isOpen(request))) return 'fails-open';
    return request === undefined ? 'no-command' : cause.sharedToken === null ? 'not-refused' : 'shared-token';
  };
  return { name: nameOf(), cause, request, ms: enteredMs - call.calledMs };
}

/** If a client releases its lock within this many ms after its job began, the finding is named `job-not-awaited`. */
const atOnceMs = 20;

function changeOf(history: TestCaseHistory, job: Job, state: KeyState): Explained {
  const request = state.request!;
  const { process, atMs, sender } = request;
  const cause = { kind: 'changed', job, state } as const;
  const role = roleOf(history, request);
  const hasOtherCall = history.calls.some(
    (one) => one !== job.call && one.process === process && one.calledMs <= atMs && one.returnedMs >= atMs,
  );
  const isOwn =
    process === job.call.process && (sender.client === null ? !hasOtherCall : sender.client === job.call.client);
  const nameOf = (): LockFindingName => {
    if (state.change === 'overwritten') return 'overwrites-lock';
    if (state.change === 'extended') return role === 'asks' ? 'extended-by-others' : 'false-extension';
    if (state.change === 'shortened') return process === job.call.process ? 'short-lease' : 'deletes-lock';
    if (firstSendOf(history, request) !== request) return 'repeated-release';
    if (!isOwn) return role === 'releases' ? 'late-release' : 'deletes-lock';
    return atMs < job.enteredMs
      ? 'not-refused'
      : atMs - job.enteredMs < atOnceMs
        ? 'job-not-awaited'
        : 'released-early';
  };
  const ms = state.change === 'shortened' ? state.endMs - state.atMs : isOwn ? atMs - job.enteredMs : undefined;
  return { name: nameOf(), cause, request, ...(ms === undefined ? {} : { ms: Math.max(0, ms) }) };
}

/** If `request` repeats an equal request whose answer was lost, returns that earlier request. Otherwise `request`. */
export function firstSendOf({ requests }: TestCaseHistory, request: Request): Request {
  const text = request.commands.flat().join();
  const before = requests
    .slice(0, requests.indexOf(request))
    .findLast(
      (one) => one.process === request.process && one.server === request.server && one.commands.flat().join() === text,
    );
  return before !== undefined && before.executedMs < Infinity && /^(lose|go)-/.test(before.fate ?? '')
    ? before
    : request;
}

function earlyExpiry({ keys, ttlMs }: TestCaseHistory, job: Job, atMs: number): Explained | null {
  const state = keys.findLast(
    ({ lock, endMs, change }) =>
      lock === job.call.lock && endMs <= atMs && endMs > job.call.calledMs && change !== 'deleted',
  );
  const ms = state === undefined ? Infinity : state.endMs - state.atMs;
  // Uses a lower limit if the write is unknown, as in real time. The key is then seen only some time after the write.
  if (ms >= (state?.request === null ? 0.7 : promisedShare) * ttlMs) return null;
  return { name: 'short-lease', cause: { kind: 'expired', job }, request: state!.request ?? undefined, ms };
}

/** Looks for the cause of an overlap if the key does not show who holds the lock, or if its writers are unknown. */
function causeInRequests(history: TestCaseHistory, first: Job, second: Job): Explained | null {
  const atMs = second.enteredMs;
  const isSingle = copiesOf(history.facts) === 1;
  for (const job of [second, first]) {
    const request = requestsOf(history, job.call.process, job.call.calledMs, job.enteredMs).at(-1);
    const isRefused = history.isVirtual ? request?.fate === 'refuse' : request?.fate != null && hasFailed(request);
    if (isRefused && isSingle) return notTaken(history, job, [], 0);
  }
  let isShared = false;
  for (const job of history.isVirtual && isSingle ? [first, second] : []) {
    const writes = history.writes.filter((one) => one.lock === job.call.lock && one.atMs <= atMs);
    const take = writes.findLastIndex(
      (one) =>
        one.owner === job.call.process &&
        one.atMs >= job.call.calledMs &&
        one.atMs <= job.enteredMs &&
        one.change !== 'deleted',
    );
    const lost = writes
      .slice(take + 1)
      .find(({ change, request }) => request !== null && /deleted|overwritten/.test(change));
    if (take < 0 || lost === undefined) continue;
    // Blames an overwrite only if the key had one owner. In a shared key, such as a list, other clients may write too.
    if (lost.change === 'deleted' || lost.takenBy !== null) return changeOf(history, job, lost);
    isShared = true;
  }
  const keptMs = first.call.returnedMs - first.enteredMs;
  if (first.call.returnedMs < first.leftMs && first.call.returnedMs < atMs + 5 * atOnceMs)
    return { name: keptMs < 2 * atOnceMs ? 'job-not-awaited' : 'released-early', ms: keptMs };
  // Looks for a third client that ended its job while `first` held the lock. Its release may have freed that lock.
  const isThird = ({ call, leftMs }: Job): boolean =>
    call !== first.call && call.lock === first.call.lock && leftMs < atMs && call.returnedMs > first.enteredMs;
  const request = history.requests.findLast(
    (one) =>
      one.executedMs > first.enteredMs &&
      one.executedMs < atMs &&
      one.answers.at(-1) === ':1\r\n' &&
      roleOf(history, one) === 'releases',
  );
  const isLate =
    history.requests.length === 0 && history.jobs.some((job) => isThird(job) && job.leftMs > first.enteredMs);
  const name = isShared ? 'overwrites-lock' : 'late-release';
  if (request !== undefined || isLate) return { name, request, cause: { kind: 'released-beside', job: first } };
  return isShared ? { name } : null;
}
