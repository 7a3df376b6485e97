/**
 * Decides whether a user's lock may connect to unexpected servers, which lockbench did not assign to it. This protects
 * real databases from test load. The main process stores the decision in an environment variable, because the lock runs
 * in other processes and threads.
 */
import { LockbenchError, type BackendName, type Topology } from '../contract/index.js';
import { addressOf, beforeFirstByte, watchConnections, type Connected } from '../base/user-code/connections.js';
import { envAdvice, variableAdvice } from '../base/user-code/server-use.js';
import { backends } from './registry.js';

export interface OtherServer {
  /** `host:port`, or the path of a Unix socket. */
  readonly address: string;
  /** Protocol that the client speaks on this connection. Null if it was not recognised. */
  readonly protocol: BackendName | null;
}

export interface Permission {
  /**
   * Policy for connections to servers that lockbench did not assign to the lock:
   * - all: every server is allowed (`--allow-other-servers`)
   * - announced: lockbench prints a notice and allows it. Exception: with `--env`, a second server of the lock's own
   *   kind, such as another Redis, is refused
   * - known: like `announced`, but only for the addresses in `known`
   */
  readonly allows: 'all' | 'announced' | 'known';
  /** Addresses that lockbench has already shown to the user. */
  readonly known: readonly string[];
}

const variable = 'LOCKBENCH_OTHER_SERVERS';

/** Sets which unexpected servers a user's lock may connect to. Processes and threads that start later inherit it. */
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
 * Returns an error if a lock ignores the address that lockbench passed with `--env`, and connects to another server of
 * the same kind, such as another Redis. Otherwise returns null.
 */
export function wrongServerError(
  { label, backend, env = [] }: OwnLock,
  { address, protocol }: OtherServer,
): LockbenchError | null {
  if (protocol !== backend || env.length === 0) return null;
  return new LockbenchError(
    'OTHER_SERVER',
    `${label} connects to the ${backends[backend].product} at ${address}, although lockbench has put another address into ${env.join(' and ')}. Nothing was sent to ${address}`,
    [
      'The usual causes:',
      `- the app loads a .env file with override: true, which replaces ${env[0]}`,
      `- the app reads another variable, or has a second ${backends[backend].product} client. Name all variables with --env`,
      '- the address is in the code or in a configuration file',
      allowAdvice,
    ].join('\n'),
  );
}

export function notAllowedError({ label }: OwnLock, addresses: readonly string[]): LockbenchError {
  return new LockbenchError(
    'OTHER_SERVER',
    `${label} connects to ${addresses.join(' and ')}, which lockbench has not named. Nothing was sent there`,
    `${envAdvice}. ${allowAdvice}`,
  );
}

/** Returns the notice that the user sees before a lock first sends data to unexpected servers. */
export function announcement({ label, env = [] }: OwnLock, servers: readonly OtherServer[]): string {
  const addresses = servers.map(({ address }) => address);
  const isPostgres = servers.every(({ protocol }) => protocol === 'postgres');
  const advice = env.length === 0 ? `. ${isPostgres ? variableAdvice('DATABASE_URL') : envAdvice}` : '';
  return `${label} connects to ${addresses.join(' and ')}, which lockbench has not named. The test puts load on ${addresses.length === 1 ? 'this server' : 'these servers'}${advice}`;
}

export interface GuardSetup {
  readonly lock: OwnLock;
  readonly topology: Pick<Topology, 'kind'>;
  /** Returns the expected servers: those that lockbench assigned to the lock, and those that it uses itself. */
  named(): readonly Connected[];
  announce(text: string): void;
  /** Called when a connection to a forbidden server is blocked. That connection never sends any data. */
  refuse(error: LockbenchError): void;
}

/**
 * Checks every socket that this process or thread opens from now on, and blocks data to servers that the lock may not
 * use. Returns a live set of all addresses to which connections were attempted.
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
    if (addresses.includes(address)) return true;
    beforeFirstByte(socket, (protocol) => {
      if (protocol === 'redis' && mayBeLearned) return true;
      const isAsked = allows !== 'known' || shown.has(address);
      const error =
        allows === 'all'
          ? null
          : (wrongServerError(lock, { address, protocol }) ?? (isAsked ? null : notAllowedError(lock, [address])));
      if (error !== null) refuse(error);
      else if (!shown.has(address)) announce(announcement(lock, [{ address, protocol }]));
      if (error === null) shown.add(address);
      return error === null;
    });
    return true;
  });
  return used;
}
