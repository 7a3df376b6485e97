/**
 * Protects real databases from test load. A user's lock may try to connect to a server that is not part of the test.
 * This module applies the user's permission to that, and words the refusal.
 */
import type { Socket } from 'node:net';
import { LockbenchError, type BackendName, type Topology } from '../contract/index.js';
import { addressOf, type Connected } from '../user-code/connections.js';
import { guardLockNetwork, openLockNetwork } from '../user-code/guard/lock-network.js';
import { adviceFor } from '../user-code/server-use.js';
import { currentPlace } from '../user-code/user-code.js';
import { warnUser } from '../user-code/warnings.js';
import { currentPermission } from '../user-code/permission.js';
import { backends } from './registry.js';
import { hideSecrets } from '../base/passwords.js';

export interface OtherServer {
  /** `host:port`, or the path of a Unix socket. */
  readonly address: string;
  /** Protocol that the client speaks on this connection. Null if it was not recognised. */
  readonly protocol: BackendName | null;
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

/** @param place The line of the user's code that connects. Default: unknown */
export function notAllowedError(
  { label, env = [] }: OwnLock,
  servers: readonly OtherServer[],
  place: string | null = null,
): LockbenchError {
  const addresses = servers.map(({ address }) => address).join(' and ');
  const advice =
    env.length === 0
      ? `${adviceFor(servers)}.`
      : 'Let the adapter import only the lock, or keep the app from connecting while it is tested.';
  return new LockbenchError(
    'OTHER_SERVER',
    `${label} connects to ${addresses}${place === null ? '' : ` (${place})`}, which lockbench did not provide for ` +
      'this test. Nothing was sent there',
    `${advice} ${allowAdvice}`,
  );
}

/** Returns the notice that the user sees before a lock first sends data to unexpected servers. */
export function announcement({ label, env = [] }: OwnLock, servers: readonly OtherServer[]): string {
  const addresses = servers.map(({ address }) => hideSecrets(address));
  const advice = env.length === 0 ? `. ${adviceFor(servers)}` : '';
  return (
    `${label} connects to ${addresses.join(' and ')}, which lockbench did not provide for this test. The test puts ` +
    `load on ${addresses.length === 1 ? 'this server' : 'these servers'}, and your startup code may change data there${advice}`
  );
}

export interface GuardSetup {
  readonly lock: OwnLock;
  readonly topology: Pick<Topology, 'kind'>;
  /** Returns the servers that belong to the test, including the servers that only lockbench uses. */
  named(): readonly (Connected & { readonly database?: string })[];
  /** True if the servers are the user's own, which can be a Cluster whatever the topology. Default: false */
  readonly isExternal?: boolean;
  /** Returns true if lockbench itself is opening a connection to another server. Default: it opens none */
  readonly isOwnConnection?: () => boolean;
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
 * Monitors all new sockets of this thread, and keeps them from forbidden servers. Returns the set of addresses that the
 * sockets try to reach. The set grows with each new address.
 */
export function guardConnections(setup: GuardSetup): ReadonlySet<string> {
  const { lock, topology, named, refuse } = setup;
  const { allowsAll, known } = currentPermission();
  const used = new Set<string>();
  const learnsAddresses = topology.kind === 'sentinel' || topology.kind === 'redis-cluster';
  const onAllowed = (address: string, socket: Socket): void => {
    used.add(address);
    const { database } = named().find((one) => addressOf(one) === address) ?? {};
    // `connect` puts the usual `write` back.
    if (lock.backend === 'redis' && database !== undefined)
      queueMicrotask(() => requireDatabase(socket, database, setup));
  };
  const allowed = (): readonly string[] => [...named().map(addressOf), ...known];
  if (allowsAll)
    openLockNetwork((address, socket) => {
      onAllowed(address, socket);
      if (learnsAddresses || allowed().includes(address)) return;
      warnUser(announcement(lock, [{ address, protocol: null }]), `allowed ${address}`);
    }, refuse);
  else
    guardLockNetwork({
      allowed,
      variables: lock.env ?? [],
      learnsAddresses: learnsAddresses || known.length > 0 || (lock.backend === 'redis' && setup.isExternal === true),
      isOwnConnection: setup.isOwnConnection,
      onAllowed,
      onOther: (address) => refuse(notAllowedError(lock, [{ address, protocol: null }], currentPlace())),
      onMissingConsent: refuse,
      refuse: ({ code, message, hint }) => refuse(new LockbenchError(code, message, `${hint} ${allowAdvice}`)),
    });
  return used;
}
