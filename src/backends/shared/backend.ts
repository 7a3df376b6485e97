import type { LibraryEndpoint, PortName, TopologyKind } from '../../contract/index.js';
import type { BackendServers } from '../../servers/backend-servers.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import type { Installation } from '../../servers/install/installation.js';
import type { ClientOpener } from './client.js';

export type ServerAddress = LibraryEndpoint & {
  readonly database?: string;
  readonly sslMode?: string;
  readonly sslRootCert?: string;
};

export type ParsedAddresses = { readonly endpoints: readonly NodeEndpoint[] } | { readonly problem: string };

/** The time after which servers replace a silent primary or leader. Every outage of a failover rests on it. */
export interface FailureTimer {
  readonly topology: TopologyKind;
  /** The option of a lock that sets the timer. */
  readonly option: string;
  /** The default of lockbench. It is short, to keep runs short. */
  readonly defaultMs: number;
  /** Returns the shortest timer that works if the farthest zone has this round trip. Default: any timer works */
  inZonesMs?(farthestMs: number): number;
  /** The default of the product itself. Null for a hosted service, because providers differ. */
  readonly productMs: number | null;
  /** Begins a sentence that ends with the time. */
  readonly words: string;
}

/**
 * Describes one kind of server, such as etcd. The methods `servers`, `client` and `installation` import their code
 * lazily, to keep lockbench's startup fast.
 */
export interface Backend<Name extends PortName = PortName> {
  /** Product name for messages, such as "PostgreSQL". */
  readonly product: string;
  /** Help text of the command-line option for the addresses of running servers, such as `--etcd`. */
  readonly addressHelp: string;
  /**
   * Matches the names of environment variables in which apps usually keep this server's address, such as `REDIS_URL`.
   */
  readonly variableNames: RegExp;
  /** Matches generic variable names such as `DATABASE_URL`. Used only if no backend's `variableNames` match. */
  readonly generalVariableNames?: RegExp;
  /**
   * Supported server topologies for a user's lock, with the default topology first. If omitted, Redis's list applies.
   */
  readonly ownLockTopologies?: readonly [TopologyKind, ...TopologyKind[]];
  /** True if the servers write every change to disk, even with `--persistence none`. */
  readonly alwaysWritesToDisk?: true;
  /** One timer for each topology that has a failover. All of them have the same `option`. */
  readonly failureTimers?: readonly FailureTimer[];
  /** Number of clients that can be connected at once. Default: no limit */
  readonly clientLimits?: { readonly inAll: number; readonly perWorker: number };
  /**
   * Formats a server address as this product's client libraries expect it, such as `redis://127.0.0.1:6379`.
   * @param hostAndPort Host and port, with an IPv6 host already in brackets: `[::1]:6379`.
   */
  url(address: ServerAddress, hostAndPort: string): string;
  /** Parses the value of an address option such as `--etcd`. Redis omits this method, because it has its own parser. */
  parseAddresses?(text: string): ParsedAddresses;
  servers(): Promise<BackendServers>;
  client(): Promise<ClientOpener<Name>>;
  installation(): Promise<Installation>;
}
