import type {
  Addresses,
  BackendName,
  Endpoint,
  LockbenchError,
  Persistence,
  Plan,
  ServersKind,
  StrategyPlan,
} from '../contract/index.js';
import type { AdminCommands } from './admin-commands.js';
import type { NodeEndpoint, SentinelRole } from './endpoint.js';
import type { Fleet } from './fleet.js';
import type { Role } from './roles.js';
import type { ServerProgram } from './server-process.js';

export interface BackendServers {
  /** The command-line option for the addresses of external servers, such as "--etcd". */
  readonly option: string;
  readonly adminCommands: AdminCommands;
  /**
   * Searches for the server program on this machine. If there is none, returns `missing`, a text for the error message.
   */
  findProcesses(persistence: Persistence): Processes | { readonly missing: string };
  containers(settings: Pick<ServerSettings, 'image' | 'persistence'>): Containers;
  /** Waits until the servers can work together, for example until all replicas are connected to the primary. */
  settle?(fleet: Fleet): Promise<void>;
  /**
   * Checks that external servers have the expected roles, such as "primary" and "replica". May write only test keys
   * under the key prefix of the run.
   */
  verify?(fleet: Fleet, sentinels: Fleet, settings: ServerSettings): Promise<void>;
  /**
   * Finds out how clients must use an external server, and returns its endpoint with this information. Rejects if the
   * locks of this run cannot use the server.
   */
  inspect?(endpoint: NodeEndpoint, settings: ServerSettings): Promise<NodeEndpoint>;
  roleOf?(sentinels: Fleet, fleet: Fleet): Promise<SentinelRole>;
  /**
   * Shows a message if another lockbench run uses the same servers. Returns null if `settings.note` is missing, because
   * there is then no way to show a message.
   */
  watchOtherRuns?(settings: ServerSettings): { join(fleet: Fleet): Promise<void>; close(): void } | null;
  unavailable(details: string): LockbenchError;
}

/**
 * Starts a relay between two servers of a cluster. `upstream` is the address of the server with the index `to`. Returns
 * the address to which the server with the index `from` must connect.
 */
export type RelayPeers = (from: number, to: number, upstream: Endpoint) => Promise<Endpoint>;

export interface Processes {
  readonly adminCommands: AdminCommands;
  /**
   * Returns how to start each server: one program for each role in `roles`, in the same order. With `relayPeers`, the
   * servers of a ZooKeeper cluster connect to each other through relays.
   */
  programs(roles: readonly Role[], runFolder: string, relayPeers?: RelayPeers): Promise<readonly ServerProgram[]>;
}

export interface Containers {
  readonly adminCommands: AdminCommands;
  readonly image: string;
  /**
   * Text for error messages that tells the user how to choose another image. Example: "BENCH_ETCD_IMAGE names another"
   */
  readonly otherImage: string;
  /** Port on which the server listens inside the container. */
  readonly port: number;
  readonly login?: Pick<NodeEndpoint, 'username' | 'password' | 'database'>;
  container(role: Role, roles: readonly Role[]): ContainerOptions;
}

interface ContainerOptions {
  readonly command?: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
  /**
   * The server is ready when `line` has appeared `times` times in its log. Default: the server is ready when its port
   * is open
   */
  readonly readyLine?: readonly [line: RegExp, times: number];
}

export function hostNameOf({ name }: Role): string {
  return name.replaceAll(' ', '-');
}

export interface ServerSettings {
  readonly kind: ServersKind;
  /** Docker image for servers that run in containers. */
  readonly image: string;
  /** When the servers save their data to disk. External servers keep their own settings. */
  readonly persistence: Persistence;
  /**
   * For each backend, the addresses of servers that the user has already started. lockbench starts the servers of the
   * other backends itself.
   */
  readonly external?: Addresses<NodeEndpoint>;
  readonly keyPrefix: string;
  /**
   * `keyPrefix` as it appears on the server if a lock library adds its own text before each key. Example:
   * "mutex:lockbench:"
   */
  readonly otherKeyPrefixes?: readonly string[];
  /**
   * Prefixes of all keys that lockbench writes, in this run and in other runs. Used to find other runs on the same
   * servers.
   */
  readonly sharedKeyPrefixes?: readonly string[];
  /** The clients of this run. PostgreSQL needs a connection for each of them. Default: no clients */
  readonly clients?: Pick<Plan, 'workers' | 'contenders'> & {
    readonly ttlMs?: number;
    readonly strategies: readonly (Pick<StrategyPlan, 'backend' | 'label' | 'claims'> &
      Partial<Pick<StrategyPlan, 'name' | 'file' | 'env'>>)[];
  };
  /** Shows a message to the user, for example that another lockbench run uses the same servers. */
  readonly note?: (text: string) => void;
}

export function prefixesOf({
  keyPrefix,
  otherKeyPrefixes = [],
}: Pick<ServerSettings, 'keyPrefix' | 'otherKeyPrefixes'>): readonly string[] {
  return [keyPrefix, ...otherKeyPrefixes];
}

/**
 * Returns whether the run measures a lock of lockbench on this backend. Such a lock has the same permissions as
 * lockbench, but a user's own lock may log in by itself.
 */
export function hasBuiltInLock({ clients }: ServerSettings, name: BackendName): boolean {
  return clients?.strategies.some(({ backend, file = null }) => backend === name && file === null) ?? false;
}
