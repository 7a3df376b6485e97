/**
 * Receives pub/sub messages from one server. Uses a separate connection, because a connection with subscriptions
 * accepts no other commands. After a reconnect, subscribes to all channels again.
 */
import { atTurnEnd } from '../../../base/event-loop-turn.js';
import type { Failure } from '../../../contract/index.js';
import { serverFailure } from '../../shared/failures.js';
import type { PersistentConnection, LinkEvents } from './link.js';
import type { RoundMeter } from '../../shared/client.js';
import type { RawConnection } from './raw-connection.js';

export type OnMessage = (payload: string) => void;
export type OnState = (state: 'live' | 'gap', rejection?: Failure) => void;

/** Matches an error reply, which starts with a code in capitals. A client's own error about its connection does not. */
const errorReply = /^[A-Z]{3,} /;

interface Listener {
  readonly onMessage: OnMessage;
  readonly onState: OnState;
}

type ChannelState = 'off' | 'subscribing' | 'live' | 'unsubscribing' | 'rejected';

interface Channel {
  readonly name: string;
  readonly listeners: Set<Listener>;
  state: ChannelState;
}

export class Subscriber {
  #link: PersistentConnection | null = null;
  #connection: RawConnection | null = null;
  readonly #channels = new Map<string, Channel>();

  constructor(
    private readonly openLink: (events: LinkEvents) => PersistentConnection,
    private readonly meter: RoundMeter,
    private readonly onRejected: (failure: Failure) => void,
  ) {}

  subscribe(name: string, onMessage: OnMessage, onState: OnState): () => void {
    const channel = this.#channels.getOrInsertComputed(name, () => ({ name, listeners: new Set(), state: 'off' }));
    const listener: Listener = { onMessage, onState };
    channel.listeners.add(listener);
    // The server's permissions may have changed since it rejected an earlier listener.
    if (channel.state === 'rejected') channel.state = 'off';
    if (channel.state === 'live') {
      atTurnEnd(() => {
        if (channel.listeners.has(listener) && channel.state === 'live') onState('live');
      });
    }
    this.#link ??= this.openLink({
      up: (connection) => this.#up(connection),
      down: () => this.#down(),
      message: (from, payload) => this.#message(from, payload),
    });
    this.#updateSubscription(channel);
    return () => {
      if (channel.listeners.delete(listener)) this.#updateSubscription(channel);
    };
  }

  /** Returns whether any subscription is still waiting for the server's confirmation. */
  isSubscribing(): boolean {
    return [...this.#channels.values()].some(
      ({ listeners, state }) => listeners.size > 0 && state !== 'live' && state !== 'rejected',
    );
  }

  close(): void {
    this.#channels.clear();
    this.#connection = null;
    this.#link?.close();
  }

  #up(connection: RawConnection): void {
    this.#connection = connection;
    for (const channel of this.#channels.values()) this.#updateSubscription(channel);
  }

  #down(): void {
    this.#connection = null;
    for (const channel of this.#channels.values()) {
      const wasLive = channel.state === 'live';
      channel.state = 'off';
      if (wasLive) for (const listener of channel.listeners) listener.onState('gap');
      this.#updateSubscription(channel);
    }
  }

  #message(name: string, payload: string): void {
    for (const listener of this.#channels.get(name)?.listeners ?? []) listener.onMessage(payload);
  }

  #updateSubscription(channel: Channel): void {
    const connection = this.#connection;
    const wanted = channel.listeners.size > 0;
    if ((channel.state === 'off' || channel.state === 'rejected') && !wanted) this.#channels.delete(channel.name);
    if (connection === null || (channel.state !== 'off' && channel.state !== 'live')) return;
    if (channel.state === 'off' && wanted) {
      channel.state = 'subscribing';
      this.#request(connection, channel, connection.subscribe(channel.name), 'live');
    } else if (channel.state === 'live' && !wanted) {
      channel.state = 'unsubscribing';
      this.#request(connection, channel, connection.unsubscribe(channel.name), 'off');
    }
  }

  #request(connection: RawConnection, channel: Channel, answer: Promise<void>, then: 'live' | 'off'): void {
    this.meter.countWithoutRoundTrip();
    answer.then(
      () => {
        if (this.#connection !== connection) return;
        channel.state = then;
        if (then === 'live') for (const listener of channel.listeners) listener.onState('live');
        this.#updateSubscription(channel);
      },
      (error: unknown) => {
        // After a lost connection, there is nothing to report: all channels are subscribed again on the next one.
        if (this.#connection !== connection || !(error instanceof Error) || !errorReply.test(error.message)) return;
        this.#reject(channel, serverFailure(error.message, false));
      },
    );
  }

  #reject(channel: Channel, failure: Failure): void {
    channel.state = 'rejected';
    this.onRejected(failure);
    for (const listener of channel.listeners) listener.onState('gap', failure);
    this.#updateSubscription(channel);
  }
}
