/**
 * The ZooKeeper client that lock implementations use. If a request fails, the client reports whether ZooKeeper may have
 * executed the request.
 */
import type { Endpoint } from './design.js';
import type { Failure } from './redis.js';

export type ZookeeperRefusal = 'no-node' | 'node-exists' | 'not-empty' | 'expired' | 'other';

export interface ZookeeperFailure extends Failure {
  readonly refusal: ZookeeperRefusal | null;
}

export type ZookeeperAnswer<T> =
  { readonly failure: null; readonly value: T } | { readonly failure: ZookeeperFailure; readonly value: null };

export interface Znode {
  readonly path: string;
  /**
   * ID of the transaction that created the node. Every new node has a higher ID, so the ID can serve as a fencing
   * token.
   */
  readonly czxid: bigint;
  /** ID of the session that owns an ephemeral node. Null for other nodes. */
  readonly owner: string | null;
}

/**
 * Changes of a session.
 * - connected, disconnected: only the connection has changed. The session may still exist.
 * - lapsed: the servers may have ended the session, so treat all locks of the session as lost. This event can happen
 *   several times.
 * - expired: the session has ended. This is the last event.
 */
export type SessionEvent = 'connected' | 'disconnected' | 'lapsed' | 'expired';

/**
 * A ZooKeeper session. If the connection is lost, the client continues the session on another server. No request is
 * sent twice.
 */
export interface ZookeeperSession {
  /** The session ID, as 16 hexadecimal digits. */
  readonly id: string;
  /** Session timeout in ms. The servers may end the session if they receive nothing from the client for this time. */
  readonly timeoutMs: number;
  readonly state: 'connected' | 'disconnected' | 'expired';
  /**
   * The session is guaranteed to exist until this time, in ms. The client sends regular heartbeat requests. This time
   * moves forward whenever a majority of the servers confirms a heartbeat.
   */
  readonly validUntilMs: number;
  /** Creates a node without data. For a sequential node, ZooKeeper adds ten digits to `path`. */
  create(path: string, kind: 'persistent' | 'ephemeral-sequential', timeoutMs: number): Promise<ZookeeperAnswer<Znode>>;
  /** Returns the names of the child nodes, unsorted and without their path. */
  children(path: string, timeoutMs: number): Promise<ZookeeperAnswer<readonly string[]>>;
  /**
   * Reads a node, and sets a one-time watch on it. `onChange` is called when the node is changed or deleted, or when
   * the connection is lost. No watch is set if the node does not exist.
   */
  get(path: string, onChange: (() => void) | null, timeoutMs: number): Promise<ZookeeperAnswer<Znode>>;
  forget(path: string, onChange: () => void): void;
  delete(path: string, timeoutMs: number): Promise<ZookeeperAnswer<null>>;
  /**
   * Waits until the connected server has received all earlier changes. Without this call, the server could return old
   * data.
   */
  sync(path: string, timeoutMs: number): Promise<ZookeeperAnswer<null>>;
  /** Calls the listener for each event of the session. Returns a function that removes the listener. */
  onEvent(listener: (event: SessionEvent) => void): () => void;
  close(): Promise<void>;
}

export interface ZookeeperEnsemble {
  readonly nodes: number;
  readonly endpoints: readonly Endpoint[];
  /**
   * Opens a session. The servers may choose another session timeout than requested. Rejects if no server accepts the
   * session in time.
   */
  openSession(timeoutMs: number): Promise<ZookeeperSession>;
}
