/** Evaluates one test case. Process 1 gets the fault, and process 2 waits for its lock. */
import { formatMs, formatSettingMs } from '../../base/units.js';
import { isBreak, type TraceBug } from '../../contract/index.js';
import type { LockProfile } from '../../verify/test-cases/history.js';
import type { JobTimes, TestCaseTimes } from '../../verify/test-cases/test-case-times.js';
import type { TestCase } from '../../verify/test-cases/test-case.js';
import { notDecided, type Verdict } from '../cell.js';
import type { SimulatedEvent } from '../event-names.js';

export interface FinishedTestCase {
  readonly event: SimulatedEvent;
  readonly plan: TestCase;
  readonly facts: Pick<LockProfile, 'servers' | 'leaseMs' | 'endsWithConnection'>;
  readonly times: TestCaseTimes;
  readonly mistake: TraceBug | null;
}

/** A job may need this long to notice a closed connection, and a real timer can be this late. */
const noticeMs = 100;
const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)}s`;

function waiterVerdict(holder: JobTimes, next: JobTimes | undefined): Verdict {
  if (next === undefined) return notDecided('the waiter never acquired the lock');
  if (next.askedMs > holder.leftMs) return notDecided('the waiter came after the release');
  if (next.wasRefused) return { outcome: 'held', term: 'does not wait', words: 'does not wait' };
  const ms = Math.max(1, Math.round(next.enteredMs - holder.leftMs));
  return { outcome: 'held', term: 'handoff', words: `after ${formatMs(ms)}`, ms };
}

function lostLockVerdict(
  { plan, times, facts }: FinishedTestCase,
  holder: JobTimes,
  next: JobTimes | undefined,
): Verdict {
  const ms = Math.max(0, holder.leftMs - times.faultsMs[0]);
  // The waiter may sleep while the lock is free, so its start is only the latest time of the loss.
  const lostMs = Math.min(times.freeMs ?? Infinity, next?.enteredMs ?? Infinity, times.faultsMs[0] + facts.leaseMs);
  if (times.deadProcesses.includes(holder.process))
    return { outcome: 'no lock', term: 'process exits', words: 'process ends' };
  if (holder.isAborted && holder.leftMs > lostMs + noticeMs)
    return { outcome: 'late write', term: 'ABORTED LATE', words: `told late, after ${seconds(ms)}`, ms };
  if (holder.isAborted) return { outcome: 'held', term: 'aborted', words: `told after ${seconds(ms)}`, ms };
  const [client] = plan.clients;
  if (client.extends && holder.leftMs < holder.enteredMs + client.jobMs - noticeMs)
    return { outcome: 'held', term: 'extend fails', words: 'extend fails' };
  if (next === undefined || next.enteredMs > holder.leftMs) return notDecided('no other client took the lock');
  return { outcome: 'late write', term: 'NOT ABORTED', words: 'no signal' };
}

function lateAnswerVerdict({ plan, times, facts }: FinishedTestCase): Verdict {
  const [fromMs] = times.faultsMs;
  const first = times.jobs.at(0);
  const untilMs = Math.min(times.freeMs ?? Infinity, first?.enteredMs ?? Infinity, times.watchedUntilMs);
  const ms = untilMs - fromMs;
  if (ms < 0) return notDecided('the job began before the fault');
  if (untilMs === times.watchedUntilMs)
    return { outcome: 'no lock', term: 'still down', words: `locked for over ${Math.floor(ms / 1000)}s`, ms };
  if (ms > 0.9 * Math.max(plan.ttlMs, facts.leaseMs))
    return { outcome: 'no lock', term: 'down until TTL', words: 'locked until TTL', ms };
  const [{ forMs }] = plan.faults;
  if (first?.process === 1 && first.enteredMs === untilMs && ms > forMs - noticeMs)
    return { outcome: 'no lock', term: 'no timeout', words: `no timeout in ${formatSettingMs(forMs)}`, ms };
  return { outcome: 'held', term: 'down', words: `locked up to ${seconds(ms)}`, ms };
}

function quorumVerdict(
  { times, facts, mistake }: FinishedTestCase,
  holder: JobTimes,
  next: JobTimes | undefined,
): Verdict {
  if (mistake !== null && isBreak({ mistake })) return { outcome: 'BROKEN', rule: mistake };
  if ((times.copies ?? facts.servers) < facts.servers) return notDecided('the lock was not on all servers');
  if (next === undefined || next.askedMs > holder.leftMs) return notDecided('no other client asked in time');
  return { outcome: next.enteredMs < holder.leftMs ? 'BROKEN' : 'held' };
}

export function verdictOfTestCase(finished: FinishedTestCase): Verdict {
  const { event, plan, times } = finished;
  if (times.faultsMs.length < plan.faults.length) return notDecided('the fault did not happen');
  if (event === 'acquire times out') return lateAnswerVerdict(finished);
  const [holder, next] = [times.jobs.at(0), times.jobs.find(({ process }) => process !== 1)];
  if (holder?.process !== 1) return notDecided('the first client did not get the lock first');
  if (event === 'waiter') return waiterVerdict(holder, next);
  if (times.faultsMs[0] < holder.enteredMs) return notDecided('the fault came before the job');
  return event === 'lock lost' ? lostLockVerdict(finished, holder, next) : quorumVerdict(finished, holder, next);
}
