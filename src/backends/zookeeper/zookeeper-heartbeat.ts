/**
 * Keeps a ZooKeeper session alive, and calculates until when the session is certainly valid. Pings and reads cannot
 * prove this, because a server that is cut off from the cluster still answers them for some seconds. Each heartbeat is
 * therefore a write, which needs a majority of the servers. Source: ZooKeeper, LearnerHandler.java and
 * SessionTrackerImpl.java.
 */
import { after, nowMs } from '../../base/clock.js';
import { atTurnEnd } from '../../base/event-loop-turn.js';

/**
 * Heartbeat interval, as a fraction of the session timeout. ZooKeeper followers report session activity to the leader
 * every half tick, and a session lasts at least two ticks. With 1/4, the leader learns of each heartbeat before the
 * next one is sent.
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
  /** Earliest time for the next heartbeat. By then, the ZooKeeper leader has had time to learn of the previous one. */
  #nextMs = Infinity;
  /** Time at which the session was last asked to send a heartbeat. */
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
    // The first heartbeat can follow at once, because the server reports a handshake to the leader without delay.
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
   * Extends the time until which the session is certainly valid. Call this for each reply to a write.
   * @param sentMs The time at which the write was sent.
   */
  confirmed(sentMs: number): void {
    if (sentMs < this.#nextMs) return;
    const untilMs = this.#lastMs + this.#timeoutMs;
    this.#lastMs = sentMs;
    this.#nextMs = sentMs + this.#timeoutMs * heartbeatShare;
    const now = nowMs();
    // If this confirmation comes too late, the session may have expired in between, and its locks may be lost.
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
   * Starts the timer for the next check of the session. If this process was busy for a long time, answers may have
   * arrived in the meantime. So the check waits until Node has read these answers.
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
