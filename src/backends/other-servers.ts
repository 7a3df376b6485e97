/**
 * Decides whether a user's lock may use servers that lockbench has not named. The main process stores its decision in an
 * environment variable, because the lock runs in other processes and threads.
 */
import { LockbenchError, type BackendName, type Topology } from '../contract/index.js';
import { addressOf, beforeFirstByte, watchConnections, type Connected } from '../base/user-code/connections.js';
import { envAdvice, variableAdvice } from '../base/user-code/server-use.js';
import { backends } from './registry.js';

export interface OtherServer {
  /** `host:port`, or the path of a Unix socket. */
  readonly address: string;
  /** Null if it is unknown. */
  readonly protocol: BackendName | null;
}

export interface Permission {
  /**
   * - all: the user has set `--allow-other-servers`
   * - announced: the lock may connect after a message, except to another server of its own backend if `--env` is set
   * - known: a user at a terminal has not been asked, so the lock may connect only to the addresses in `known`
   */
  readonly allows: 'all' | 'announced' | 'known';
  /** Addresses that lockbench has already shown to the user. */
  readonly known: readonly string[];
}

const variable = 'LOCKBENCH_OTHER_SERVERS';

/** Sets the permission for all processes and threads that start later. */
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
  /** The variables of `--env`. */
  readonly env?: readonly string[];
}

const allowAdvice = 'To put this load on that server anyway, add --allow-other-servers.';

/** Returns the error for a server of the lock's backend that is not the one in the variables of `--env`. Null for all others. */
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

/** Returns the message that comes before the first byte to other servers. */
export function announcement({ label, env = [] }: OwnLock, servers: readonly OtherServer[]): string {
  const addresses = servers.map(({ address }) => address);
  const isPostgres = servers.every(({ protocol }) => protocol === 'postgres');
  const advice = env.length === 0 ? `. ${isPostgres ? variableAdvice('DATABASE_URL') : envAdvice}` : '';
  return `${label} connects to ${addresses.join(' and ')}, which lockbench has not named. The test puts load on ${addresses.length === 1 ? 'this server' : 'these servers'}${advice}`;
}

export interface GuardSetup {
  readonly lock: OwnLock;
  readonly topology: Pick<Topology, 'kind'>;
  /** Returns the servers that lockbench has named, and those that it uses itself. */
  named(): readonly Connected[];
  announce(text: string): void;
  /** Called in place of sending. The connection then stays silent. */
  refuse(error: LockbenchError): void;
}

/** Applies the permission to all later connections of this process or thread. Returns the addresses that are used. */
export function guardConnections({ lock, topology, named, announce, refuse }: GuardSetup): ReadonlySet<string> {
  const { allows, known } = currentPermission();
  const shown = new Set(known);
  const used = new Set<string>();
  // Sentinels and the nodes of a cluster tell a client the addresses of further servers.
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
