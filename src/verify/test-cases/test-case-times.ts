/**
 * The times of a test case, as plain data that can go to another process. What has not ended has the test case's end.
 */
import { knowsWriters, statesOn, takenSpans, type TestCaseHistory } from './history.js';

export interface JobTimes {
  readonly process: number;
  /** The first call of the job's client. */
  readonly askedMs: number;
  /** True if an earlier call of the client has ended without the lock. */
  readonly wasRefused: boolean;
  readonly enteredMs: number;
  readonly leftMs: number;
  readonly isAborted: boolean;
}

export interface TestCaseTimes {
  /** The jobs of the planned clients and of the rivals. */
  readonly jobs: readonly JobTimes[];
  readonly faultsMs: readonly number[];
  readonly deadProcesses: readonly number[];
  /** The end of the test case, or the moment at which lockbench made the lock's data old. */
  readonly watchedUntilMs: number;
  /** The end of the first period in which the keys blocked the lock. Null if unknown. */
  readonly freeMs: number | null;
  /** The servers on which the first process has taken the lock. Null if unknown. */
  readonly copies: number | null;
}

export function timesOf(history: TestCaseHistory): TestCaseTimes {
  const { calls, endMs } = history;
  const jobs = history.jobs.flatMap(({ call, enteredMs, leftMs, isAborted }) => {
    const first = calls.find(({ client }) => client === call.client) ?? call;
    const times = { askedMs: first.calledMs, enteredMs, leftMs: Math.min(leftMs, endMs) };
    return call.isLast ? [] : { ...times, process: call.process, wasRefused: first !== call, isAborted };
  });
  const seesKeys = knowsWriters(history, 0);
  const span = seesKeys ? takenSpans(history, 0).at(0) : undefined;
  return {
    jobs,
    faultsMs: history.faults.map(({ atMs }) => atMs),
    deadProcesses: history.deaths.map(({ process }) => process),
    watchedUntilMs: history.agings.at(0)?.atMs ?? endMs,
    freeMs: span === undefined ? null : Math.min(span.untilMs, endMs),
    copies: seesKeys ? statesOn(history, 0).filter((states) => states.at(0)?.owner === 1).length : null,
  };
}
