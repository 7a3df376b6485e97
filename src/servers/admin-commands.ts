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

/** Returns whether a server has refused a request, because it lacks the command or the user lacks a permission. */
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
   * Returns whether a client holds the lock with this name, according to this server. If the server stores the tokens
   * of the holders, only the holder with `token` counts. If `token` is null, every holder counts.
   */
  storesLock(name: string, token: string | null, admin: Admin): Promise<boolean>;
  /** Returns the version of the server, and the settings that affect performance or durability. */
  facts(admin: Admin): Promise<Omit<ServerFacts, 'name'>>;
  /** Returns the CPU time in ms that the server has used since its start. NaN if the server does not report it. */
  cpuMs(admin: Admin): Promise<number>;
  /** Returns how the server changes the lease that a client asks for. Missing if it grants every lease as requested. */
  leaseRules?(admin: Admin): Promise<LeaseRules>;
  /** Returns whether this server is the leader of its cluster. Only etcd and ZooKeeper have a leader. */
  leads?(admin: Admin): Promise<boolean>;
  /**
   * Starts to watch a server for restarts and for changes by other users. Most backends write the test key `key` for
   * this purpose.
   */
  openChangeDetector(key: string, admin: () => Promise<Admin>): Promise<ChangeDetector>;
  /**
   * Returns the keys on the server that start with `prefix`. PostgreSQL locks have no keys, so their descriptions are
   * returned instead. Rejects with NO_PERMISSION if the server does not allow the search.
   */
  keysWith(prefix: string, admin: Admin): Promise<readonly string[]>;
  /** Rejects with NO_PERMISSION if the server does not allow the search or the deletion. */
  removeKeysWith(prefix: string, admin: Admin): Promise<void>;
}

export interface Disturbances {
  /** Events during the run that make its results invalid. Example: "primary was restarted" */
  readonly changes: readonly string[];
  /**
   * Events that may explain why a lock failed, so that the lock design is not blamed. Example: "primary did not answer
   * for 2.5 s"
   */
  readonly doubts: readonly string[];
}

export interface DetectedChange {
  /** Returns a text for the report, such as "primary was restarted". `server`: name of the server */
  describe(server: string): string;
  readonly kind: keyof Disturbances;
}

/** Detects whether a server was restarted, or whether other users changed its data. */
export interface ChangeDetector {
  /**
   * Returns what has happened to the server, or null if nothing has changed. Rejects if the server does not answer. If
   * `isLast` is true, the check takes longer, but detects more changes.
   */
  look(isLast: boolean): Promise<DetectedChange | null>;
  remove(): Promise<void>;
}
