/** Finds out whether a lock waits or retries by itself when its key is held, or makes a single attempt. */
import { hasError, requestsOf, type Call, type LockProfile, type TestCaseHistory } from './history.js';
import type { ClientPlan } from './test-case.js';

/** A single attempt takes at most this many times as long as the holder's acquire, plus the slack of its clock. */
const attemptFactor = 3;
const slackMs = { simulated: 5, wall: 30 };
/** The holder's job ends before its lease does. */
const longestJobMs = 700;
const leaseShare = 0.7;

/** Returns the clients of the trial run: a holder, and a client that requests its key. */
export function waitingClients({ leaseMs }: Pick<LockProfile, 'leaseMs'>): readonly Partial<ClientPlan>[] {
  const jobMs = Math.round(Math.min(longestJobMs, leaseShare * leaseMs));
  return [{ jobMs }, { atMs: Math.round(jobMs / 7), jobMs: 1 }];
}

/** Returns whether a call sent its first command again. A resend after an error, such as NOSCRIPT, is no retry. */
function repeatsCommand(history: TestCaseHistory, { process, calledMs, returnedMs }: Call): boolean {
  const [first, ...later] = requestsOf(history, process, calledMs, returnedMs).filter((one) => !hasError(one));
  return later.some(({ server, signature }) => server === first.server && signature === first.signature);
}

/** Returns null if no client requested the key early enough during the holder's job. */
export function waitsByItself(history: TestCaseHistory): boolean | null {
  const holder = history.jobs.at(0);
  if (holder === undefined) return null;
  const { enteredMs, leftMs } = holder;
  const slack = history.isVirtual ? slackMs.simulated : slackMs.wall;
  const attemptMs = Math.min(attemptFactor * (enteredMs - holder.call.calledMs) + slack, (leftMs - enteredMs) / 2);
  const calls = history.calls.filter(
    (call) => call !== holder.call && call.returnedMs > enteredMs && call.calledMs + attemptMs < leftMs,
  );
  if (calls.length === 0) return null;
  // Every call must show it, because a busy machine can delay a single attempt.
  return calls.every(
    (call) =>
      call.returnedMs - Math.max(call.calledMs, enteredMs) > attemptMs ||
      (history.facts.serverName === undefined && repeatsCommand(history, call)),
  );
}
