/**
 * Follows the renewals of one lease on several servers. The latest keys there say nothing about it, because an attempt that
 * fails also sets keys, on the servers that the holder does not have. So only keys count that were there, and now live longer.
 */
import { majorityOf, marginMs, type LockState } from './lock-state.js';
import type { Network } from './network.js';
import type { VirtualTime } from './virtual-time.js';

export class QuorumRenewal {
  /** The expiry on each server after its last command. */
  readonly #seenMs: Map<Network, number>;
  readonly #extendedMs = new Map<Network, number>();

  private constructor(
    private readonly time: VirtualTime,
    private readonly state: LockState,
  ) {
    this.#seenMs = new Map(state.servers.map((server) => [server, state.endOn(server)]));
  }

  /** Null if the lock has one server. Its expiry then shows the renewals. */
  static of(time: VirtualTime, state: LockState): QuorumRenewal | null {
    return state.servers.length > 1 ? new QuorumRenewal(time, state) : null;
  }

  /** The time until which a majority of the servers has extended the lease. 0 if there is no such majority. */
  get endMs(): number {
    const latestFirst = [...this.#extendedMs.values()].toSorted((a, b) => b - a);
    return latestFirst[majorityOf(this.state.servers.length) - 1] ?? 0;
  }

  /** Call this method after each command. `counts`: false if its sender cannot renew this lease. */
  see(server: Network, counts: boolean): void {
    const beforeMs = this.#seenMs.get(server)!;
    const endMs = this.state.endOn(server);
    this.#seenMs.set(server, endMs);
    if (counts && beforeMs > this.time.nowMs && endMs > beforeMs + marginMs) this.#extendedMs.set(server, endMs);
  }
}
