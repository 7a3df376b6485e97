/** Checks locks that renew their own lease. As long as the server answers, a running job must keep its lock. */
import { overlapAt } from './exclusion.js';
import {
  copiesOf,
  hasError,
  hasFailed,
  impairmentsOf,
  latest,
  majorityOf,
  requestsOf,
  type TestCaseHistory,
  type Job,
} from './history.js';
import { isValidAt, type Lease, type Leases } from './lease.js';
import type { Violation } from './violation.js';

/** If a lock sends no renewal for this many ms, its renewal has stopped. A shorter gap may be a retry delay. */
const stoppedMs = 15_000;
/** Time in ms that a command may take to reach the server. */
const marginMs = 10;

/**
 * Returns the time at which a job's lock expired. Returns Infinity if the lock was deleted first or the time is
 * unknown.
 */
function expiryOf({ keys, facts }: TestCaseHistory, { call, enteredMs }: Job, { lasts }: Lease): number {
  const ends = lasts.map((last) => {
    const next = keys.find((one) => one.lock === call.lock && one.server === last?.server && one.atMs > last.atMs);
    return last === null
      ? -Infinity
      : next !== undefined && next.atMs < last.endMs && next.change !== 'taken'
        ? Infinity
        : last.endMs;
  });
  const endMs = ends.toSorted((a, b) => b - a)[majorityOf(copiesOf(facts)) - 1] ?? -Infinity;
  return endMs > enteredMs ? endMs + 2 : Infinity;
}

/**
 * Detects a job that the lock has aborted without any fault, although the lock let a longer job run in the trial run.
 * Such a job can never finish. If it ignores the `AbortSignal`, it works without a lock.
 */
export function abortedWithoutFault(history: TestCaseHistory, job: Job): Violation | null {
  const { call, enteredMs, leftMs, isAborted } = job;
  const { facts, faults, impairments } = history;
  if (!isAborted || facts.renewal === null || faults.length + impairments.length > 0) return null;
  if (leftMs - call.calledMs > facts.renewal.lastsMs - facts.renewal.everyMs / 2) return null;
  if (hasSlowServer(history, job, leftMs)) return null;
  const hasWaited = enteredMs - call.calledMs > facts.renewal.everyMs / 2;
  const name = hasWaited ? 'renewal-missing-after-wait' : 'renewal-stops';
  return { rule: 'renewal-stops', name, atMs: leftMs, clients: [call.client], job };
}

/** Returns whether a real server was slow to answer the job's process in the last lease before `lostMs`. */
function hasSlowServer(history: TestCaseHistory, { call, enteredMs }: Job, lostMs: number): boolean {
  const { leaseMs } = history.facts;
  const requests = history.isVirtual
    ? []
    : requestsOf(history, call.process, Math.max(enteredMs, lostMs - leaseMs), lostMs);
  return requests.some(({ fate, atMs, executedMs }) => fate === null && executedMs - atMs > leaseMs / 5);
}

