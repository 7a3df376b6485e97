/**
 * Additional connections to one server, for commands that block their connection, such as WAIT. Connections are opened
 * when they are needed, and reused.
 */
import { LockbenchError, type Cancel, type RedisConnection } from '../../../contract/index.js';
import { BorrowQueue } from '../../shared/borrow-queue.js';
import { PersistentConnection, type LinkEvents } from './link.js';

/** Maximum number of additional connections to one server, including those that are being opened. */
export const maxBorrowed = 64;

export interface BorrowedConnection {
  readonly lane: RedisConnection;
  giveBack(): void;
}

export class Pool {
  readonly #links = new Set<PersistentConnection>();
  readonly #idle: PersistentConnection[] = [];
  readonly #borrowers = new BorrowQueue<BorrowedConnection>((reason) => this.#unavailable(reason));
  #opening = 0;
  #closed = false;

  constructor(
    private readonly nodeName: string,
    private readonly openLink: (events: LinkEvents) => PersistentConnection,
  ) {}

  borrow(cancel: Cancel): Promise<BorrowedConnection> {
    if (this.#closed) return Promise.reject(this.#unavailable('closed'));
    const loan = this.#borrowers.wait(cancel);
    this.#serve();
    return loan;
  }

  close(): void {
    this.#closed = true;
    this.#borrowers.rejectAll(this.#unavailable('closed'));
    for (const link of this.#links) link.close();
    this.#links.clear();
    this.#idle.length = 0;
  }

  #loan(link: PersistentConnection): BorrowedConnection {
    let isBorrowed = true;
    return {
      lane: link.lane,
      giveBack: () => {
        if (!isBorrowed) return;
        isBorrowed = false;
        if (link.lane.up && link.lane.unansweredCount === 0) this.#idle.push(link);
        else this.#discard(link);
        this.#serve();
      },
    };
  }

  #serve(): void {
    this.#borrowers.serve(() => {
      const link = this.#idle.pop();
      return link === undefined ? null : this.#loan(link);
    });
    while (!this.#closed && this.#borrowers.size > this.#opening && this.#links.size < maxBorrowed) this.#open();
  }

  #open(): void {
    this.#opening += 1;
    let opening = true;
    const opened = (): void => {
      if (opening) this.#opening -= 1;
      opening = false;
    };
    const link = this.openLink({
      up: () => {
        opened();
        this.#idle.push(link);
        this.#serve();
      },
      failed: (reason) => {
        const wasOpening = opening;
        opened();
        this.#discard(link);
        if (wasOpening) this.#borrowers.rejectFirst(this.#unavailable(reason));
        this.#serve();
      },
    });
    this.#links.add(link);
  }

  #discard(link: PersistentConnection): void {
    this.#links.delete(link);
    const at = this.#idle.indexOf(link);
    if (at >= 0) this.#idle.splice(at, 1);
    link.close();
  }

  #unavailable(reason: string): LockbenchError {
    return new LockbenchError('UNREACHABLE', `lockbench cannot get another connection to ${this.nodeName}: ${reason}`);
  }
}
