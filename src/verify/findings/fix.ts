/**
 * A fix is a change of one command that may repair a lock: an owner check, or an expiry. This file chooses the fix,
 * and applies it to the requests while a test case is run.
 */
import type { Place } from '../../user-code/user-code.js';
import type { LockFix } from '../../contract/index.js';
import { knowsWriters, roleOf, type TestCaseHistory, type Request } from '../test-cases/history.js';
import type { Violation } from '../test-cases/violation.js';
import { commonToken } from './identity.js';

export interface FixPlan {
  readonly kind: LockFix['kind'];
  /** The signature and the source line of the command that is changed. */
  readonly signature: string;
  readonly place: Place;
  /** True if a holder sends the command during its job. Default: false */
  readonly isRenewal?: boolean;
}

export function fixFor(history: TestCaseHistory, violation: Violation): FixPlan | null {
  const { rule, cause, request, ms } = violation;
  const place = request?.sender.place;
  // A pipeline gets no fix, because its commands share one request, and the change would affect all of them.
  if (place == null || request!.commands.length > 1 || !knowsWriters(history, 0)) return null;
  const { signature } = request!;
  if (rule === 'never-expires' && ms === Infinity)
    return { kind: 'expiry', signature, place, isRenewal: roleOf(history, request!) !== 'asks' };
  // An owner check cannot tell two clients with the same token apart.
  if (commonToken(history, violation) !== undefined) return null;
  const isForeign = cause?.kind === 'changed' && request!.sender.client !== cause.job.call.client;
  // A client that asks for the lock is not its owner yet, so an owner check makes no sense there.
  const isOfHolder = /works|releases/.test(roleOf(history, request!));
  return (isForeign || cause?.kind === 'not-extended') && isOfHolder ? { kind: 'owner-check', signature, place } : null;
}

/** The commands that the server executes in place of one request. */
export interface Change {
  readonly commands: Request['commands'];
  /** Commands of lockbench that run just before and just after the request, at the same virtual time. */
  readonly before: Request['commands'];
  readonly after: Request['commands'];
}

/**
 * A key that no lock uses. A fix disables a command by redirecting it to this key. The command then does not affect
 * the lock, and answers as if the lock were gone.
 */
const otherKey = 'lockbench:cure';
const expireIfEndless = "if redis.call('pttl', KEYS[1]) == -1 then redis.call('pexpire', KEYS[1], ARGV[1]) end";

/** Returns how the fixes change a request that the server is about to execute at `nowMs`. Null if they do not. */
export function changeOf(
  fixes: readonly FixPlan[],
  history: TestCaseHistory,
  request: Request,
  nowMs: number,
): Change | null {
  const { commands, signature, sender, process, server } = request;
  const lock = history.facts.keys.findIndex((key) => commands.some((words) => words.includes(key!)));
  const key = history.facts.keys[lock];
  if (key == null) return null;
  const isAt = ({ place }: FixPlan): boolean => sender.place?.file === place.file && sender.place.line === place.line;
  const kind = fixes.find((fix) => fix.signature === signature && isAt(fix))?.kind;
  const elsewhere = {
    commands: commands.map((words) => words.map((word) => (word === key ? otherKey : word))),
    before: [],
    after: [['DEL', otherKey]],
  };
  if (kind === 'expiry')
    return { commands, before: [], after: [['EVAL', expireIfEndless, '1', key, `${history.ttlMs}`]] };
  if (kind === 'owner-check') {
    const states = history.writes.filter((state) => state.lock === lock && state.server === server);
    const take = states.findLast(({ change }) => change === 'taken' || change === 'overwritten')?.request;
    const isOwner =
      (states.at(-1)?.endMs ?? 0) > nowMs &&
      take?.process === process &&
      (sender.client ?? take.sender.client) === (take.sender.client ?? sender.client);
    return isOwner ? null : elsewhere;
  }
  // The fix `expiry` sets the expiry when the lock is taken. So a separate EXPIRE before the job is disabled.
  const isMoved =
    /^P?EXPIRE$/.test(signature) && fixes.some((fix) => fix.kind === 'expiry') && roleOf(history, request) === 'asks';
  return isMoved ? { ...elsewhere, before: [['SET', otherKey, '1']] } : null;
}
