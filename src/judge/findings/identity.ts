/** Finds out whether two clients have used the same token, or different keys, for one lock. */
import { requestsOf, type History, type Job } from '../stories/history.js';
import { leaseOf } from '../stories/lease.js';
import { lockNames } from '../stories/story.js';
import type { Violation } from '../stories/violation.js';

/** Returns the token in the blamed request if both its sender and the other holder took the lock with only that token. */
export function commonToken(history: History, { cause, request }: Violation): string | undefined {
  if (cause?.kind !== 'changed' || request === undefined) return undefined;
  const own = history.jobs.findLast(
    ({ call, enteredMs }) => call.client === request.sender.client && enteredMs < request.atMs,
  );
  if (own === undefined || own.call.client === cause.job.call.client) return undefined;
  const [mine, theirs] = [own, cause.job].map((job) => leaseOf(history, job).takes[request.server]);
  if (mine == null || theirs == null || mine === theirs || mine.tokens.join() !== theirs.tokens.join())
    return undefined;
  const key = history.facts.keys[own.call.lock];
  return mine.tokens.find((token) => token !== key && request.commands.flat().includes(token));
}

/** Returns the key that a client has created with SET NX just before its job, if the key contains the name of the lock. */
export function createdKey(history: History, { call, enteredMs }: Job): string | undefined {
  const request = requestsOf(history, call.process, call.calledMs, enteredMs).findLast(
    ({ sender }) => sender.client === call.client,
  );
  const [verb, key, ...rest] = request?.commands[0] ?? [];
  const isCreated =
    /^set(nx| .* nx)\b/i.test([verb, ...rest].join(' ')) && /^(\+OK|:1)\r/.test(request?.answers[0] ?? '');
  return isCreated && key!.includes(lockNames[call.lock]!) ? key : undefined;
}
