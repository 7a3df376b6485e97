/**
 * Checks the types of all values that a lock returns. TypeScript cannot check them, because a lock can also be written
 * in plain JavaScript.
 */
import { ensure, shownAsJson } from './verify.js';

type Fields = Readonly<Record<string, unknown>>;

const refusalReasons = ['busy', 'too-late', 'unreachable'];
const failureProblem = 'the field "failure" must be an object with the fields "fate" and "code"';

export function checkAcquire(outcome: unknown, key: string): void {
  const fields = fieldsOf('the result of acquire()', outcome);
  switch (fields['kind']) {
    case 'granted':
      return checkGrant(fields['grant'], key);
    case 'refused':
      return ensureValid(
        'acquire',
        outcome,
        refusalReasons.includes(String(fields['why'])),
        'the field "why" must be "busy", "too-late" or "unreachable"',
      );
    case 'cancelled':
      return;
    case 'unknown':
      return ensureValid('acquire', outcome, isFailure(fields['failure']), failureProblem);
    default:
      ensureValid('acquire', outcome, false, 'the field "kind" must be "granted", "refused", "cancelled" or "unknown"');
  }
}

export function checkRelease(outcome: unknown): void {
  const { kind, failure } = fieldsOf('the result of release()', outcome);
  if (kind === 'unknown') ensureValid('release', outcome, isFailure(failure), failureProblem);
  else
    ensureValid(
      'release',
      outcome,
      kind === 'released' || kind === 'lost',
      'the field "kind" must be "released", "lost" or "unknown"',
    );
}

export function checkExtend(outcome: unknown): void {
  const { kind, validUntilMs } = fieldsOf('the result of extend()', outcome);
  if (kind === 'extended')
    ensureValid('extend', outcome, isTime(validUntilMs), 'the field "validUntilMs" must be a number');
  else {
    const kinds = ['lost', 'unknown', 'refused'];
    ensureValid(
      'extend',
      outcome,
      kinds.includes(String(kind)),
      'the field "kind" must be "extended", "lost", "unknown" or "refused"',
    );
  }
}

function checkGrant(grant: unknown, key: string): void {
  const fields = fieldsOf('the field "grant" in the result of acquire()', grant);
  const problems = [
    fields['key'] === key ? '' : 'the field "key" must be the requested lock name',
    typeof fields['token'] === 'string' && fields['token'] !== '' ? '' : 'the field "token" must be a non-empty string',
    isTime(fields['validUntilMs']) ? '' : 'the field "validUntilMs" must be a number',
    typeof fields['onLost'] === 'function' ? '' : 'the field "onLost" must be a function',
    fields['fence'] === undefined || typeof fields['fence'] === 'bigint' ? '' : 'the field "fence" must be a bigint',
  ].filter((text) => text !== '');
  ensureValid('acquire', grant, problems.length === 0, problems.join(', and '));
}

function fieldsOf(name: string, value: unknown): Fields {
  ensure(
    typeof value === 'object' && value !== null,
    () => `${name} must be an object, but it is ${shownAsJson(value)}`,
  );
  return value as Fields;
}

function ensureValid(call: string, outcome: unknown, isValid: boolean, problem: string): void {
  ensure(isValid, () => `${call}() returned ${shownAsJson(outcome)}, but ${problem}`);
}

/** Returns whether `value` is a valid expiry time. Infinity is valid, and means that the lock does not expire. */
function isTime(value: unknown): boolean {
  return typeof value === 'number' && !Number.isNaN(value);
}

function isFailure(value: unknown): boolean {
  return typeof value === 'object' && value !== null && 'fate' in value && 'code' in value;
}
