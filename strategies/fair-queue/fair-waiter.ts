/**
 * Tracks one attempt to get a lock with a wait queue. The client does not know the exact time at which a server grants
 * the lock. To be safe, it assumes that the lease began at the earliest possible time.
 */
import type { Failure } from '../../src/contract/index.js';
import type { Try } from '../../src/base/retry.js';

export interface PlaceState {
  /**
   * The client's state on one server. Two states mean that a reply is pending:
   * - `asked`: the client has requested the lock.
   * - `yielding`: the client has offered its lock to a client that has waited longer.
   */
  state: 'none' | 'asked' | 'waits' | 'holds' | 'yielding';
  /**
   * Version of this client's entry in the server's wait queue. It increases each time the client rejoins the queue, so
   * that messages about an old entry can be ignored.
   */
  place: number;
  askedMs: number;
  /** Assumed start of the lease: the earliest time at which the server could have granted the lock. */
  anchorMs: number;
  failed: boolean;
  /** True if this client is certainly not in the queue of the server and does not hold the lock there. */
  clean: boolean;
  ticket: number;
  /** Token of the client directly before this one in the queue. Empty if unknown. */
  before: string;
}

export interface WaiterSpec {
  readonly key: string;
  readonly token: string;
  readonly session: string;
  readonly ttlMs: number;
  /** The client stops using the lock this long before the TTL is over, because clocks can run at different speeds. */
  readonly driftMs: number;
  readonly quorum: number;
  /** True if the client joins the queue when the lock is busy. */
  readonly waits: boolean;
  readonly deadlineMs: number;
  /** Number that sorts the queue: the waiter with the lowest ticket gets the lock first. */
  readonly ticket: number;
  /** False if this is a retry that keeps the queue number (ticket) of an earlier attempt. */
  readonly isNew: boolean;
  readonly isHeartbeat: boolean;
  readonly resolve: (outcome: Try) => void;
}

export class Waiter {
  readonly placeStates: readonly PlaceState[];
  /**
   * The client's number in the wait queues. The lowest number is served first. If the servers assign different numbers,
   * the client uses the highest.
   */
  ticket: number;
  placed: boolean;
  unanswered: number;
  settled = false;
  queued = false;
  /** True if a server did not answer a request, so the client may still be in the queue of that server. */
  doubtful = false;
  failure: Failure | null = null;
  /**
   * Start of the current split vote, in which the client holds the lock on some servers but has no quorum. Null if
   * there is no split vote.
   */
  minoritySinceMs: number | null = null;
  /** If the client holds the lock on too few servers for this long, it offers the lock to earlier waiters. */
  eventTimeoutMs = 0;
  handOverMs = 0;
  stopListening = (): void => {};

  constructor(
    readonly spec: WaiterSpec,
    servers: number,
    readonly startMs: number,
  ) {
    this.ticket = spec.ticket;
    this.placed = !spec.isNew;
    this.unanswered = servers;
    this.placeStates = Array.from({ length: servers }, () => ({
      state: 'asked',
      place: 1,
      askedMs: startMs,
      anchorMs: startMs,
      failed: false,
      clean: false,
      ticket: 0,
      before: '',
    }));
  }

  place(number: number): string {
    const { token, session, ttlMs } = this.spec;
    return `${token}:${number}:${session}:${ttlMs}`;
  }

  places(): readonly string[] {
    const most = Math.max(...this.placeStates.map(({ place }) => place));
    return Array.from({ length: most }, (_, i) => this.place(i + 1));
  }

  holds(placeState: PlaceState, sinceMs: number): void {
    placeState.state = 'holds';
    placeState.anchorMs = Math.max(placeState.anchorMs, sinceMs);
    placeState.clean = false;
  }

  /** Marks this client as the holder on one server, after a handover within this process. Sends no command. */
  inherits(server: number): void {
    this.placeStates[server].state = 'holds';
  }

  follows(holder: Waiter): boolean {
    const { token, quorum } = holder.spec;
    let count = 0;
    for (let server = 0; server < this.placeStates.length; server += 1)
      if (this.placeStates[server].before === token && holder.placeStates[server].state === 'holds') count += 1;
    return count >= quorum && !this.yielding;
  }

  waits(placeState: PlaceState, sinceMs: number): void {
    placeState.state = 'waits';
    placeState.anchorMs = Math.max(placeState.anchorMs, sinceMs);
    placeState.clean = false;
  }

  get held(): number {
    return this.#count(({ state }) => state === 'holds');
  }

  get silent(): number {
    return this.#count(({ failed }) => failed);
  }

  get stands(): boolean {
    return this.placeStates.some(({ state }) => state === 'waits');
  }

  /** True if the client has offered its lock to an earlier waiter, and a server has not replied yet. */
  get yielding(): boolean {
    return this.placeStates.some(({ state }) => state === 'yielding');
  }

  /** Returns the end of the lease. After that time, fewer than `quorum` servers may still have this client's lock. */
  validUntilMs(): number {
    const { quorum, ttlMs, driftMs } = this.spec;
    if (this.placeStates.length === 1) return this.placeStates[0].anchorMs + ttlMs - driftMs;
    const anchors = this.placeStates.filter(({ state }) => state === 'holds').map(({ anchorMs }) => anchorMs);
    return anchors.sort((a, b) => b - a)[quorum - 1] + ttlMs - driftMs;
  }

  #count(is: (placeState: PlaceState) => boolean): number {
    let count = 0;
    for (const placeState of this.placeStates) if (is(placeState)) count += 1;
    return count;
  }
}
