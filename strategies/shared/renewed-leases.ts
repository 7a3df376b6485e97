/**
 * Tracks the end of a lease that a user's lock renews automatically, or chooses anew for each grant. Unless the lock
 * reports its renewals, lockbench polls the expiry of the lock's Redis key.
 */
import { noCancel } from '../../src/base/cancel.js';
import type { AdapterEnv } from '../../src/contract/index.js';
import type { ModuleLease as Lease } from './module-lease.js';

/** Number of times per TTL that the expiry of the lock's Redis key is polled. */
const readsPerTtl = 5;

export class RenewedLeases {
  /** Leases that were not polled yet, by their TTL. They share a timer, so that a short job costs none of its own. */
  readonly #fresh = new Map<number, Set<Lease>>();
  /** True once the lock has reported a renewal. A later lease without such a report was then not renewed. */
  #reportsRenewals = false;

  /**
   * @param expiresInMs Returns the remaining TTL of a Redis key on each server, as PTTL does: in ms, or negative if the
   *   key is missing or has no expiry.
   */
  constructor(
    private readonly env: AdapterEnv,
    private readonly expiresInMs: (key: string) => Promise<readonly number[]>,
  ) {}

  /** Polls the expiry of the lock's key and updates `lease.validUntilMs`, until the lock is released or lost. */
  follow(lease: Lease, ttlMs: number): void {
    const group = this.#fresh.get(ttlMs) ?? this.#newGroup(ttlMs);
    group.add(lease);
  }

  forget(lease: Lease): void {
    this.#reportsRenewals ||= lease.isReported;
    for (const group of this.#fresh.values()) group.delete(lease);
  }

  #newGroup(ttlMs: number): Set<Lease> {
    const group = new Set<Lease>();
    this.#fresh.set(ttlMs, group);
    void this.env.sleep(ttlMs / readsPerTtl, noCancel).then(() => {
      this.#fresh.delete(ttlMs);
      for (const lease of group) void this.#poll(lease, ttlMs);
    });
    return group;
  }

  async #poll(lease: Lease, ttlMs: number): Promise<void> {
    for (;;) {
      // Stops if the lease has ended, for example while this process was paused. The key may have a new owner by now.
      if (lease.isReleased || lease.isOver(this.env.nowMs())) return;
      const startMs = this.env.nowMs();
      // Without the lock's Redis key, the TTL cannot be read. Assumes that the lease has just been renewed.
      const isAssumed = this.env.leaseKey == null;
      const leftMs = isAssumed ? ttlMs : await this.leftMs(lease.key);
      const hasEnded = lease.hasEnded(this.env.nowMs());
      this.#reportsRenewals ||= lease.isReported;
      if (leftMs > 0 && !hasEnded && !this.#reportsRenewals) {
        // A key that expires before the handle's `expiresAt` is a bug, which an early stop would hide.
        lease.validUntilMs = Math.max(startMs + leftMs, lease.expiresAt === undefined ? 0 : lease.validUntilMs);
        lease.isRenewalAssumed = isAssumed;
      }
      await this.env.sleep(ttlMs / readsPerTtl, noCancel);
    }
  }

  /** Returns the time that is left of a lock's lease on enough servers, or at most 0 if that is unknown. */
  async leftMs(key: string): Promise<number> {
    const times = await this.expiresInMs(this.env.leaseKey?.join(key) ?? key).catch(() => []);
    const deciding = this.env.isSharded === true ? 0 : Math.floor(times.length / 2);
    return [...times].sort((a, b) => b - a)[deciding] ?? 0;
  }
}
