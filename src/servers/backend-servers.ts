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
  /** Searches for the server program on this machine. If it is not found, `missing` contains the error text. */
  findProcesses(persistence: Persistence): Processes | { readonly missing: string };
  containers(settings: Pick<ServerSettings, 'image' | 'persistence'>): Containers;
  /**
   * Waits until the servers can work together, for example until all replicas are connected to the primary.
   * @param areNew True if lockbench has just started the servers, false if they are the user's.
   */
  settle?(fleet: Fleet, areNew: boolean): Promise<void>;
  /** Makes the first server the leader of a new cluster. */
  leadFromFirst?(fleet: Fleet, peers: Peers): Promise<void>;
  /**
   * Checks that user-provided servers have the expected roles, such as primary and replica. An implementation may write
   * only test keys, and only under lockbench's key prefix.
   */
  verify?(fleet: Fleet, sentinels: Fleet, settings: ServerSettings): Promise<void>;
  /**
   * Inspects a user-provided server, for example to detect a connection pooler, and adds the results to its endpoint.
   * Rejects if the selected locks cannot work on this server.
   */
  inspect?(endpoint: NodeEndpoint, settings: ServerSettings): Promise<NodeEndpoint>;
  roleOf?(sentinels: Fleet, fleet: Fleet): Promise<SentinelRole>;
  /**
   * Returns a watcher that warns the user about other lockbench processes on the same servers.
   * Returns null if the callback `settings.note` is not set.
   */
  watchOtherRuns?(settings: ServerSettings): { join(fleet: Fleet): Promise<void>; close(): void } | null;
  unavailable(details: string): LockbenchError;
}

/** Routes the connections between servers through TCP proxies. Servers are given by their index. */
export interface Peers {
  /** True if every connection must pass a proxy. False if a fault only needs to isolate a follower of ZooKeeper. */
  readonly hasZones: boolean;
  /**
   * Returns the address of a new proxy, through which the server `from` reaches the server `to` at `upstream`.
   * @param redials How often `from` would repeat a refused connection. The proxy must do that in its place.
   */
  relay(from: number, to: number, upstream: Endpoint, redials: number): Promise<Endpoint>;
  /**
   * Like `relay` for each pair, if a server tells its peers its own address. Returns `[from][to]`.
   * @param encode Returns an address as it appears in the first message, in which the proxy replaces it by its own.
   */
  proxyPairs(upstreams: readonly Endpoint[], encode: (address: Endpoint) => string): Promise<readonly Endpoint[][]>;
  /** Returns one address for each server, for products in which all peers must use the same one. */
  share(upstreams: readonly Endpoint[], callers: Callers): Promise<readonly Endpoint[]>;
  /** Resets all connections between the servers. */
  reset(): Promise<void>;
}

/** Tells a shared proxy which server is calling. */
export interface Callers {
  readonly by: 'source address' | 'HTTP header';
  /** Returns the address or the header line that identifies a server. `shared` is the address of its own proxy. */
  markOf(server: number, shared: Endpoint): string;
}

export interface Processes {
  readonly adminCommands: AdminCommands;
  /**
   * Returns how to start each server: one program for each entry of `roles`, in the same order.
   * @param peers Default: the servers connect to each other directly
   */
  programs(roles: readonly Role[], runFolder: string, peers?: Peers): Promise<readonly ServerProgram[]>;
}

export interface Containers {
  readonly adminCommands: AdminCommands;
  readonly image: string;
  /** Hint for error messages on how to choose another Docker image. Example: "To use another image, set --image" */
  readonly otherImage: string;
  /** Port on which the server listens inside the container. */
  readonly port: number;
  readonly login?: Pick<NodeEndpoint, 'username' | 'password' | 'database'>;
  /** True if the image cannot start as a replica. Default: false */
  readonly lacksReplicas?: boolean;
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
  /** Controls when the servers save their data to disk. Does not affect external servers. */
  readonly persistence: Persistence;
  /** Replaces `persistence` for PostgreSQL in `ServerHosts`. Default: the same for all backends */
  readonly postgresPersistence?: Persistence | undefined;
  /**
   * For each backend, the addresses of servers that the user has already started. lockbench starts the servers of the
   * other backends itself.
   */
  readonly external?: Addresses<NodeEndpoint>;
  readonly keyPrefix: string;
  /** Additional key prefixes, such as "mutex:lockbench:". Some lock libraries put their own prefix before ours. */
  readonly otherKeyPrefixes?: readonly string[];
  /** Key prefixes that all lockbench processes have in common. Used to detect another lockbench on the same servers. */
  readonly sharedKeyPrefixes?: readonly string[];
  /**
   * Describes the benchmark's clients: how many there are, and which locks they use.
   * Used, for example, to check PostgreSQL's connection limit. Default: no clients
   */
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
 * Returns true if the benchmark uses a built-in lock on this backend. Only then must lockbench's credentials allow
 * writes, because a user's lock may have its own credentials.
 */
export function hasBuiltInLock({ clients }: ServerSettings, name: BackendName): boolean {
  return clients?.strategies.some(({ backend, file = null }) => backend === name && file === null) ?? false;
}
