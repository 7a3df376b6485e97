/** Reads from a lock's traffic how many replicas must acknowledge an acquire. */
import type { ReplicaWait } from '../../contract/index.js';
import { requestsOf, type TestCaseHistory } from './history.js';

/** Returns the most demanding WAIT among the Redis commands of an acquire. Undefined if no command was seen. */
export function replicaWaitIn(commands: readonly (readonly string[])[]): ReplicaWait | undefined {
  if (commands.length === 0) return undefined;
  // Inside a transaction, WAIT returns at once.
  const isInMulti = (at: number): boolean =>
    /^MULTI$/i.test(commands.slice(0, at).findLast(([name]) => /^(MULTI|EXEC|DISCARD)$/i.test(name))?.[0] ?? '');
  const waits = commands
    .filter(([name], at) => /^WAIT$/i.test(name) && !isInMulti(at))
    .map(([, replicas, timeoutMs]) => ({ replicas: Number(replicas), timeoutMs: Number(timeoutMs) }))
    .filter(({ replicas, timeoutMs }) => replicas > 0 && timeoutMs >= 0);
  return waits.toSorted((a, b) => b.replicas - a.replicas).at(0) ?? { replicas: 0, timeoutMs: 0 };
}

/** Returns the WAIT of the first acquire of a trial run. */
export function replicaWaitOf(history: TestCaseHistory): ReplicaWait | undefined {
  const job = history.jobs.at(0);
  if (job === undefined || history.facts.serverName !== undefined) return undefined;
  const requests = requestsOf(history, job.call.process, job.call.calledMs, job.enteredMs);
  return replicaWaitIn(requests.flatMap(({ commands }) => commands));
}
