/**
 * A ZooKeeper session. If the connection is lost, the session continues on the next server. Only a server can decide
 * that the session has expired.
 */
import { after, backgroundDelay } from '../../base/clock.js';
import { atTurnEnd } from '../../base/event-loop-turn.js';
import {
  LockbenchError,
  type SessionEvent,
  type Znode,
  type ZookeeperAnswer,
  type ZookeeperFailure,
  type ZookeeperSession,
} from '../../contract/index.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { downFailure } from '../shared/failures.js';
import type { Meter } from '../shared/client.js';
import { ZookeeperConnection } from './zookeeper-connection.js';
import { SessionHeartbeat } from './zookeeper-heartbeat.js';
import {
  isProhibited,
  noIdentity,
  ops,
  readChildren,
  readCreated,
  readNode,
  requests,
  type SessionCredentials,
  type Op,
} from './zookeeper-wire.js';

export interface SessionSettings {
  readonly endpoints: readonly NodeEndpoint[];
  readonly first: number;
  readonly timeoutMs: number;
  /** Timeout in ms for one connection attempt, including the handshake. */
  readonly connectTimeoutMs: number;
  /** An existing session to continue. Default: a new session */
  readonly identity?: SessionCredentials;
  readonly meter: Meter;
  failed(node: number, code: 'DOWN' | 'RESET' | 'TIMEOUT'): void;
  /** Called if a server refuses a request because of an ACL, a quota, a required login or read-only mode. */
  prohibited?(node: number, failure: ZookeeperFailure): void;
}

/**
 * Timeout in ms for the first connection attempt to each server. Short, because the session could expire while the
 * client waits for a server that does not answer.
 */
const firstAttemptMs = 150;
/** A new session needs a round trip to a follower, and two between that follower and the leader. */
const tripsToOpen = 3;
/** Pause in ms after the client has tried all servers without success. */
const retryMs = 25;
const closeLimitMs = 500;
const noZxid = Buffer.alloc(8);

export class ZkSession implements ZookeeperSession {
  #identity: SessionCredentials;
  #connection: ZookeeperConnection | null = null;
  #connected = false;
  #expired = false;
  /** True after `close` was called, even if the server has not confirmed it yet. */
  #closing = false;
  #current: number;
  #attempts = 0;
  #downReason = 'not connected yet';
  #lastZxid: Buffer = noZxid;
  readonly #pulse: SessionHeartbeat;
  readonly #watches = new Map<string, Set<() => void>>();
  readonly #listeners = new Set<(event: SessionEvent) => void>();

