/** Messages for a user's lock that does not connect to the servers that lockbench provides. */
import type { LockFinding } from '../contract/index.js';

function variableAdvice(example: string): string {
  return `If your app reads the address from an environment variable, pass its name to --env, such as --env ${example}`;
}

export const envAdvice = variableAdvice('REDIS_URL');

/** Returns the advice about `--env`, with an example that fits the servers to which the lock connects. */
export function adviceFor(servers: readonly { readonly protocol: string | null }[]): string {
  const isPostgres = servers.length > 0 && servers.every(({ protocol }) => protocol === 'postgres');
  return isPostgres ? variableAdvice('DATABASE_URL') : envAdvice;
}

/** Returns the message for the problems `unused-servers` and `other-servers`. Null for any other problem. */
export function serverUseText({ name, servers = [], server }: LockFinding): string | null {
  if (name === 'unused-servers')
    return `this lock does not use all servers that it was given. It never connected to ${servers.join(', ')}`;
  if (name !== 'other-servers') return null;
  return `${otherServersText(servers)}. Tests of server failures are therefore inconclusive. ${server === 'PostgreSQL' ? variableAdvice('DATABASE_URL') : envAdvice}`;
}

/**
 * Returns the warning that lockbench cannot observe all connections of a lock.
 * @param what The reason, such as "starts threads".
 */
export function unseenText(what: string): string {
  return `lockbench cannot see all connections of this lock, because it ${what}. It must use only the servers that lockbench provides`;
}

export function otherServersText(servers: readonly string[]): string {
  const where = servers.length === 0 ? 'does not connect to' : `connects to ${servers.join(', ')}, and not to`;
  return `this lock ${where} the servers that lockbench provided`;
}
