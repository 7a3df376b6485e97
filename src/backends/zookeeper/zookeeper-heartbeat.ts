/**
 * Keeps a ZooKeeper session alive, and tracks how long the session is guaranteed to stay valid. Each heartbeat is a
 * write, because a write needs a quorum. A ping would prove nothing: an isolated server still answers pings for some
 * seconds. Source: ZooKeeper, LearnerHandler.java and SessionTrackerImpl.java.
 */
import { after, nowMs } from '../../base/clock.js';
import { atTurnEnd } from '../../base/event-loop-turn.js';

/**
 * Heartbeat interval, as a fraction of the session timeout. Each heartbeat must reach the ZooKeeper leader before the
 * next one is sent. That takes up to half a tick, and the session timeout is at least two ticks.
 */
export const heartbeatShare = 1 / 4;
export const silenceShare = 1 / 2;

export interface HeartbeatEvents {
  lapsed(): void;
  heartbeatDue(): void;
  silent(forMs: number): void;
}

export class SessionHeartbeat {
  #timeoutMs: number;
  #validUntilMs = -Infinity;
  #lapsed = true;
  #connected = false;
  #over = false;
  #heardMs = -Infinity;
  /** Time at which the last confirmed heartbeat was sent. A lock's own writes also count as heartbeats. */
  #lastMs = -Infinity;
  /** Earliest time for the next heartbeat. The previous heartbeat must reach the ZooKeeper leader first. */
  #nextMs = Infinity;
  /** Time of the last `heartbeatDue` event. */
  #requestedMs = -Infinity;
  #stopTimer = (): void => {};

  constructor(
    requestedTimeoutMs: number,
    private readonly events: HeartbeatEvents,
  ) {
    this.#timeoutMs = requestedTimeoutMs;
  }

  get timeoutMs(): number {
    return this.#timeoutMs;
  }

  get validUntilMs(): number {
    return this.#validUntilMs;
  }

  /**
   * Starts the heartbeats. Call this after each handshake with a server.
   * @param timeoutMs The session timeout that the server granted.
   * @param sentMs The time at which the handshake was sent.
   */
  connected(timeoutMs: number, sentMs: number): void {
    this.#timeoutMs = timeoutMs;
    this.#connected = true;
    this.#lastMs = sentMs;
    // The first heartbeat needs no delay, because the ZooKeeper leader learns of a new connection immediately.
    this.#nextMs = sentMs;
    this.heard();
    this.#check();
  }

  disconnected(): void {
    this.#connected = false;
    this.#requestedMs = -Infinity;
  }

  /** Records that the server is responding. Call this for each reply. */
  heard(): void {
    this.#heardMs = nowMs();
  }

  /**
   * Extends the session's guaranteed lifetime. Call this for each reply to a write.
   * @param sentMs The time at which the write was sent.
   */
  confirmed(sentMs: number): void {
    if (sentMs < this.#nextMs) return;
    const untilMs = this.#lastMs + this.#timeoutMs;
    this.#lastMs = sentMs;
    this.#nextMs = sentMs + this.#timeoutMs * heartbeatShare;
    const now = nowMs();
    // The reply came too late. The session may already have expired and lost its locks.
    if (now >= this.#validUntilMs) this.#reportLapse();
    this.#validUntilMs = untilMs;
    if (now < untilMs) this.#lapsed = false;
  }

  end(): void {
    this.#over = true;
    this.#stopTimer();
    this.#connected = false;
    this.#lapsed = true;
    this.#validUntilMs = Math.min(this.#validUntilMs, nowMs());
  }

  #reportLapse(): void {
    if (this.#lapsed) return;
    this.#lapsed = true;
    this.events.lapsed();
  }

  /**
   * Schedules the next session check. The check runs after Node has read the sockets, so that it sees all replies that
   * have already arrived.
   */
  #startTimer(): void {
    this.#stopTimer();
    if (this.#over) return;
    const waitMs = Math.max(1, this.#dueMs() - nowMs());
    this.#stopTimer = after(waitMs, () => atTurnEnd(() => this.#check()));
  }

  #dueMs(): number {
    const lapseMs = this.#lapsed ? Infinity : this.#validUntilMs;
    if (!this.#connected) return Math.min(lapseMs, nowMs() + this.#timeoutMs);
    return Math.min(lapseMs, this.#isWaiting ? Infinity : this.#nextMs, this.#silentMs());
  }

  /** Whether a heartbeat has been sent and is still waiting for its reply. */
  get #isWaiting(): boolean {
    return this.#requestedMs >= this.#nextMs;
  }

  #silentMs(): number {
    return this.#heardMs + this.#timeoutMs * silenceShare;
  }

  #check(): void {
    if (this.#over) return;
    const now = nowMs();
    if (now >= this.#validUntilMs) this.#reportLapse();
    if (this.#connected && now >= this.#silentMs()) this.events.silent(now - this.#heardMs);
    if (this.#connected && !this.#isWaiting && now >= this.#nextMs) {
      this.#requestedMs = now;
      this.events.heartbeatDue();
    }
    this.#startTimer();
  }
}
