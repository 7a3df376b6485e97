import type { Cancel, LockbenchError, RedisNode } from '../../../contract/index.js';
import { PersistentConnection, type LinkEvents, type LinkSettings } from './link.js';
import { Pool, type BorrowedConnection } from './pool.js';
import { Subscriber, type OnMessage, type OnState } from './subscriber.js';

type IncarnationListener = (incarnation: number, up: boolean) => void;

interface OpeningEvents {
  up(): void;
  refused(error: LockbenchError): void;
}

export class ClientNode implements RedisNode {
  readonly #link: PersistentConnection;
  readonly #pool: Pool;
  readonly #subscriber: Subscriber;
  readonly #listeners = new Set<IncarnationListener>();

  constructor(
    readonly index: number,
    private readonly settings: Omit<LinkSettings, 'reconnect'>,
    opening: OpeningEvents,
  ) {
    const openBorrowed = (events: LinkEvents): PersistentConnection =>
      new PersistentConnection({ ...settings, reconnect: false }, events);
    const openSubscriber = (events: LinkEvents): PersistentConnection =>
      new PersistentConnection({ ...settings, scripts: [], reconnect: true }, events);
    this.#pool = new Pool(settings.at.name, openBorrowed);
    this.#subscriber = new Subscriber(openSubscriber, settings.meter, (failure) => this.shared.failures.add(failure));
    this.#link = new PersistentConnection(
      { ...settings, reconnect: true },
      {
        up: () => {
          this.#notifyListeners(true);
          opening.up();
        },
        down: () => this.#notifyListeners(false),
        refused: (error) => opening.refused(error),
      },
    );
  }

  get serverIndex(): number {
    return this.settings.at.serverIndex?.() ?? this.index;
  }

  get shared(): PersistentConnection['lane'] {
    return this.#link.lane;
  }

  borrow(cancel: Cancel): Promise<BorrowedConnection> {
    return this.#pool.borrow(cancel);
  }

  onIncarnation(listener: IncarnationListener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  subscribe(channel: string, onMessage: OnMessage, onState: OnState): () => void {
    return this.#subscriber.subscribe(channel, onMessage, onState);
  }

  isSubscribing(): boolean {
    return this.#subscriber.isSubscribing();
  }

  close(): void {
    this.#listeners.clear();
    this.#pool.close();
    this.#subscriber.close();
    this.#link.close();
  }

  #notifyListeners(up: boolean): void {
    for (const listener of this.#listeners) listener(this.shared.connectionNumber, up);
  }
}
