/** Finds jobs that got their lock from another job of their process, and not from the servers. */
import { requestsOf, type Job, type TestCaseHistory } from './history.js';

/** Returns the job of the same process that worked while `job` was waiting for the same lock. */
export function localPredecessorOf({ jobs }: TestCaseHistory, { call, enteredMs }: Job): Job | undefined {
  const before = jobs.findLast(
    (one) => one.call.lock === call.lock && one.call.process === call.process && one.enteredMs < enteredMs,
  );
  return before !== undefined && before.leftMs <= enteredMs && before.leftMs > call.calledMs ? before : undefined;
}

/** Returns true if the records prove that the process sent no command that could have acquired the lock for `job`. */
export function sentNothing(history: TestCaseHistory, job: Job): boolean {
  const { call, enteredMs } = job;
  if (history.requests.length === 0) return false;
  const fromMs = localPredecessorOf(history, job)?.leftMs ?? call.calledMs;
  const isOwn = requestsOf(history, call.process, call.calledMs, fromMs).some(
    ({ sender }) => sender.client === call.client,
  );
  return !isOwn && requestsOf(history, call.process, fromMs, enteredMs).length === 0;
}
