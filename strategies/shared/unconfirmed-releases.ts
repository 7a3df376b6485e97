/**
 * Stores releases that a server has not confirmed, and sends them again when the server is back. Without this, the
 * locks would stay busy until their TTL is over. At most 10,000 releases are stored. If there are more, the oldest ones
 * are dropped.
 */
import type { Backlog, StrategyEnv } from '../../src/contract/index.js';

const maxUnconfirmed = 10_000;
const firstPollMs = 50;
const longestPollMs = 800;

/**
 * Result of an attempt to release a lock:
 * - `settled`: the release is confirmed or no longer needed.
 * - `dropped`: the release has failed and will not be retried.
 * - `unanswered`, `unreachable`: the release must be retried.
 */
export type Outcome = 'settled' | 'dropped' | 'unanswered' | 'unreachable';

/** Tries to release a lock. The promise is never rejected. */
export type Attempt = () => Promise<Outcome>;

export class UnconfirmedReleases {
  readonly #unconfirmed = new Map<Attempt, unknown>();
  #inFlight = 0;
  #peak = 0;
  #dropped = 0;
  #isUnreachable = false;
  #isClosed = false;
  #pollMs = firstPollMs;
  #stopPolling: (() => void) | null = null;
  #waiting: (() => void)[] = [];

  /**
   * @param timers If set, retries one stored release periodically to find out whether the server is back.
   *   Without timers, the caller must call `retry` after each reconnect.
   */
  constructor(private readonly timers: Pick<StrategyEnv, 'after'> | null = null) {}

  /** Sends a release. If this fails, the release is stored until `retry` sends it again. */
  send(attempt: Attempt, server?: unknown): Promise<Outcome> {
    this.begin(1);
    return this.finish(attempt, server);
  }

  /**
   * Registers `count` releases that the caller sends by itself, instead of through `send`.
   * Afterwards, call `end` for each successful release and `finish` for each failed one.
   */
  begin(count: number): void {
    this.#inFlight += count;
    this.#peak = Math.max(this.#peak, this.#inFlight + this.#unconfirmed.size);
  }

  end(): void {
    this.#inFlight -= 1;
    if (this.#inFlight === 0 && this.#waiting.length > 0) this.#wake();
  }

  /**
   * Runs `attempt` for a release that `begin` has counted. If the server does not confirm the release, stores it for a
   * later retry.
   */
  async finish(attempt: Attempt, server?: unknown): Promise<Outcome> {
    const outcome = await attempt();
    this.#isUnreachable = outcome === 'unreachable';
    if (outcome === 'dropped') this.#dropped += 1;
    else if (outcome !== 'settled') this.#keep(attempt, server);
    this.end();
    return outcome;
  }

  /** Sends all stored releases of a server again. Call this when the server is back. */
  retry(server?: unknown): void {
    for (const [attempt, owner] of this.#unconfirmed) {
      if (owner !== server) continue;
      this.#unconfirmed.delete(attempt);
      void this.send(attempt, server);
    }
  }

  /** Deletes all stored releases. Call this when the servers have already deleted the locks. */
  clear(): void {
    this.#unconfirmed.clear();
  }

  get isFull(): boolean {
    return this.#unconfirmed.size + this.#inFlight > maxUnconfirmed;
  }

  backlog(): Backlog {
    return { pending: this.#unconfirmed.size + this.#inFlight, peak: this.#peak, dropped: this.#dropped };
  }

  /** Waits until all releases are confirmed, except releases for unreachable servers. */
  async quiesce(): Promise<void> {
    this.#isUnreachable = false;
    while (this.#inFlight > 0 || (this.timers !== null && this.#unconfirmed.size > 0 && !this.#isUnreachable))
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
  }

  close(): void {
    this.#isClosed = true;
    this.#unconfirmed.clear();
    this.#stopPolling?.();
    this.#stopPolling = null;
    this.#wake();
  }

  #keep(attempt: Attempt, server: unknown): void {
    if (this.#isClosed) return;
    this.#unconfirmed.set(attempt, server);
    if (this.#unconfirmed.size > maxUnconfirmed) {
      const [oldest] = this.#unconfirmed.keys();
      this.#unconfirmed.delete(oldest);
      this.#dropped += 1;
    }
    this.#pollLater();
  }

  #pollLater(): void {
    if (this.timers === null || this.#unconfirmed.size === 0) return;
    this.#stopPolling ??= this.timers.after(this.#pollMs, () => void this.#poll());
  }

  async #poll(): Promise<void> {
    const [[probe, server]] = this.#unconfirmed;
    this.#unconfirmed.delete(probe);
    const isBack = (await this.send(probe, server)) === 'settled';
    this.#pollMs = isBack ? firstPollMs : Math.min(longestPollMs, this.#pollMs * 2);
    if (isBack) this.retry(server);
    this.#stopPolling = null;
    this.#pollLater();
  }

  #wake(): void {
    for (const resolve of this.#waiting.splice(0)) resolve();
  }
}
