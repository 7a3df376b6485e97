import { LockbenchError, type Environment, type Reply } from '../contract/index.js';
import type { NodeEndpoint } from './endpoint.js';
import type { LeaseRules } from './lease-rules.js';

/** A connection for administration, such as reading statistics. The measured locks use other connections. */
export interface Admin {
  /** Sends a command and returns the reply. Rejects if the server reports an error or does not answer in time. */
  call(name: string, ...args: readonly (string | number)[]): Promise<Reply>;
  onLost(listener: () => void): void;
  close(): void;
}

/** Returns true if the error means "unknown command" or "permission denied". */
export function isForbidden(error: unknown): error is LockbenchError {
  return error instanceof LockbenchError && error.code === 'NO_PERMISSION';
}

/** Returns the result of a request, or null if the server forbids the request. */
export async function unlessForbidden<T>(request: Promise<T>): Promise<T | null> {
  try {
    return await request;
  } catch (error) {
    if (isForbidden(error)) return null;
    throw error;
  }
}

export type ServerFacts = Environment['servers'][number];

export interface AdminCommands {
  /** Opens a connection. `limitMs` is the timeout in ms for connecting, and for each command on the connection. */
  openAdmin(endpoint: NodeEndpoint, limitMs: number): Promise<Admin>;
  /** Rejects if the server does not answer. */
  ping(admin: Admin): Promise<unknown>;
  /**
   * Returns true if the lock `name` is held on this server.
   * @param token If set, the lock must have this owner token. Ignored if the server stores no tokens.
   */
  storesLock(name: string, token: string | null, admin: Admin): Promise<boolean>;
  /** Returns the version of the server, and the settings that affect performance or durability. */
  facts(admin: Admin): Promise<Omit<ServerFacts, 'name'>>;
  /** Returns the CPU time in ms that the server has used since its start. NaN if the server does not report it. */
  cpuMs(admin: Admin): Promise<number>;
  /**
   * Returns an id for each client connection, without those of lockbench, replicas and sentinels. Missing if they cannot
   * be listed, and for the user's servers, which have other clients too.
   */
  clientIds?(admin: Admin): Promise<readonly string[]>;
  /** Returns the server's limits and rounding for lease durations. Missing if it grants every duration as requested. */
  leaseRules?(admin: Admin): Promise<LeaseRules>;
  /** Returns whether this server is the leader of its cluster. Only etcd and ZooKeeper have a leader. */
  leads?(admin: Admin): Promise<boolean>;
  /** Sends a request that succeeds only if a leader reaches a majority of the cluster. It may read `key`. */
  askQuorum?(key: string, admin: Admin): Promise<unknown>;
  /**
   * Starts to watch a server, in order to detect restarts and deleted data.
   * @param key Name of a test key. If this key disappears, the server has lost data. Not used for PostgreSQL.
   */
  openChangeDetector(key: string, admin: () => Promise<Admin>): Promise<ChangeDetector>;
  /**
   * Returns the keys that start with `prefix`. For PostgreSQL, returns descriptions of the locks instead.
   * Rejects with NO_PERMISSION if the server forbids the search.
   */
  keysWith(prefix: string, admin: Admin): Promise<readonly string[]>;
  /** Deletes the keys that start with `prefix`. Rejects with NO_PERMISSION if the server forbids this. */
  removeKeysWith(prefix: string, admin: Admin): Promise<void>;
}

export interface Disturbances {
  /** Events during the run that make its results invalid. Example: "primary was restarted" */
  readonly changes: readonly string[];
  /** Server problems that may have caused a lock to fail. Example: "primary did not answer for 2.5 s" */
  readonly doubts: readonly string[];
  /** Changes of a primary with replicas. A load test stays valid, because the user may be running a drill. */
  readonly failovers?: readonly string[];
}

export interface DetectedChange {
  /**
   * Returns a sentence for the report, such as "primary was restarted".
   * @param server Name of the affected server.
   */
  describe(server: string): string;
  readonly kind: keyof Disturbances;
}

/** Detects whether a server was restarted, or whether other users changed its data. */
export interface ChangeDetector {
  /**
   * Checks the server, and returns the detected change or null. Rejects if the server does not answer.
   * @param isLast True for the final check, which may take longer and detect more.
   */
  look(isLast: boolean): Promise<DetectedChange | null>;
  remove(): Promise<void>;
}
