/**
 * The interface between lockbench and lock libraries from npm. lockbench creates the Redis clients for the library, and
 * counts the commands that the library sends.
 */
import type { Endpoint, LibraryClientName } from './design.js';
import type { Failure } from './redis.js';

export interface LibraryEndpoint extends Endpoint {
  readonly username?: string;
  readonly password?: string;
}

/** Options for the constructors of the Redis clients. If an option is missing, the client uses its own default. */
export interface LibraryClientOptions {
  readonly ioredis: Readonly<Record<string, unknown>>;
  readonly nodeRedis: Readonly<Record<string, unknown>>;
  /**
   * First and longest delay in ms before the client reconnects. The delay doubles after each attempt. Null for the
   * default of the client.
   */
  readonly reconnectMs: readonly [number, number] | null;
}

export interface LibraryServers {
  readonly client: LibraryClientName;
  readonly endpoints: readonly LibraryEndpoint[];
  /** Whether the servers are a Redis Cluster. Default: false */
  readonly isRedisCluster?: boolean;
  /**
   * Returns one Redis client for each server. If a server is down, its client keeps trying to connect. For a Redis
   * Cluster, returns only one client, which connects to all servers. The libraries that come with lockbench also get
   * only one client for a primary with replicas.
   */
  connect(options: LibraryClientOptions): Promise<readonly unknown[]>;
  failedCommands(): readonly number[];
  /**
   * Counts the NOSCRIPT replies from a Redis Cluster. A Cluster client can send SCRIPT LOAD to a primary that does not
   * own the script's key, so reloading the script may not help.
   */
  misplacedScripts?(): number;
  answered(): Promise<void>;
  /** Converts an error of the Redis client to a `Failure`. Returns null for all other errors. */
  failureOf(error: unknown): Failure | null;
  /** Converts a time of `Date.now()` to the clock of `StrategyEnv.nowMs`. */
  monotonicMs(epochMs: number): number;
}
