/**
 * Parses the options --etcd, --postgres and --zookeeper. Each option lists the addresses of servers that are already
 * running.
 */
import type { NodeEndpoint } from '../servers/endpoint.js';
import { LockbenchError, type Addresses, type BackendName } from '../contract/index.js';
import { ownVariable } from '../base/own-variable.js';
import { readEtcdNodes } from './etcd/etcd-url.js';
import { readPostgresUrl } from './postgres/postgres-url.js';
import { readRedisAuth } from './redis/external-url.js';
import { isIPv6 } from 'node:net';

type Reader = (text: string) => { readonly endpoints: readonly NodeEndpoint[] } | { readonly problem: string };

const readers: Readonly<Partial<Record<BackendName, Reader>>> = {
  etcd: readEtcdNodes,
  postgres: (text) => readPostgresUrl(text, process.env),
  zookeeper: readHostPorts,
};

export const addressOptions: readonly string[] = Object.keys(readers);

/** Returns the server addresses from the options, grouped by backend. Throws BAD_ARGUMENT if an option is invalid. */
export function addressesOf(raw: Readonly<Record<string, string>>): Addresses<NodeEndpoint> {
  const found: [string, readonly NodeEndpoint[]][] = [];
  for (const [backend, read] of Object.entries(readers)) {
    const text = raw[backend] ?? '';
    if (text === '') continue;
    const answer = read(text);
    if ('problem' in answer) throw new LockbenchError('BAD_ARGUMENT', `--${backend}: ${answer.problem}`);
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

/** Adds the login from the environment variables of this machine. */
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

const hostPortPattern = /^(\[[^\]]+\]|[^:/@\s]+):(\d{1,5})$/;
const highestPort = 65_535;

export function readHostPorts(
  text: string,
): { readonly endpoints: readonly NodeEndpoint[] } | { readonly problem: string } {
  if (text.includes('@'))
    return { problem: 'lockbench cannot log in to ZooKeeper with a password. Remove the text before the @' };
  const endpoints: NodeEndpoint[] = [];
  for (const item of text.split(',')) {
    const [, place = '', digits = ''] = hostPortPattern.exec(item.trim()) ?? [];
    const host = place.replace(/^\[(.*)\]$/, '$1');
    const port = Number(digits);
    if (host === '' || port < 1 || port > highestPort || (place.startsWith('[') && !isIPv6(host)))
      return {
        problem: `${JSON.stringify(item.trim().split('?')[0])} is not a valid address; expected host:port,host:port,...`,
      };
    endpoints.push({ host, port, tls: false });
  }
  return { endpoints };
}