/** Detects a job that lost its lock because lease renewal stopped, came too late, or had no effect. */
export function lostRenewal(history: TestCaseHistory, job: Job, leases: Leases): Violation | null {
  const { facts, isVirtual } = history;
  const { call, enteredMs } = job;
  if (facts.renewal === null) return null;
  const { everyMs, requests: signatures } = facts.renewal;
  const lease = leases.get(job)!;
  const leftMs = Math.min(job.leftMs, history.endMs);
  const next = history.jobs.find(
    (one) =>
      one.call.lock === call.lock &&
      one.enteredMs > enteredMs &&
      one.enteredMs < leftMs &&
      isValidAt(leases.get(one)!, one.enteredMs),
  );
  const expiredMs = expiryOf(history, job, lease);
  const lostMs = Math.min(expiredMs, next?.enteredMs ?? Infinity);
  // Losing the lock is harmless after the job has finished. It is also allowed if the caller has already got an error.
  if (lostMs >= leftMs || (call.returnedMs <= lostMs && call.error !== null)) return null;
  if (facts.endsWithConnection === true && next !== undefined) {
    const isDisturbed = impairmentsOf(history, call.process, call.calledMs, lostMs).length > 0;
    return isDisturbed ? null : overlapAt(history, leases, job, next, lostMs);
  }
  if (hasSlowServer(history, job, lostMs)) return null;
  const renewedMs = Math.min(...lease.lasts.flatMap((last) => last?.atMs ?? []));
  const isRenewed = renewedMs > enteredMs && renewedMs < Infinity;
  const sinceMs = isRenewed ? renewedMs - marginMs : Math.min(renewedMs, call.calledMs);
  const impairments = impairmentsOf(history, call.process, sinceMs - (isVirtual ? 0 : facts.leaseMs), lostMs);
  const requests = requestsOf(history, call.process, (isRenewed ? renewedMs : enteredMs) + 1, leftMs);
  // The fault lasts at least until the first error reply. For example, Redis replies NOSCRIPT after a restart.
  const healthyMs =
    impairments.length === 0
      ? -Infinity
      : latest([...impairments.map(({ untilMs }) => untilMs), requests.find(hasError)?.atMs ?? 0]);
  const attempts = requests.filter(
    ({ signature, atMs }) => atMs > healthyMs + marginMs && signatures.includes(signature),
  );
  const isAlone = !history.calls.some(
    (one) => one !== call && one.process === call.process && one.calledMs < lostMs && one.returnedMs > sinceMs,
  );
  const inVain =
    isAlone && lostMs === expiredMs
      ? attempts.find(({ atMs }) => atMs < lostMs - marginMs && atMs > renewedMs + everyMs / 2)
      : undefined;
  if (impairments.length > 0) {
    const hadChance = lostMs === expiredMs && lostMs - healthyMs > 1.1 * everyMs + 2 * marginMs;
    // After a lost request, the lock may still be waiting for the reply. That does not count as a stopped renewal.
    const hasStopped =
      attempts.length === 0 &&
      leftMs > lostMs + stoppedMs &&
      requests.every(({ fate }) => !/^(lose|go)-/.test(fate ?? ''));
    if (!hadChance || !(hasStopped || inVain !== undefined)) return null;
  }
  if (lostMs < expiredMs && lease.lasts.length > 0) return overlapAt(history, leases, job, next!, lostMs);
  const atMs = Math.min(next?.enteredMs ?? lostMs, lostMs + facts.leaseMs);
  const found = { rule: 'renewal-stops', atMs, clients: [call.client], job } as const;
  if (inVain !== undefined) return { ...found, name: 'renewal-without-effect', request: inVain };
  if (everyMs > 0.95 * facts.leaseMs && signatures.length > 0)
    return { ...found, name: 'renewal-too-rare', ms: everyMs };
  const hasWaited = enteredMs - call.calledMs > everyMs && !isRenewed && lease.lasts.length > 0;
  if (hasWaited && impairments.length === 0 && isAlone) return { ...found, name: 'renewal-missing-after-wait' };
  return {
    ...found,
    name: 'renewal-stops',
    request: requests.findLast((one) => hasFailed(one) && signatures.includes(one.signature)),
  };
}

/** A lock has at least this many ms to abort its job after a refused renewal. */
const signalMs = 500;

/** Detects a job that goes on, although its renewal was answered while another client had the lock. */
export function missingSignal(history: TestCaseHistory, job: Job, leases: Leases): Violation | null {
  const { renewal, endsWithConnection } = history.facts;
  const { call, enteredMs, isAborted } = job;
  const leftMs = Math.min(job.leftMs, history.endMs);
  if (renewal === null || endsWithConnection === true || isAborted || call.returnedMs < leftMs) return null;
  const isAlone = !history.calls.some(
    (one) => one !== call && one.process === call.process && one.calledMs < leftMs && one.returnedMs > enteredMs,
  );
  if (!isAlone) return null;
  const waitMs = Math.max(signalMs, 3 * renewal.everyMs);
  for (const [next, lease] of leases) {
    if (next.call.lock !== call.lock || next.enteredMs <= enteredMs) continue;
    const request = requestsOf(history, call.process, next.enteredMs, Math.min(next.leftMs, leftMs - waitMs)).find(
      (one) =>
        renewal.requests.includes(one.signature) &&
        one.fate === null &&
        one.executedMs < next.leftMs &&
        !hasError(one) &&
        isValidAt(lease, one.executedMs) &&
        impairmentsOf(history, call.process, one.atMs + marginMs, leftMs).length === 0,
    );
    if (request === undefined) continue;
    const clients = [call.client, next.call.client];
    return { rule: 'no-signal', name: 'no-signal', atMs: request.atMs + signalMs, clients, job, request };
  }
  return null;
}
