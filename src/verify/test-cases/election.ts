/** The rules for an adapter that declares a leader election. Its leader may keep the lease while it has no job. */
import type { KeyState, TestCaseHistory } from './history.js';

export interface Leader {
  /** Null if the test cannot see who wrote the key. */
  readonly process: number | null;
}

/**
 * Returns the leader if `state` is the renewal of its own lease in a declared election. A process that renews the key
 * of another process is no leader, because that would keep the lease of a dead leader alive.
 */
export function leaderOf({ facts }: TestCaseHistory, state: KeyState | null): Leader | null {
  if (facts.isLeaderElection !== true || state?.change !== 'extended') return null;
  const { owner, request } = state;
  return owner === null || request === null || owner === request.process ? { process: owner } : null;
}

/** Returns the process that ran the last job of a declared election, if it leads for as long as its session lasts. */
export function sessionLeaderOf({ facts, jobs, deaths, impairments }: TestCaseHistory): number | null {
  const job = jobs.findLast(({ call }) => call.lock === 0);
  if (facts.isLeaderElection !== true || facts.endsWithConnection !== true || job === undefined) return null;
  const { process } = job.call;
  const hasLostSession = impairments.some(
    (one) => one.process === process && one.kind === 'connection' && one.fromMs > job.enteredMs,
  );
  return hasLostSession || deaths.some((one) => one.process === process) ? null : process;
}

/** Returns whether a leader holds its lease at `atMs`, and all `waiting` processes are its followers. */
export function areFollowers(history: TestCaseHistory, waiting: readonly number[], atMs: number): boolean {
  const sessionLeader = sessionLeaderOf(history);
  if (sessionLeader !== null) return !waiting.includes(sessionLeader);
  const last = history.keys.at(-1);
  if (last === undefined || last.endMs <= atMs) return false;
  const leader = leaderOf(history, last);
  return leader !== null && waiting.every((process) => process !== leader.process);
}
