/** Recognises the errors of a user's lock that never mean "the key is busy". */
import { redisRejections } from '../../backends/shared/failures.js';
import { chainOf } from '../../user-code/app-errors.js';

export const programmingErrors = ['TypeError', 'ReferenceError'] as const;

/** The errors of Node.js, ioredis, node-redis and pg for a connection that failed or is unresponsive. */
const connectionTexts =
  /\bE(CONNREFUSED|CONNRESET|PIPE|TIMEDOUT|HOSTUNREACH|NETUNREACH|NOTFOUND)\b|Connection (is closed|terminated)|Command timed out|Stream isn't writeable|max retries per request|Socket closed unexpectedly|The client is (closed|offline)/;

/** PostgreSQL's codes for a lost connection, a read-only server, a denied login, invalid SQL and exhausted resources. */
const postgresRejections = /^(08...|25006|28...|42...|53...|57P0.)$/;

function isNeverBusy(error: unknown): boolean {
  const { name, code, message } = Object(error) as Record<string, unknown>;
  if (programmingErrors.some((one) => one === name)) return true;
  if (typeof code === 'string' && (connectionTexts.test(code) || postgresRejections.test(code))) return true;
  return typeof message === 'string' && (connectionTexts.test(message) || redisRejections.test(message));
}

export const canMeanBusy = (error: unknown): boolean => !chainOf(error).some(isNeverBusy);
