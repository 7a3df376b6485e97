/** Finds out whether two clients have used the same token, or different keys, for one lock. */
import { requestsOf, type TestCaseHistory, type Job, type Request } from '../test-cases/history.js';
import { leaseOf } from '../test-cases/lease.js';
import { lockNames } from '../test-cases/test-case.js';
import type { Violation } from '../test-cases/violation.js';

/** Returns the token in the blamed request if a client that was refused had asked for the lock with the holder's token. */
function tokenOfRefused(history: TestCaseHistory, holder: Job, request: Request): string | undefined {
  const call = history.calls.findLast(({ client }) => client === request.sender.client);
  if (call === undefined || call.client === holder.call.client) return undefined;
  const earlier = requestsOf(history, call.process, call.calledMs, request.atMs).filter((one) => one !== request);
  const attempt = earlier.find(({ sender }) => sender.client === call.client);
  const tokens = leaseOf(history, holder).takes[request.server]?.tokens ?? [];
  const isShared = tokens.every((token) => attempt?.commands.flat().includes(token));
  const key = history.facts.keys[holder.call.lock];
  return tokens.find((token) => isShared && token !== key && request.commands.flat().includes(token));
}

/** Returns the token in the blamed request if both its sender and the other holder asked for the lock with only that token. */
export function commonToken(history: TestCaseHistory, { cause, request }: Violation): string | undefined {
  if (cause?.kind !== 'changed' || request === undefined) return undefined;
  const own = history.jobs.findLast(
    ({ call, enteredMs }) => call.client === request.sender.client && enteredMs < request.atMs,
  );
  if (own === undefined) return tokenOfRefused(history, cause.job, request);
  if (own.call.client === cause.job.call.client) return undefined;
  const [mine, theirs] = [own, cause.job].map((job) => leaseOf(history, job).takes[request.server]);
  if (mine == null || theirs == null || mine === theirs || mine.tokens.join() !== theirs.tokens.join())
    return undefined;
  const key = history.facts.keys[own.call.lock];
  return mine.tokens.find((token) => token !== key && request.commands.flat().includes(token));
}

function requestsBefore(history: TestCaseHistory, { call, enteredMs }: Job): readonly Request[] {
  return requestsOf(history, call.process, call.calledMs, enteredMs).filter(
    ({ sender }) => sender.client === call.client,
  );
}

/**
 * Returns the key with the name of the lock in the last command before a job. That command must be a SET NX or a script,
 * and its answer must not be an error, nil or 0.
 */
function claimedKey(history: TestCaseHistory, job: Job): string | undefined {
  const request = requestsBefore(history, job).at(-1);
  const [verb = '', key = '', ...rest] = request?.commands[0] ?? [];
  if (/^(-|_|:0|[$*]-1)/.test(request?.answers[0] ?? '_')) return undefined;
  const isSetNx = /^set(nx| .* nx)\b/i.test([verb, ...rest].join(' '));
  const keys = /^(eval|evalsha|fcall)$/i.test(verb) ? rest.slice(1, 1 + Number(rest[0])) : isSetNx ? [key] : [];
  return keys.find((one) => one.includes(lockNames[job.call.lock]!));
}

function wordsBefore(history: TestCaseHistory, job: Job): readonly string[] {
  return requestsBefore(history, job).flatMap(({ commands }) => commands.flat());
}

/** Returns true if a client asked for the lock under another key than the one whose changes lockbench records. */
export function usesUnwatchedKey(history: TestCaseHistory, job: Job): boolean {
  const key = claimedKey(history, job);
  const watched = history.facts.keys[job.call.lock];
  const last = requestsBefore(history, job).at(-1);
  return key !== undefined && !last!.commands.flat().some((word) => word === watched);
}

/** Returns the keys under which two holders asked for one lock, if they differ. */
export function differentKeys(history: TestCaseHistory, first: Job, second: Job): readonly string[] | undefined {
  const [one, other] = [first, second].map((job) => claimedKey(history, job));
  if (one === undefined || other === undefined || one === other) return undefined;
  // A lock can have a key for each waiter beside the one that all clients share. Such keys differ on purpose.
  const watched = history.facts.keys[first.call.lock];
  const words = new Set(wordsBefore(history, first));
  const isShared = (word: string): boolean =>
    words.has(word) && (watched == null ? word.includes(lockNames[first.call.lock]!) : word === watched);
  return watched !== one && watched !== other && wordsBefore(history, second).some(isShared) ? undefined : [one, other];
}
