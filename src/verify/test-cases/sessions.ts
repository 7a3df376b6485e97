/** Analyses the recorded SQL of a lock to find out how it uses PostgreSQL sessions and transactions. */
import {
  hasError,
  hasFailed,
  impairmentsOf,
  requestsOf,
  type TestCaseHistory,
  type Job,
  type Request,
} from './history.js';
import type { Violation } from './violation.js';
import { readSql, type SqlLock } from '../../base/sql/read-sql.js';
import { hasSqlParser } from '../../base/sql/parse-sql.js';

type Kind = (lock: SqlLock) => boolean;

const forSession: Kind = ({ kind, endsWithTransaction }) => !endsWithTransaction && (kind === 'take' || kind === 'try');
const forTransaction: Kind = ({ endsWithTransaction }) => endsWithTransaction;
const unlockAll: Kind = ({ kind }) => kind === 'unlock-all';
const unlock: Kind = (lock) => lock.kind === 'unlock' || unlockAll(lock);

/** Only a proxy to PostgreSQL loads the parser, so the requests to other servers are not read. */
const does = (what: Kind, { commands }: Request): boolean =>
  hasSqlParser() &&
  commands.some(([sql]) => readSql(sql!).some(({ locks }) => locks.some((one) => !one.isShared && what(one))));
const isFalse = ({ answers }: Request): boolean => /^\+(f|false|0|no row)\r/.test(answers.at(-1) ?? '');
const succeeds = (what: Kind, request: Request): boolean =>
  does(what, request) && request.executedMs < Infinity && !hasFailed(request) && !isFalse(request);

/** Returns the requests that follow `request` on its connection. Includes only requests executed by `untilMs`. */
function laterOnConnection({ requests }: TestCaseHistory, request: Request, untilMs: number): readonly Request[] {
  return requests
    .slice(requests.indexOf(request) + 1)
    .filter(({ sender, executedMs }) => sender.connection === request.sender.connection && executedMs <= untilMs);
}

function takesOf(history: TestCaseHistory, { call, enteredMs }: Job, what: Kind): readonly Request[] {
  return requestsOf(history, call.process, call.calledMs, enteredMs).filter(
    (request) => succeeds(what, request) && request.executedMs <= enteredMs,
  );
}

function isStillHeld(history: TestCaseHistory, take: Request, atMs: number): boolean {
  const later = laterOnConnection(history, take, atMs);
  return does(forSession, take)
    ? !later.some((request) => succeeds(unlock, request))
    : [take, ...later].every(({ isInTransaction }) => isInTransaction === true);
}

/** Returns whether the client held an advisory lock, or a lock in an open transaction, when its job started. */
export function holdsInSession(history: TestCaseHistory, job: Job): boolean {
  const takes = [forSession, forTransaction].flatMap((what) => takesOf(history, job, what));
  return takes.some((take) => isStillHeld(history, take, job.enteredMs));
}

/** Returns whether the job rests on a lock of the session, with no transaction open that keeps a pooler on it. */
export function needsOwnSession(history: TestCaseHistory, job: Job): boolean {
  return takesOf(history, job, forSession).some(
    (take) => !take.isInTransaction && isStillHeld(history, take, job.enteredMs),
  );
}

/** Returns the earliest time at which a fault may have broken the lock holder's connection, or Infinity if none did. */
export function connectionEndOf(history: TestCaseHistory, { call, enteredMs, leftMs }: Job): number {
  const last = requestsOf(history, call.process, call.calledMs, enteredMs).at(-1);
  const isAlone = !history.calls.some(
    (one) =>
      one !== call && one.process === call.process && one.calledMs <= enteredMs && one.returnedMs >= call.calledMs,
  );
  // If the acquire request itself failed, the client should not have started the job. Blame the lock, not the fault.
  if (isAlone && last !== undefined && hasFailed(last)) return Infinity;
  const troubles = impairmentsOf(history, call.process, call.calledMs, leftMs).filter(
    ({ kind, fromMs }) => kind !== 'pause' && fromMs >= call.calledMs,
  );
  return Math.min(...troubles.map(({ fromMs }) => fromMs));
}

/**
 * Explains why two clients held the same PostgreSQL lock. Either they shared a session, or the transaction had already
 * ended. Returns null for any other cause.
 */
export function causeInSessions(
  history: TestCaseHistory,
  first: Job,
  second: Job,
): Pick<Violation, 'name' | 'cause' | 'request'> | null {
  const atMs = second.enteredMs;
  const [firsts, seconds] = [first, second].map((job) => takesOf(history, job, forSession));
  for (const request of seconds!) {
    const isShared = (take: Request): boolean =>
      take.atMs < request.atMs &&
      take.commands.join() === request.commands.join() &&
      (take.sender.connection === request.sender.connection || history.facts.isBehindPooler === true) &&
      isStillHeld(history, take, atMs);
    if (firsts!.some(isShared))
      return { name: 'shared-session', cause: { kind: 'shared-session', job: second }, request };
  }
  const request = takesOf(history, first, forTransaction).at(-1);
  const hasEnded = request !== undefined && !holdsInSession(history, first);
  return hasEnded && history.facts.endsWithConnection === true
    ? { name: 'no-transaction', cause: { kind: 'no-transaction', job: first }, request }
    : null;
}

/** Finds a `pg_advisory_unlock` call that failed because it was sent on a different connection than the lock call. */
export function misplacedUnlock(history: TestCaseHistory): Request | undefined {
  const { requests, endMs, facts, deaths } = history;
  return requests.find(
    (request) =>
      does(unlock, request) &&
      isFalse(request) &&
      !deaths.some(({ process }) => process === request.process) &&
      impairmentsOf(history, request.process, -Infinity, endMs).every(
        ({ kind }) => kind === 'pause' || kind === 'slow',
      ) &&
      requestsOf(history, request.process, -Infinity, request.atMs).some(
        (take) =>
          succeeds(forSession, take) &&
          (take.sender.connection !== request.sender.connection || facts.isBehindPooler === true) &&
          take.commands[0]!.slice(1).join() === request.commands[0]!.slice(1).join() &&
          !laterOnConnection(history, take, endMs).some(
            (later) => succeeds(unlock, later) && take.commands[0]!.join().endsWith(later.commands[0]!.slice(1).join()),
          ),
      ),
  );
}

/**
 * Finds a session that still holds its advisory lock after the lock call has returned, because the unlock or the job
 * failed. Returns the failed unlock, or else the request that took the lock.
 * @param untilMs The time by which the call must have returned.
 */
export function keptBySession(history: TestCaseHistory, untilMs: number): Request | undefined {
  const { jobs, deaths, endMs } = history;
  for (const job of jobs) {
    const { process, returnedMs } = job.call;
    const take = takesOf(history, job, forSession).at(-1);
    if (take === undefined || returnedMs > untilMs || deaths.some((one) => one.process === process)) continue;
    const later = laterOnConnection(history, take, endMs);
    const count = (what: Kind): number => later.filter((request) => succeeds(what, request)).length;
    // Counts the calls, because a session can take the same lock several times, and needs one unlock for each.
    if (count(unlock) > count(forSession) || count(unlockAll) > 0) continue;
    const failed = later.find((request) => does(unlock, request) && hasError(request));
    if (failed !== undefined || job.hasFailed) return failed ?? take;
  }
  return undefined;
}
