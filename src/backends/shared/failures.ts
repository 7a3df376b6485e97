/**
 * Converts server errors and connection errors to `Failure` objects. Each `Failure` says whether the server may have
 * executed the command.
 */
import type { Command, Failure, FailureCode } from '../../contract/index.js';

/** Redis reports these errors before it executes a command or a script, so no data has changed. */
const rejections: ReadonlySet<string> = new Set<FailureCode>([
  'NOSCRIPT',
  'READONLY',
  'LOADING',
  'BUSY',
  'OOM',
  'MISCONF',
  'NOREPLICAS',
]);

const forbiddenInScript = /^ERR .*(ACL failure in script|The user executing the script can't)/;

const scriptCommands: ReadonlySet<string> = new Set(['EVAL', 'EVALSHA', 'FCALL']);

export function runsScript(command: Command): boolean {
  return command.script !== undefined || scriptCommands.has(command.name);
}

/**
 * Converts a Redis error reply to a `Failure`. A failed script may have written data before the error, but a failed
 * single command has written nothing.
 */
export function serverFailure(message: string, isScript: boolean): Failure {
  const end = message.indexOf(' ');
  const prefix = end < 0 ? message : message.slice(0, end);
  if (rejections.has(prefix)) return { code: prefix as FailureCode, fate: 'not-executed', message };
  const isForbidden = prefix === 'NOPERM' || forbiddenInScript.test(message);
  return { code: isForbidden ? 'NOPERM' : 'ERR', fate: isScript ? 'maybe-executed' : 'not-executed', message };
}

/** Returns the failure for a command that was not sent, because there was no connection. */
export function downFailure(reason: string): Failure {
  return { code: 'DOWN', fate: 'not-executed', message: `the command was not sent: ${reason}` };
}

/**
 * Returns the failure for a command whose connection was lost before the reply arrived. The server may have executed
 * the command.
 */
export function resetFailure(reason: string): Failure {
  return { code: 'RESET', fate: 'maybe-executed', message: `the connection was lost: ${reason}` };
}

export function timeoutFailure(timeoutMs: number): Failure {
  return {
    code: 'TIMEOUT',
    fate: 'maybe-executed',
    message: `the server did not reply within ${Math.round(timeoutMs)} ms`,
  };
}

/**
 * Combines the results of several commands into one failure, or returns null if all commands succeeded. The failure is
 * "not-executed" only if the server executed none of the commands.
 */
export function groupFailure(failures: readonly (Failure | null)[]): Failure | null {
  const first = failures.find((failure) => failure !== null) ?? null;
  if (first === null || failures.every((failure) => failure?.fate === 'not-executed')) return first;
  return { ...first, fate: 'maybe-executed' };
}

/** The replies of a Redis that cannot serve the command. A lock's own script may use `ERR` or `BUSY` for a busy key. */
export const redisRejections =
  /^(READONLY|LOADING|OOM|MISCONF|NOREPLICAS|NOPERM|NOAUTH|WRONGPASS|CLUSTERDOWN|MASTERDOWN|CROSSSLOT) |^ERR (wrong number of arguments|unknown command|syntax error|invalid expire time)/;

/** Matches cluster redirections, and rejected commands during connection setup. */
export const harmlessRedisErrors =
  /^(MOVED|ASK|NOPROTO|NOAUTH) |['`](hello|auth|info|client|setinfo|setname|maint_notifications)\b/i;