  constructor(private readonly settings: SessionSettings) {
    this.#identity = settings.identity ?? noIdentity;
    this.#pulse = new SessionHeartbeat(settings.timeoutMs, {
      lapsed: () => this.#emit('lapsed'),
      heartbeatDue: () => this.#connection?.sendHeartbeat(),
      silent: (forMs) => this.#connection?.end(`ZooKeeper did not reply for ${Math.round(forMs)} ms`),
    });
    this.#current = settings.first % settings.endpoints.length;
    this.#connect();
  }

  get id(): string {
    return this.#identity.id.toString('hex');
  }

  get timeoutMs(): number {
    return this.#pulse.timeoutMs;
  }

  get state(): ZookeeperSession['state'] {
    return this.#expired ? 'expired' : this.#connected ? 'connected' : 'disconnected';
  }

  get validUntilMs(): number {
    return this.#pulse.validUntilMs;
  }

  /** Resolves when the session is connected. After `limitMs` without a connection, closes the session and rejects. */
  async ready(limitMs: number): Promise<void> {
    if (this.#connected) return;
    const settled = new Promise<void>((resolve) => this.#listeners.add(() => resolve()));
    await Promise.race([settled, backgroundDelay(limitMs)]);
    if (this.#connected) return;
    this.abandon();
    throw new LockbenchError('UNREACHABLE', `cannot open a ZooKeeper session: ${this.#downReason}`);
  }

  create(
    path: string,
    kind: 'persistent' | 'ephemeral-sequential',
    timeoutMs: number,
  ): Promise<ZookeeperAnswer<Znode>> {
    return this.#request(ops.create, requests.create(path, kind), timeoutMs, readCreated);
  }

  children(path: string, timeoutMs: number): Promise<ZookeeperAnswer<readonly string[]>> {
    return this.#request(ops.children, requests.children(path), timeoutMs, readChildren);
  }

  get(path: string, onChange: (() => void) | null, timeoutMs: number): Promise<ZookeeperAnswer<Znode>> {
    return this.#request(ops.get, requests.get(path, onChange !== null), timeoutMs, (frame) => {
      // Registers the listener synchronously, because the server's next message may already be the watch event.
      if (onChange !== null) this.#watch(path, onChange);
      return readNode(path, frame);
    });
  }

  forget(path: string, onChange: () => void): void {
    const watchers = this.#watches.get(path);
    if (watchers?.delete(onChange) === true && watchers.size === 0) this.#watches.delete(path);
  }

  delete(path: string, timeoutMs: number): Promise<ZookeeperAnswer<null>> {
    return this.#request(ops.delete, requests.delete(path), timeoutMs, () => null);
  }

  sync(path: string, timeoutMs: number): Promise<ZookeeperAnswer<null>> {
    return this.#request(ops.sync, requests.sync(path), timeoutMs, () => null);
  }

  onEvent(listener: (event: SessionEvent) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  async close(): Promise<void> {
    if (this.#expired || this.#closing) return;
    this.#closing = true;
    const connection = this.#connection;
    if (this.#connected && connection !== null)
      await new Promise<void>((resolve) => connection.send(ops.close, requests.close(), closeLimitMs, () => resolve()));
    this.#finish();
  }

  abandon(): void {
    if (this.#expired) return;
    void this.close();
    atTurnEnd(() => this.#finish());
  }

  answered(): Promise<void> {
    return this.#connection?.settled() ?? Promise.resolve();
  }

  #request<T>(op: Op, fields: Buffer, timeoutMs: number, read: (frame: Buffer) => T): Promise<ZookeeperAnswer<T>> {
    const connection = this.#connection;
    if (connection === null || !this.#connected || this.#closing) {
      this.settings.failed(this.#current, 'DOWN');
      const refusal = this.#expired ? 'expired' : null;
      return new Promise((resolve) =>
        atTurnEnd(() => resolve({ failure: { ...downFailure(this.#downReason), refusal }, value: null })),
      );
    }
    this.settings.meter.commands += 1;
    this.settings.meter.roundTrips += 1;
    return new Promise((resolve) =>
      connection.send(op, fields, timeoutMs, (failure: ZookeeperFailure | null, frame) => {
        if (failure !== null && isProhibited(failure)) this.settings.prohibited?.(this.#current, failure);
        if (failure?.refusal === 'expired') connection.end('the ZooKeeper session has ended');
        resolve(failure === null ? { failure, value: read(frame!) } : { failure, value: null });
      }),
    );
  }

  #connect(): void {
    const { endpoints, connectTimeoutMs, timeoutMs } = this.settings;
    const node = this.#current;
    const rounds = Math.min(10, Math.floor(this.#attempts / endpoints.length));
    const share = Math.max(firstAttemptMs, Math.floor(timeoutMs / endpoints.length));
    this.#connection = new ZookeeperConnection(
      {
        endpoint: endpoints[node]!,
        identity: this.#identity,
        lastZxid: this.#lastZxid,
        sessionTimeoutMs: this.settings.timeoutMs,
        openLimitMs:
          Math.min(connectTimeoutMs, share, firstAttemptMs * 2 ** rounds) +
          tripsToOpen * (endpoints[node].farthestZoneMs ?? 0),
      },
      {
        opened: (session, sentMs) => this.#opened(session, sentMs),
        heard: (zxid) => this.#heard(zxid),
        confirmed: (sentMs) => this.#pulse.confirmed(sentMs),
        changed: (path) => this.#changed(path),
        failed: (code) => this.settings.failed(node, code),
        closed: (reason) => this.#lost(reason),
      },
    );
  }

  #opened(session: SessionCredentials & { readonly timeoutMs: number }, sentMs: number): void {
    if (session.timeoutMs <= 0) {
      this.#finish();
      return;
    }
    this.#identity = session;
    this.#connected = true;
    this.#attempts = 0;
    this.#pulse.connected(session.timeoutMs, sentMs);
    this.#emit('connected');
  }

  #heard(zxid: Buffer): void {
    if (zxid.compare(this.#lastZxid) > 0) this.#lastZxid = zxid;
    this.#pulse.heard();
  }

  #changed(path: string): void {
    const watchers = this.#watches.get(path);
    this.#watches.delete(path);
    for (const listener of watchers ?? []) listener();
  }

  #watch(path: string, listener: () => void): void {
    this.#watches.getOrInsert(path, new Set()).add(listener);
  }

  #lost(reason: string): void {
    this.#connection = null;
    this.#downReason = reason;
    const wasConnected = this.#connected;
    this.#connected = false;
    this.#pulse.disconnected();
    if (this.#expired) return;
    for (const path of this.#watches.keys()) this.#changed(path);
    if (wasConnected) this.#emit('disconnected');
    if (this.#closing) return this.#finish();
    this.#current = (this.#current + 1) % this.settings.endpoints.length;
    this.#attempts += 1;
    const reconnect = (): void => {
      if (!this.#closing && !this.#expired && this.#connection === null) this.#connect();
    };
    if (this.#attempts % this.settings.endpoints.length === 0) after(retryMs, reconnect);
    else atTurnEnd(reconnect);
  }

  #finish(): void {
    if (this.#expired) return;
    this.#expired = true;
    this.#pulse.end();
    this.#connected = false;
    this.#connection?.end('the ZooKeeper session has ended');
    for (const path of this.#watches.keys()) this.#changed(path);
    this.#emit('expired');
    this.#listeners.clear();
  }

  #emit(event: SessionEvent): void {
    for (const listener of this.#listeners) listener(event);
  }
}
