import { clientNowMs, monotonicMs } from '../../src/base/client-clock.js';
import type { LockFacts } from '../../src/contract/index.js';
import { Lease } from './lease.js';

/** The lease of a user's lock. It follows the `expiresAt` of the lock's handle, whenever the handle updates it. */
export class ModuleLease extends Lease {
  isAssumed = false;
  isRenewalAssumed = false;
  givenTtlMs: number | undefined;
  /** The value that the lock's `acquire` has returned. */
  handle: LockFacts = {};
  /** The latest `expiresAt` that was read from the handle. */
  expiresAt: number | undefined;
  /** True once the lock has reported a new end of this lease. */
  isReported = false;

  override get validUntilMs(): number {
    const { expiresAt } = this.handle;
    if (typeof expiresAt === 'number' && expiresAt !== this.expiresAt) {
      this.expiresAt = expiresAt;
      this.report(expiresAt);
    }
    return super.validUntilMs;
  }

  override set validUntilMs(ms: number) {
    super.validUntilMs = ms;
  }

  /** Applies an end that the lock reports. A time in the past means "lock lost", and must never extend the lease. */
  report(expiresAt: number): void {
    const endMs = monotonicMs(expiresAt);
    super.validUntilMs = endMs > clientNowMs() ? endMs : Math.min(endMs, super.validUntilMs);
    this.isReported = true;
    this.isAssumed = this.isRenewalAssumed = false;
  }
}
