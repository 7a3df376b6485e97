/**
 * Keeps a connection to one server open. Reconnects if the connection is lost, or if another server becomes the
 * primary.
 */
import { after } from '../../../base/clock.js';
import type { Failure, LockbenchError, ScriptDecl } from '../../../contract/index.js';
import type { NodeEndpoint } from '../../../servers/endpoint.js';
import { performHandshake, type RoleAddress } from './handshake.js';
import { LockConnection } from './lock-connection.js';
import type { RoundMeter } from '../../shared/client.js';
import type { RawConnection, RawConnectionEvents } from './raw-connection.js';

const firstBackoffMs = 10;
const maxBackoffMs = 500;

export interface LinkSettings {
  readonly connectRaw: (endpoint: NodeEndpoint, connectTimeoutMs: number, events: RawConnectionEvents) => RawConnection;
  readonly at: RoleAddress;
  readonly connectTimeoutMs: number;
  readonly scripts: readonly ScriptDecl[];
  readonly meter: RoundMeter;
  /** If true, connects again after a lost connection or a failed attempt. */
  readonly reconnect: boolean;
  /** True if the address can move to a new primary, while old connections stay open. Default: false */
  readonly canMove?: boolean;
}

export interface LinkEvents {
  up?(connection: RawConnection): void;
  down?(reason: string): void;
  failed?(reason: string): void;
  refused?(error: LockbenchError): void;
  message?(channel: string, payload: string): void;
}

export class PersistentConnection {
  readonly lane: LockConnection;
  #connection: RawConnection | null = null;
  #endpoint: NodeEndpoint | null = null;
  /** Number of the latest connection attempt. Events of older connections are ignored. */
  #attempts = 0;
  #backoffMs = firstBackoffMs;
  #stopTimer: () => void = () => {};
  #closed = false;
  #probe: PersistentConnection | null = null;
  readonly #stopListening: () => void;

  constructor(
    private readonly settings: LinkSettings,
    private readonly events: LinkEvents,
  ) {
    this.lane = new LockConnection(settings.meter, (failure) => this.#handleFailure(failure));
    this.#stopListening = settings.at.onMove(() => this.#reconnectElsewhere());
    this.#connect();
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#stopListening();
    this.#disconnect();
    this.lane.close('closed');
  }

  #connect(): void {
    const { connectRaw, at, connectTimeoutMs } = this.settings;
    this.#attempts += 1;
    const attempt = this.#attempts;
    const endpoint = (this.#endpoint = at.now());
    if (endpoint === null) {
      this.#stopTimer = after(0, () => this.#handleLoss(`no sentinel has reported the address of ${at.name} yet`));
      return;
    }
    const ifCurrent = (then: () => void): void => {
      if (attempt === this.#attempts) then();
    };
    this.#stopTimer = after(connectTimeoutMs, () =>
      this.#handleLoss(`the server did not accept the connection within ${connectTimeoutMs} ms`),
    );
    this.#connection = connectRaw(endpoint, connectTimeoutMs, {
      opened: () => ifCurrent(() => this.#startHandshake(attempt)),
      closed: (reason) => ifCurrent(() => this.#handleLoss(reason)),
      message: (channel, payload) => ifCurrent(() => this.events.message?.(channel, payload)),
    });
  }

  #startHandshake(attempt: number): void {
    const connection = this.#connection!;
    performHandshake(connection, this.#endpoint!, this.settings, {
      ready: () => {
        if (attempt === this.#attempts) this.#useConnection(connection);
      },
      failed: (reason) => {
        if (attempt === this.#attempts) this.#handleLoss(reason);
      },
      refused: (error) => {
        if (attempt !== this.#attempts) return;
        this.#handleLoss(error.message);
        this.events.refused?.(error);
      },
    });
    connection.flush();
  }

  #useConnection(connection: RawConnection): void {
    this.#stopTimer();
    this.#backoffMs = firstBackoffMs;
    this.lane.attach(connection);
    this.events.up?.(connection);
  }

  #handleFailure({ code }: Failure): void {
    if (this.settings.canMove !== true || !this.lane.up) return;
    if (code === 'READONLY') this.#reconnectIf(() => true, 'the server has become a replica');
    if (code === 'TIMEOUT' && this.settings.reconnect) this.#probe ??= this.#openProbe();
  }

  /**
   * Leaves a silent connection only if a new one gets answers. A server that is only slow must get a release on the same
   * connection as its acquire, or it could run them in the wrong order.
   */
  #openProbe(): PersistentConnection {
    const up = (): void => {
      this.#closeProbe();
      this.#reconnectIf(() => this.lane.hasOverdueReply, 'the connection is unresponsive, but a new one works');
    };
    return new PersistentConnection({ ...this.settings, reconnect: false }, { up, failed: () => this.#closeProbe() });
  }

  #closeProbe(): void {
    this.#probe?.close();
    this.#probe = null;
  }

  /** Decides after the replies that have arrived already are read. */
  #reconnectIf(isNeeded: () => boolean, reason: string): void {
    const attempt = this.#attempts;
    after(0, () => {
      if (attempt === this.#attempts && isNeeded()) this.#handleLoss(reason);
    });
  }

  #reconnectElsewhere(): void {
    this.#backoffMs = firstBackoffMs;
    this.#handleLoss(`the sentinels reported a new address for ${this.settings.at.name}`);
  }

  #handleLoss(reason: string): void {
    const wasUp = this.lane.up;
    this.#disconnect();
    this.lane.detach(reason);
    if (this.settings.reconnect && !this.#closed) {
      this.#stopTimer = after(this.#backoffMs, () => this.#connect());
      this.#backoffMs = Math.min(maxBackoffMs, this.#backoffMs * 2);
    }
    if (wasUp) this.events.down?.(reason);
    if (!wasUp || !this.settings.reconnect) this.events.failed?.(reason);
  }

  #disconnect(): void {
    this.#attempts += 1;
    this.#stopTimer();
    this.#closeProbe();
    const connection = this.#connection;
    this.#connection = null;
    connection?.destroy();
  }
}
