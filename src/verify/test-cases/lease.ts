/**
 * Calculates how long a client may rely on holding its lock. When in doubt, it assumes the shorter lease, so that a
 * correct lock is never reported as broken.
 */
import {
  copiesOf,
  impairmentsOf,
  knowsWriters,
  majorityOf,
  requestsOf,
  statesOn,
  type TestCaseHistory,
  type Job,
  type KeyState,
} from './history.js';
import { connectionEndOf } from './sessions.js';

export interface Span {
  readonly fromMs: number;
  readonly untilMs: number;
}

export interface Lease {
  /** The periods in which the job may rely on the lock: first the initial lease, then one for each `extend` call. */
  readonly spans: readonly Span[];
  /** For each server, the write that acquired the lock. Null if the job did not acquire the lock on that server. */
  readonly takes: readonly (KeyState | null)[];
  /** The last state of the lock key while the holder still owned it, for each server. */
  readonly lasts: readonly (KeyState | null)[];
}

export type Leases = ReadonlyMap<Job, Lease>;

/** Share of the TTL that a lock must guarantee. The rest allows for clock drift and network delay. */
export const promisedShare = 0.95;
/** Safety margin as a share of the TTL. It is subtracted when the start time of a lease must be estimated. */
const unknownShare = 0.25;

export function leaseOf(history: TestCaseHistory, job: Job): Lease {
  const { ttlMs, facts } = history;
  const { enteredMs, leftMs, call } = job;
  const states = knowsWriters(history, call.lock) ? statesOn(history, call.lock) : [];
  const writes = states.map((one) => ownWrites(one, job));
  // If a fault hit this call while another call ran in the same process, either call may have made the later writes.
  // Renewals then do not count on a server with several such writes.
  const isAmbiguous =
    impairmentsOf(history, call.process, call.calledMs, enteredMs).length > 0 &&
    history.calls.some(
      (one) =>
        one !== call && one.process === call.process && one.calledMs < enteredMs && one.returnedMs > call.calledMs,
    );
  const lastWrites = writes.map((one) => one.at(-1) ?? null);
  // Ignore keys that the process deleted again, because they belong to failed acquire attempts.
  const kept = lastWrites.map((write, server) =>
    write === null || isRemoved(states[server]!, write, job) ? null : write,
  );
  // If all of them are gone, the job has lost its key early, unless another client of the process had written it.
  const lost = lastWrites.map((write) =>
    (write?.request?.sender.client ?? call.client) === call.client ? write : null,
  );
  const held = kept.some((write) => write !== null) ? kept : lost;
  // A job locks one shard, so a key of its process on another one belongs to another job.
  const isOwn = ({ request }: KeyState): number => Number(request?.sender.client === call.client);
  const [onShard] = held.filter((write) => write !== null).sort((a, b) => isOwn(b) - isOwn(a) || b.atMs - a.atMs);
  const takes = held.map((write) => (facts.isSharded === true && write !== onShard ? null : write));
  const renewals = takes.map((take, server) => (take === null ? [] : keptStates(states[server]!, take, job)));
  const endOf = (startMs: number, reportedMs: number): number =>
    reportedMs === Infinity ? startMs + promisedShare * ttlMs : Math.min(startMs + ttlMs, reportedMs) - 3;
  const renewedEnds = renewals.map((own, server) => {
    if (isAmbiguous && writes[server]!.length > 1) return -Infinity;
    const last = own.findLast(
      ({ change, atMs, request }) => change === 'extended' && atMs > enteredMs && request?.process === call.process,
    );
    return last === undefined
      ? -Infinity
      : Math.min(last.endMs, last.request!.atMs + ttlMs) - (1 - promisedShare) * ttlMs;
  });
  const renewedMs = renewedEnds.toSorted((a, b) => b - a)[majorityOf(copiesOf(facts)) - 1] ?? -Infinity;
  const spans = [
    { fromMs: enteredMs, untilMs: Math.max(endOf(startOf(history, job, writes, takes), job.reportedMs), renewedMs) },
    ...job.extensions.map((one) => ({ fromMs: one.returnedMs, untilMs: endOf(one.calledMs, one.reportedMs) })),
  ];
  const lastMs = Math.min(
    leftMs,
    history.endMs,
    facts.endsWithConnection === true ? connectionEndOf(history, job) : Infinity,
  );
  return {
    spans: spans.map(({ fromMs, untilMs }) => ({ fromMs, untilMs: Math.min(untilMs, lastMs) })),
    takes,
    lasts: renewals.map((own) => own.at(-1) ?? null),
  };
}

