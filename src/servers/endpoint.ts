import { isIP } from 'node:net';
import type { Endpoint } from '../contract/index.js';
import { rememberPassword } from '../base/passwords.js';
import { rememberHost } from '../base/outside-data.js';

/**
 * Address, user name and password of a server. Keep passwords in this type only: objects of other types may end up in
 * reports or logs.
 */
export interface NodeEndpoint extends Endpoint {
  readonly username?: string;
  readonly password?: string;
  /** The name of the database in PostgreSQL, or its number in Redis. */
  readonly database?: string;
  /** When to use TLS. Used only by PostgreSQL. Default: only if `tls` is true */
  readonly sslMode?: SslMode;
  /** The file with the authorities that may sign PostgreSQL's certificate. Default: those that Node.js trusts */
  readonly sslRootCert?: string;
  /**
   * True if clients share PostgreSQL sessions through a connection pooler, such as PgBouncer in transaction mode.
   * Clients must then not change session settings. Default: false
   */
  readonly sharesSessions?: boolean;
  /** PostgreSQL table in which the lock `postgres-lease` stores its leases. Default: lockbench_lease */
  readonly leaseTable?: string;
  /** On the user's PostgreSQL: the highest ID of a table when the run began. */
  readonly lastRelationId?: number;
  /** On the user's PostgreSQL: the connections that the tests of one adapter may take. Default: no limit */
  readonly testConnections?: number;
  /**
   * The Redis sentinels that monitor this primary. Clients ask them for the current address, because a failover makes
   * another server the primary.
   */
  readonly sentinel?: SentinelRole;
  /** With `--zones`: the round trip in ms to the farthest zone. Clients fit their own timeouts to it. */
  readonly farthestZoneMs?: number;
}

export interface SentinelRole {
  readonly masterName: string;
  readonly sentinels: readonly NodeEndpoint[];
  /**
   * Maps each address that a sentinel may report to the index of the server. This is needed because sentinels and
   * lockbench may use different addresses for the same server.
   */
  readonly addresses: readonly ServerAddress[];
}

export interface ServerAddress {
  readonly host: string;
  readonly port: number;
  readonly node: number;
}

export const hostAndPortOf = ({ host, port }: Endpoint): { host: string; port: number } => ({ host, port });

/**
 * Maps each `host:port` that a sentinel may report to the address in `endpoints`. A client with this map stays inside
 * the proxies that add latency and network faults.
 */
export function reportedAddresses({ addresses }: SentinelRole, endpoints: readonly Endpoint[]) {
  const known = addresses.filter(({ node }) => node < endpoints.length);
  return Object.fromEntries(known.map(({ host, port, node }) => [`${host}:${port}`, hostAndPortOf(endpoints[node])]));
}

/** Values of PostgreSQL's `sslmode`. They mean the same as for `psql`. `no-verify` is node-postgres's `require`. */
export const sslModes = ['disable', 'allow', 'prefer', 'require', 'no-verify', 'verify-ca', 'verify-full'] as const;
export type SslMode = (typeof sslModes)[number];

/**
 * Returns the TLS option for Server Name Indication (SNI). Empty for an IP address, because SNI allows only host names.
 */
export function serverNameOption(host: string): { readonly servername?: string } {
  return isIP(host) === 0 ? { servername: host } : {};
}

/** Makes lockbench mask the passwords of these servers in all output, and leave their hosts readable in errors. */
export function rememberPasswords(endpoints: readonly NodeEndpoint[]): void {
  for (const { host, password, sentinel } of endpoints) {
    rememberHost(host);
    rememberPassword(password);
    rememberPasswords(sentinel?.sentinels ?? []);
  }
}
