/** Says for how long a client may rely on its lock. In doubt, the lease is shorter, so that no correct lock is blamed. */
import {
  impairmentsOf,
  knowsWriters,
  majorityOf,
  requestsOf,
  statesOn,
  type History,
  type Job,
  type KeyState,
} from './history.js';
import { connectionEndOf } from './sessions.js';

export interface Span {
  readonly fromMs: number;
  readonly untilMs: number;
}

export interface Lease {
  /** The times in which the job works and may rely on the lock. The first one is the lease of the grant. */
  readonly spans: readonly Span[];
  /** For each server: the write with which the process of the job has got the key. Null if there is none. */
  readonly takes: readonly (KeyState | null)[];
  /** For each server: the last state in which the process has kept this key without a break. */
  readonly lasts: readonly (KeyState | null)[];
}

/** A lock may keep a little less than the TTL, to allow for clocks and delays. */
const promisedShare = 0.95;
/** If the writes are unknown, a lock that waits may have begun its lease this share of the TTL before its job. */
const unknownShare = 0.25;

export function leaseOf(history: History, job: Job): Lease {
  const { ttlMs, facts } = history;
  const { enteredMs, leftMs, call } = job;
  const states = knowsWriters(history, call.lock) ? statesOn(history, call.lock) : [];
  const writes = states.map((one) => ownWrites(one, job));
  const lastWrites = writes.map((one) => one.at(-1) ?? null);
  // A process removes the keys of its failed attempts.
  const kept = lastWrites.map((write, server) =>
    write === null || isRemoved(states[server]!, write, job) ? null : write,
  );
  const takes = kept.some((write) => write !== null) ? kept : lastWrites;
  const renewals = takes.map((take, server) => (take === null ? [] : keptStates(states[server]!, take, job)));
  const endOf = (startMs: number, reportedMs: number): number =>
    reportedMs === Infinity ? startMs + promisedShare * ttlMs : Math.min(startMs + ttlMs, reportedMs) - 3;
  const renewedEnds = renewals.map((own) => {
    const last = own.findLast(
      ({ change, atMs, request }) => change === 'extended' && atMs > enteredMs && request?.process === call.process,
    );
    return last === undefined
      ? -Infinity
      : Math.min(last.endMs, last.request!.atMs + ttlMs) - (1 - promisedShare) * ttlMs;
  });
  const renewedMs = renewedEnds.toSorted((a, b) => b - a)[majorityOf(facts.servers) - 1] ?? -Infinity;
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

/** Returns the time from which the lease of a job counts. */
function startOf(
  history: History,
  { call, enteredMs, leftMs }: Job,
  writes: readonly (readonly KeyState[])[],
  takes: Lease['takes'],
): number {
  const { ttlMs, facts } = history;
  const impairments = impairmentsOf(history, call.process, call.calledMs, enteredMs);
  const impairedMs = Math.max(call.calledMs, Math.min(enteredMs, ...impairments.map(({ fromMs }) => fromMs)));
  if (!knowsWriters(history, call.lock)) {
    // A lock that renews can give an older lease to a new job.
    const mayBeOld =
      facts.renewal !== null && impairmentsOf(history, call.process, call.calledMs - ttlMs, leftMs).length > 0;
    // On a busy machine, a program can stand still after its request, and nobody notices it.
    const sentMs = history.isVirtual
      ? undefined
      : requestsOf(history, call.process, call.calledMs, enteredMs).at(-1)?.atMs;
    return (
      Math.max(call.calledMs, Math.min(impairedMs, sentMs ?? Infinity) - unknownShare * ttlMs) -
      (mayBeOld ? 2 * unknownShare * ttlMs : 0)
    );
  }
  // After a fault, a later write can belong to another client of the same process.
  const times = (impairments.length > 0 ? writes.flat() : takes).flatMap((write) => write?.request!.atMs ?? []);
  if (times.length > 0) return Math.min(impairedMs, ...times);
  // The job has begun without a key. The lock may have checked its lease just before a pause.
  return impairments.some(({ kind }) => kind === 'pause') && hadKey(history, call, impairedMs) ? -Infinity : enteredMs;
}

function hadKey({ keys }: History, { lock, process, calledMs }: Job['call'], untilMs: number): boolean {
  return keys.some((one) => one.lock === lock && one.owner === process && one.atMs <= untilMs && one.endMs > calledMs);
}

/** Returns the writes by which a process has the key at the start of a job, or has had it during its call. */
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

/** Returns `take`, and the states during the job in which the key still belongs to the same process. */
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
