/** Parses options such as `--etcd`, which list the addresses of servers that are already running. */
import { type NodeEndpoint, rememberPasswords } from '../servers/endpoint.js';
import { LockbenchError, type Addresses, type BackendName } from '../contract/index.js';
import { ownVariable } from '../base/own-variable.js';
import { readRedisAuth } from './redis/external-url.js';
import { backendNames, backends } from './registry.js';

export const addressOptions = backendNames.filter((name) => backends[name].parseAddresses !== undefined);

/**
 * Returns the server addresses from command-line options such as `--etcd`, grouped by backend (the kind of server).
 * Throws BAD_ARGUMENT if an option is invalid.
 */
export function addressesOf(raw: Readonly<Record<string, string>>): Addresses<NodeEndpoint> {
  const found: [string, readonly NodeEndpoint[]][] = [];
  for (const backend of addressOptions) {
    const text = raw[backend] ?? '';
    if (text === '') continue;
    const answer = backends[backend].parseAddresses!(text);
    if ('problem' in answer) throw new LockbenchError('BAD_ARGUMENT', `--${backend}: ${answer.problem}`);
    rememberPasswords(answer.endpoints);
    found.push([backend, answer.endpoints]);
  }
  return Object.fromEntries(found);
}

/** Removes the passwords, so that the endpoint can be sent to other machines. */
export function withoutPassword(endpoint: NodeEndpoint): NodeEndpoint {
  const { password: _, sentinel, ...others } = endpoint;
  if (sentinel === undefined) return others;
  return { ...others, sentinel: { ...sentinel, sentinels: sentinel.sentinels.map(withoutPassword) } };
}

/** Returns the endpoint with the credentials from this machine's environment variables, such as PGPASSWORD. */
export function withLogin(
  backend: BackendName,
  { sentinel, ...endpoint }: NodeEndpoint,
  env: NodeJS.ProcessEnv,
): NodeEndpoint {
  const password = backend === 'postgres' ? ownVariable('PGPASSWORD', env) : undefined;
  const login = backend === 'redis' ? readRedisAuth(null, env).auth : password === undefined ? {} : { password };
  const sentinels = sentinel?.sentinels.map((one) => withLogin(backend, one, env));
  return {
    ...endpoint,
    ...login,
    ...(sentinel === undefined ? {} : { sentinel: { ...sentinel, sentinels: sentinels! } }),
  };
}
