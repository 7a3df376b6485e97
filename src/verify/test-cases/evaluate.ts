/**
 * Checks the recorded events of one test run for lock bugs, such as two holders at the same time. The checks use only
 * what actually happened, and ignore the test plan. The liveness checks are in `progress.ts`.
 */
import type { LockFindingName, LockRule } from '../../contract/index.js';
import { foreignWrites, overlaps } from './exclusion.js';
import { failedCalls, throwsAfterExpiry } from './failed-calls.js';
import { impairmentsOf, knowsWriters, requestsOf, statesOn, type TestCaseHistory, type Job } from './history.js';
import { isValidAt, leaseOf, type Leases } from './lease.js';
import { blockedForEver, endlessCalls, livelocks, notesOf } from './progress.js';
import { abortedWithoutFault, lostRenewal } from './renewal.js';
import type { Violation } from './violation.js';

/** Optional checks that most or all locks fail. They run only if the user asks for them. */
export interface StrictRules {
  /** No client may get a lock whose lease has already ended. */
  readonly lateGrants?: boolean;
  /** Fails a client that keeps working after the next holder has started. Clients with a fencing token are exempt. */
  readonly lateWrites?: boolean;
}

export interface TestCaseVerdict {
  /**
   * Contains the first bug, or all warnings if there is no bug. Later bugs are omitted, because they may be
   * consequences of the first. A failed call is listed in addition unless a bug came before it, because it hides no
   * other problem.
   */
  readonly violations: readonly Violation[];
  /** Pairs of an expired job and the next lock holder. A fencing token would block the write of the expired job. */
  readonly refusals: readonly (readonly [late: Job, newer: Job])[];
}

export function evaluate(history: TestCaseHistory, strict: StrictRules = {}): TestCaseVerdict {
  const leases: Leases = new Map(history.jobs.map((job) => [job, leaseOf(history, job)]));
  const late = strict.lateWrites === true ? lateJobs(history) : [];
  // Backdating the lock's timestamps can itself cause two holders, so ignore all jobs that start afterwards.
  const agedMs = history.agings[0]?.atMs ?? Infinity;
  const untouched =
    agedMs === Infinity ? history : { ...history, jobs: history.jobs.filter((job) => job.enteredMs < agedMs) };
  const bugs: readonly Violation[] = [
    ...foreignWrites(untouched, leases),
    ...overlaps(untouched, leases),
    ...untouched.jobs.flatMap(
      (job) => lostRenewal(untouched, job, leases) ?? abortedWithoutFault(untouched, job) ?? [],
    ),
    ...fallingTokens(untouched, leases),
    ...unboundedLeases(history),
    ...rowsInSeconds(history),
    ...blockedForEver(history),
    ...livelocks(history),
    ...endlessCalls(history),
    ...(strict.lateGrants === true || history.faults.some(({ kind }) => kind === 'pause-acquire')
      ? lateGrants(history, leases)
      : []),
    ...late.flatMap(([job]) => (job.fence === null ? about('late-write', 'late-write', job.leftMs, job) : [])),
  ];
  const [first] = bugs.toSorted((a, b) => a.atMs - b.atMs);
  // If a command changes the lock of another client, and two jobs overlap as a result, reports the overlap. It is the
  // more serious violation.
  const isConsequence = ({ rule, request }: Violation): boolean =>
    rule === 'overlap' &&
    request?.signature === first!.request!.signature &&
    request.process === first!.request!.process;
  const gravest = (first?.rule === 'foreign-write' ? bugs.find(isConsequence) : undefined) ?? first;
  const failures = failedCalls(untouched)
    .filter(({ atMs }) => atMs < (first?.atMs ?? Infinity))
    .toSorted((a, b) => a.atMs - b.atMs);
  const failure = failures.filter(({ rule }) => rule === 'call-fails').slice(0, 1);
  const limit = failures.filter(({ rule }) => rule === 'extension-limit').slice(0, 1);
  return {
    violations:
      gravest === undefined
        ? [...failure, ...notesOf(history, leases), ...limit, ...throwsAfterExpiry(untouched)]
        : [gravest, ...failure],
    refusals: late.filter(([{ fence }]) => fence !== null),
  };
}

function about(rule: LockRule, name: LockFindingName, atMs: number, ...jobs: readonly Job[]): Violation {
  return { rule, name, atMs, clients: jobs.map(({ call }) => call.client), job: jobs[0] };
}

function earlierJobs({ jobs }: TestCaseHistory, job: Job): readonly Job[] {
  return jobs.slice(0, jobs.indexOf(job)).filter(({ call }) => call.lock === job.call.lock);
}

/** Finds holders whose fencing token is not larger than the tokens of all earlier holders. */
function fallingTokens(history: TestCaseHistory, leases: Leases): readonly Violation[] {
  const isHolder = (job: Job): boolean => job.fence !== null && isValidAt(leases.get(job)!, job.enteredMs);
  return history.jobs.filter(isHolder).flatMap((job) => {
    const earlier = earlierJobs(history, job).filter(isHolder);
    const higher = earlier.findLast(({ fence }) => fence! >= job.fence!);
    if (higher === undefined) return [];
    const idleMs = job.enteredMs - earlier.at(-1)!.enteredMs;
    const isAfterIdle =
      idleMs > 10 * history.facts.leaseMs && history.impairments.length === 0 && job.fence === earlier[0]!.fence;
    return {
      ...about('fence-not-growing', isAfterIdle ? 'fence-expires' : 'fence-not-growing', job.enteredMs, job, higher),
      ms: idleMs,
    };
  });
}

