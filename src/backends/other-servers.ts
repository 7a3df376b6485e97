/**
 * Protects real databases from test load. A user's lock may try to connect to a server that is not part of the test.
 * This module decides whether to allow that. The policy is stored in an environment variable, so that child processes
 * and threads inherit it.
 */
import type { Socket } from 'node:net';
import { LockbenchError, type BackendName, type Topology } from '../contract/index.js';
import { addressOf, beforeFirstByte, watchConnections, type Connected } from '../user-code/connections.js';
import { adviceFor } from '../user-code/server-use.js';
import { backends } from './registry.js';

export interface OtherServer {
  /** `host:port`, or the path of a Unix socket. */
  readonly address: string;
  /** Protocol that the client speaks on this connection. Null if it was not recognised. */
  readonly protocol: BackendName | null;
}

export interface Permission {
  /**
   * Policy for connections to servers that are not part of the test:
   * - 'all': allows every server (`--allow-other-servers`).
   * - 'announced': allows the server and prints a notice.
   * - 'known': allows only the addresses in `known`.
   *
   * With `--env`, only 'all' lets a Redis lock use a second Redis. The same applies to other kinds of server.
   */
  readonly allows: 'all' | 'announced' | 'known';
  /** Addresses that lockbench has already shown to the user. */
  readonly known: readonly string[];
}

const variable = 'LOCKBENCH_OTHER_SERVERS';

/** Sets the policy for connections to servers outside the test. New child processes and threads inherit the policy. */
export function setPermission(permission: Permission): void {
  process.env[variable] = JSON.stringify(permission);
}

function currentPermission(): Permission {
  const text = process.env[variable];
  return text === undefined ? { allows: 'announced', known: [] } : (JSON.parse(text) as Permission);
}

export interface OwnLock {
  readonly label: string;
  readonly backend: BackendName;
  /** Environment variables through which lockbench passes the server address to the lock (option `--env`). */
  readonly env?: readonly string[];
}

const allowAdvice = 'To put this load on that server anyway, add --allow-other-servers.';

/**
 * Returns an error if the lock connects to the wrong server, otherwise null. Example: lockbench has set `REDIS_URL`
 * (option `--env`), but the lock connects to a different Redis.
 */
export function wrongServerError(
  { label, backend, env = [] }: OwnLock,
  { address, protocol }: OtherServer,
): LockbenchError | null {
  if (protocol !== backend || env.length === 0) return null;
  return new LockbenchError(
    'OTHER_SERVER',
    `${label} connects to the ${backends[backend].product} at ${address}, although lockbench set ` +
      `${env.join(' and ')} to a different address. Nothing was sent to ${address}`,
    [
      'The usual causes:',
      `- the app loads a .env file with override: true, which replaces ${env[0]}`,
      `- the app reads another variable, or has a second ${backends[backend].product} client. Name all variables with --env`,
      '- the address is in the code or in a configuration file',
      allowAdvice,
    ].join('\n'),
  );
}

export function notAllowedError({ label }: OwnLock, servers: readonly OtherServer[]): LockbenchError {
  return new LockbenchError(
    'OTHER_SERVER',
    `${label} connects to ${servers.map(({ address }) => address).join(' and ')}, which lockbench did not provide ` +
      'for this test. Nothing was sent there',
    `${adviceFor(servers)}. ${allowAdvice}`,
  );
}

/** Returns the notice that the user sees before a lock first sends data to unexpected servers. */
export function announcement({ label, env = [] }: OwnLock, servers: readonly OtherServer[]): string {
  const addresses = servers.map(({ address }) => address);
  const advice = env.length === 0 ? `. ${adviceFor(servers)}` : '';
  return (
    `${label} connects to ${addresses.join(' and ')}, which lockbench did not provide for this test. The test puts ` +
    `load on ${addresses.length === 1 ? 'this server' : 'these servers'}${advice}`
  );
}

export interface GuardSetup {
  readonly lock: OwnLock;
  readonly topology: Pick<Topology, 'kind'>;
  /** Returns the servers that belong to the test, including the servers that only lockbench uses. */
  named(): readonly (Connected & { readonly database?: string })[];
  announce(text: string): void;
  /** Called when a connection to a forbidden server is blocked. That connection never sends any data. */
  refuse(error: LockbenchError): void;
}

/** Refuses a lock that takes only the host and the port from its address, and would write to another database of Redis. */
function requireDatabase(
  socket: Socket,
  database: string,
  { lock, refuse }: Pick<GuardSetup, 'lock' | 'refuse'>,
): void {
  const write = socket.write.bind(socket);
  socket.write = (chunk: string | Uint8Array, ...rest: unknown[]) => {
    const text = Buffer.from(chunk).toString('latin1');
    if (new RegExp(`\nselect\r\n\\$\\d+\r\n${database}\r`, 'i').test(text)) socket.write = write;
    else if (/\*\d+\r\n\$\d+\r\n([hmp]?set(nx|ex)?|eval(sha)?|fcall|incr|[lr]push|[sz]add)\r/i.test(text)) {
      const hint =
        'Make the lock connect with the full URL, including the database number, or remove the number from --redis.';
      refuse(
        new LockbenchError(
          'OTHER_SERVER',
          `${lock.label} does not select the database ${database}. Its write was not sent`,
          hint,
        ),
      );
      return true;
    }
    return write(chunk, ...(rest as []));
  };
}

/**
 * Monitors all new sockets of this thread, and blocks data to forbidden servers. Returns the set of addresses that the
 * sockets try to reach. The set grows with each new address.
 */
export function guardConnections({ lock, topology, named, announce, refuse }: GuardSetup): ReadonlySet<string> {
  const { allows, known } = currentPermission();
  const shown = new Set(known);
  const used = new Set<string>();
  // With Redis Sentinel or Redis Cluster, a client legitimately discovers more server addresses at run time.
  const learnsAddresses = topology.kind === 'sentinel' || topology.kind === 'redis-cluster';
  watchConnections((address, socket) => {
    const addresses = named().map(addressOf);
    const mayBeLearned = learnsAddresses && addresses.some((one) => used.has(one));
    used.add(address);
    const { database } = named()[addresses.indexOf(address)] ?? {};
    if (lock.backend === 'redis' && database !== undefined)
      // `connect` puts the usual `write` back.
      queueMicrotask(() => requireDatabase(socket, database, { lock, refuse }));
    if (addresses.includes(address)) return true;
    beforeFirstByte(socket, (protocol) => {
      if (protocol === 'redis' && mayBeLearned) return true;
      const isAsked = allows !== 'known' || shown.has(address);
      const error =
        allows === 'all'
          ? null
          : (wrongServerError(lock, { address, protocol }) ??
            (isAsked ? null : notAllowedError(lock, [{ address, protocol }])));
      if (error !== null) refuse(error);
      else if (!shown.has(address)) announce(announcement(lock, [{ address, protocol }]));
      if (error === null) shown.add(address);
      return error === null;
    });
    return true;
  });
  return used;
}
