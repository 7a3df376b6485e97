import type { LibraryEndpoint, PortName, TopologyKind } from '../../contract/index.js';
import type { BackendServers } from '../../servers/backend-servers.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import type { Installation } from '../../servers/install/installation.js';
import type { ClientOpener } from './client.js';

export type ServerAddress = LibraryEndpoint & { readonly database?: string; readonly sslMode?: string };

export type ParsedAddresses = { readonly endpoints: readonly NodeEndpoint[] } | { readonly problem: string };

/**
 * Describes one kind of server, such as etcd. Every command loads this description, so its large parts are imported
 * only when they are needed.
 */
export interface Backend<Name extends PortName = PortName> {
  /** The name for messages, such as "PostgreSQL". */
  readonly product: string;
  /** Help text of the option that lists the user's own servers. */
  readonly addressHelp: string;
  /** Matches the environment variables in which apps usually keep the address of such a server. */
  readonly variableNames: RegExp;
  /** Matches variables such as `DATABASE_URL`. They choose this backend only if no `variableNames` match. */
  readonly generalVariableNames?: RegExp;
  /** The topologies for a user's own lock, the default first. Default: all topologies of Redis */
  readonly ownLockTopologies?: readonly [TopologyKind, ...TopologyKind[]];
  /** Set if the servers write every change to disk, whatever `--persistence` says. */
  readonly alwaysWritesToDisk?: true;
  /** Returns an address as the usual clients expect it. `hostAndPort` is a text such as `[::1]:6379`. */
  url(address: ServerAddress, hostAndPort: string): string;
  /** Parses the option that lists the user's own servers. Redis has none, because its login is in another option. */
  parseAddresses?(text: string): ParsedAddresses;
  servers(): Promise<BackendServers>;
  client(): Promise<ClientOpener<Name>>;
  installation(): Promise<Installation>;
}