/** Returns the earliest time at which the lease of a job may have started. */
function startOf(
  history: TestCaseHistory,
  { call, enteredMs, leftMs }: Job,
  writes: readonly (readonly KeyState[])[],
  takes: Lease['takes'],
): number {
  const { ttlMs, facts } = history;
  const impairments = impairmentsOf(history, call.process, call.calledMs, enteredMs);
  const impairedMs = Math.max(call.calledMs, Math.min(enteredMs, ...impairments.map(({ fromMs }) => fromMs)));
  if (!knowsWriters(history, call.lock)) {
    // Assumes an earlier start after a fault, because a lock with automatic renewal may give an old lease to a new job.
    const mayBeOld =
      facts.renewal !== null && impairmentsOf(history, call.process, call.calledMs - ttlMs, leftMs).length > 0;
    // Prefer the time of the last request to the start of the job. A busy machine can delay the start unnoticed.
    const sentMs = history.isVirtual
      ? undefined
      : requestsOf(history, call.process, call.calledMs, enteredMs).at(-1)?.atMs;
    return (
      Math.max(call.calledMs, Math.min(impairedMs, sentMs ?? Infinity) - unknownShare * ttlMs) -
      (mayBeOld ? 2 * unknownShare * ttlMs : 0)
    );
  }
  // After a fault, use the earliest write. Later writes may belong to another client in the same process.
  const times = (impairments.length > 0 ? writes.flat() : takes).flatMap((write) => write?.request!.atMs ?? []);
  if (times.length > 0) return Math.min(impairedMs, ...times);
  // No write acquired the key. This is not a bug if the process owned the key earlier and was then paused.
  return impairments.some(({ kind }) => kind === 'pause') && hadKey(history, call, impairedMs) ? -Infinity : enteredMs;
}

function hadKey({ keys }: TestCaseHistory, { lock, process, calledMs }: Job['call'], untilMs: number): boolean {
  return keys.some((one) => one.lock === lock && one.owner === process && one.atMs <= untilMs && one.endMs > calledMs);
}

/**
 * Returns the writes with which the job acquired the lock key. If its process already owned the key, falls back to the
 * last write before the call.
 */
function ownWrites(states: readonly KeyState[], { call, enteredMs }: Job): readonly KeyState[] {
  const writes: KeyState[] = [];
  let current: KeyState | undefined;
  for (const state of states) {
    if (state.atMs > enteredMs) break;
    current = state;
    if (state.request?.process === call.process && state.owner === call.process && state.change !== 'deleted')
      writes.push(state);
  }
  const inCall = writes.filter(({ atMs }) => atMs >= call.calledMs);
  return inCall.length === 0 && current?.owner === call.process && current.endMs > enteredMs
    ? writes.slice(-1)
    : inCall;
}

function isRemoved(states: readonly KeyState[], write: KeyState, { call, enteredMs }: Job): boolean {
  const next = states[states.indexOf(write) + 1];
  return next?.change === 'deleted' && next.atMs <= enteredMs && next.request?.process === call.process;
}

/** Returns the states of the key from `take` onwards. The list ends when the job finishes or loses the key. */
function keptStates(states: readonly KeyState[], take: KeyState, { leftMs }: Job): readonly KeyState[] {
  const later = states.slice(states.indexOf(take) + 1);
  const end = later.findIndex(
    ({ change, owner, atMs }) => change === 'taken' || change === 'deleted' || owner !== take.owner || atMs > leftMs,
  );
  return [take, ...(end === -1 ? later : later.slice(0, end))];
}

/** Returns the first moment in which both leases are valid. Null if there is none. */
export function overlapOf(one: Lease, other: Lease): number | null {
  let firstMs = Infinity;
  for (const a of one.spans)
    for (const b of other.spans) {
      const fromMs = Math.max(a.fromMs, b.fromMs);
      if (fromMs < Math.min(a.untilMs, b.untilMs)) firstMs = Math.min(firstMs, fromMs);
    }
  return firstMs === Infinity ? null : firstMs;
}

export function isValidAt({ spans }: Lease, atMs: number): boolean {
  return spans.some(({ fromMs, untilMs }) => fromMs <= atMs && atMs <= untilMs && fromMs < untilMs);
}
