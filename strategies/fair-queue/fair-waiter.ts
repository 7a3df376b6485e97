/**
 * Tracks one attempt to get a lock that has a wait queue on each server. A waiting client does not know exactly when a
 * server granted it the lock. To be safe, it counts its lease from the last time at which it was certainly waiting.
 */
import type { Failure } from '../../src/contract/index.js';
import type { Try } from '../../src/base/retry.js';

export interface PlaceState {
  /**
   * The client's state on one server. `asked`: its lock request has no reply yet. `yielding`: it has offered the lock
   * to an earlier waiter, and that offer has no reply yet.
   */
  state: 'none' | 'asked' | 'waits' | 'holds' | 'yielding';
  /**
   * Version of this client's entry in the server's wait queue. It increases each time the client rejoins the queue, so
   * that messages about an old entry can be ignored.
   */
  place: number;
  askedMs: number;
  /** Time from which the lease is counted: the earliest time at which the server can have granted the lock. */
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
  /** Time to wait for a quorum during a split vote. After it, the client offers its partial lock to earlier waiters. */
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

  /** Records that the previous holder in this process has passed on its lock on one server. Sends no command. */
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

  /** True while the client waits for a server's reply to its offer to give the lock to an earlier waiter. */
  get yielding(): boolean {
    return this.placeStates.some(({ state }) => state === 'yielding');
  }

  /** Returns the time at which the lease ends, because the client no longer holds the lock on a quorum of servers. */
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