/** Finds leases that keep growing with each extension, and leases whose TTL in ms was treated as seconds. */
function unboundedLeases({ keys, ttlMs, facts, calls }: TestCaseHistory): readonly Violation[] {
  const found = (name: LockFindingName, { atMs, endMs, request }: TestCaseHistory['keys'][number]): Violation => {
    const client = calls.findLast(
      ({ process, calledMs }) => process === (request?.process ?? process) && calledMs <= atMs,
    )?.client;
    return {
      rule: 'never-expires',
      name,
      atMs: atMs + 10,
      clients: client === undefined ? [] : [client],
      ms: endMs - atMs,
      request: request ?? undefined,
    };
  };
  const inSeconds = keys.find(({ atMs, endMs }) => Math.abs((endMs - atMs) / (1000 * ttlMs) - 1) < 0.002);
  if (inSeconds !== undefined) return [found('wrong-unit', inSeconds)];
  const lifeOf = (state: TestCaseHistory['keys'][number]): number => state.endMs - state.atMs;
  const extensions = keys.filter(
    ({ change, server, lock, endMs }) => change === 'extended' && server === 0 && lock === 0 && endMs < Infinity,
  );
  const [half, last] = [extensions[extensions.length >> 1], extensions.at(-1)];
  // Compare the last lease with the one halfway through the run. A capped lease would have stopped growing by then.
  const grows =
    last !== undefined && lifeOf(last) > 10 * Math.max(ttlMs, facts.leaseMs) && lifeOf(last) > 1.5 * lifeOf(half!);
  return grows && last.atMs - extensions[0]!.atMs > 250_000 ? [found('lease-grows', last)] : [];
}

/** Detects a database lock that treats its TTL as seconds instead of ms. Its stored lease is 1000 times too long. */
function rowsInSeconds({ agings, jobs, ttlMs }: TestCaseHistory): readonly Violation[] {
  return agings.flatMap(({ atMs, row }) => {
    const holder = jobs.findLast(({ enteredMs }) => enteredMs < atMs);
    if (row === null || holder === undefined || holder === jobs.at(-1)) return [];
    const ms = row.latestMs - holder.enteredMs;
    return Math.abs(ms / (1000 * ttlMs) - 1) < 0.01
      ? { ...about('never-expires', 'wrong-unit', atMs, holder), ms }
      : [];
  });
}

function lateGrants(history: TestCaseHistory, leases: Leases): readonly Violation[] {
  return history.jobs.flatMap((job) => {
    if (!knowsWriters(history, job.call.lock))
      return wasPausedPastLease(history, job) ? about('granted-late', 'granted-late', job.enteredMs, job) : [];
    const takes = leases.get(job)!.takes.filter((take) => take !== null);
    const isLate = takes.length > 0 && takes.every(({ endMs }) => endMs < job.enteredMs);
    return isLate && !isHandedOver(history, job) ? about('granted-late', 'granted-late', job.enteredMs, job) : [];
  });
}

/** Returns whether a job began after a pause that had outlasted the lease, without asking the server again. */
function wasPausedPastLease(history: TestCaseHistory, { call, enteredMs }: Job): boolean {
  const { facts, jobs } = history;
  const sentMs = requestsOf(history, call.process, call.calledMs, enteredMs).at(-1)?.executedMs ?? Infinity;
  const isPaused = impairmentsOf(history, call.process, sentMs, enteredMs).some(({ kind }) => kind === 'pause');
  // The previous holder may have handed the lock over during the pause. The job would then have a new lease.
  const mayBeHandedOver = jobs.some(
    (one) => one.enteredMs < sentMs && one.call.returnedMs > sentMs && one.call !== call,
  );
  return facts.endsWithConnection !== true && isPaused && !mayBeHandedOver && enteredMs > sentMs + facts.leaseMs;
}

/**
 * Returns whether the job may have received the lock directly from the previous holder. Queue-based locks pass the key
 * on like this, without deleting it.
 */
function isHandedOver(history: TestCaseHistory, job: Job): boolean {
  const { call, enteredMs } = job;
  const others = history.jobs.filter((one) => one !== job && one.call.lock === call.lock && one.enteredMs <= enteredMs);
  return statesOn(history, call.lock).some((all) => {
    const states = all.filter(({ atMs }) => atMs <= enteredMs);
    const [take, last] = [
      states.findLast(({ change }) => change === 'taken' || change === 'overwritten'),
      states.at(-1),
    ];
    if (take === undefined || last === undefined || last.endMs <= enteredMs) return false;
    return others.every((one) => one.enteredMs < take.atMs || one.leftMs <= last.atMs);
  });
}

function lateJobs(history: TestCaseHistory): TestCaseVerdict['refusals'] {
  return history.jobs.flatMap((newer) =>
    earlierJobs(history, newer)
      .filter(
        ({ leftMs, call }) =>
          leftMs > newer.enteredMs &&
          leftMs < Infinity &&
          !history.deaths.some(({ process }) => process === call.process),
      )
      .map((late) => [late, newer] as const),
  );
}
