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
   * Returns whether this server has a record that the named lock is held.
   * @param token Counts only the holder with this owner token, if the server stores tokens. Null counts any holder.
   */
  storesLock(name: string, token: string | null, admin: Admin): Promise<boolean>;
  /** Returns the version of the server, and the settings that affect performance or durability. */
  facts(admin: Admin): Promise<Omit<ServerFacts, 'name'>>;
  /** Returns the CPU time in ms that the server has used since its start. NaN if the server does not report it. */
  cpuMs(admin: Admin): Promise<number>;
  /** Returns the server's limits and rounding for lease durations. Missing if it grants every duration as requested. */
  leaseRules?(admin: Admin): Promise<LeaseRules>;
  /** Returns whether this server is the leader of its cluster. Only etcd and ZooKeeper have a leader. */
  leads?(admin: Admin): Promise<boolean>;
  /**
   * Starts to watch a server for restarts and for data that other programs delete.
   * @param key Name for a test key, whose disappearance reveals data loss. PostgreSQL does not use it.
   */
  openChangeDetector(key: string, admin: () => Promise<Admin>): Promise<ChangeDetector>;
  /**
   * Returns the keys on the server that start with `prefix`. PostgreSQL locks have no keys, so their descriptions are
   * returned instead. Rejects with NO_PERMISSION if the server does not allow the search.
   */
  keysWith(prefix: string, admin: Admin): Promise<readonly string[]>;
  /** Deletes the keys that start with `prefix`. Rejects with NO_PERMISSION if the server forbids this. */
  removeKeysWith(prefix: string, admin: Admin): Promise<void>;
}

export interface Disturbances {
  /** Events during the run that make its results invalid. Example: "primary was restarted" */
  readonly changes: readonly string[];
  /**
   * Events that may explain why a lock failed, without being the lock's fault. Example: "primary did not answer for 2.5
   * s"
   */
  readonly doubts: readonly string[];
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
