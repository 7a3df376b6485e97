/** Keeps the failures that an old server causes from being reported as bugs of the lock. */
import { missingFeature, oldServerError, type NewerFeature } from './newer-features.js';
import { requestsOfCall } from './failed-calls.js';
import { hasError, requestsOf, type Request, type TestCaseHistory } from './history.js';
import { codeOf } from './recorder.js';

/** A lock that has a fallback sends it within this time in ms after the error. */
const fallbackMs = 500;
/** The commands that release or renew a lock. A lock cannot do without them, even if it ignores their errors. */
const ownerCommand = /^(DELEX|DELIFEQ|SET \.\.\. IF\w+)$/;

function featureOf(request: Request, server: string): NewerFeature | null {
  const reply = request.answers.find((answer) => answer.startsWith('-'));
  if (reply === undefined) return null;
  const inScript = [...codeOf(request).matchAll(/["'](\w+)["']/g)].map(([, word]) => word);
  return missingFeature([...request.commands.flat(), ...inScript], reply, server);
}

/** Returns the last request of each call that failed, on each server. */
function lastRequestsOfFailures(history: TestCaseHistory): readonly Request[] {
  const ofJobs = history.jobs.map((job) => (job.failure === null ? [] : requestsOfCall(history, job, job.failure)));
  const ofAcquires = history.calls
    .filter(({ hasJob, error }) => !hasJob && (error !== null || history.jobs.length === 0))
    .map(({ process, calledMs, returnedMs }) => requestsOf(history, process, calledMs, returnedMs));
  return [...ofJobs, ...ofAcquires].flatMap((requests) => [
    ...new Map(requests.map((one) => [one.server, one])).values(),
  ]);
}

function hasFallback(history: TestCaseHistory, request: Request): boolean {
  const next = requestsOf(history, request.process, request.atMs, request.atMs + fallbackMs);
  return next.slice(next.indexOf(request) + 1).some((one) => one.server === request.server && !hasError(one));
}

/**
 * Throws if a call of the lock failed, or had no effect, because the server lacks a command or option of a newer version.
 * @param history A trial run without a fault.
 */
export function refuseOldServer(history: TestCaseHistory, server: string, lockName: string): void {
  const failed = lastRequestsOfFailures(history);
  for (const request of history.requests) {
    const feature = featureOf(request, server);
    if (feature === null) continue;
    const isOfLock = ownerCommand.test(feature.name) && request.commands.flat().some((word) => word.includes(lockName));
    if (failed.includes(request) || (isOfLock && !hasFallback(history, request))) throw oldServerError(feature, server);
  }
}
