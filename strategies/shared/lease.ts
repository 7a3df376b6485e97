import type { ExtendOutcome, Grant } from '../../src/contract/index.js';

export class Lease implements Grant {
  extensions = 0;
  isReleased = false;
  readonly fence?: bigint;
  #validUntilMs: number;
  #lost = false;
  #listener: (() => void) | null = null;
  #otherListeners: Set<() => void> | null = null;

  constructor(
    readonly key: string,
    readonly token: string,
    validUntilMs: number,
    /** Time at which the client sent its first command for this lock. */
    readonly startedMs: number,
    fence?: bigint,
  ) {
    this.#validUntilMs = validUntilMs;
    if (fence !== undefined) this.fence = fence;
  }

  get validUntilMs(): number {
    return this.#validUntilMs;
  }

  set validUntilMs(ms: number) {
    this.#validUntilMs = ms;
  }

  /**
   * Moves the end of the lease to `validUntilMs` if that is earlier. Call this if a request to extend the lease got no
   * answer: the server may have applied a new TTL that ends sooner than the old one.
   */
  shorten(validUntilMs: number): void {
    this.validUntilMs = Math.min(this.validUntilMs, validUntilMs);
  }

  /**
   * Applies the answer to a request that extends the lease to `validUntilMs`. An answer after either end is too late.
   * @param isUnclear True if the servers may have extended the lease, although they have not confirmed that in time.
   */
  settleExtension(nowMs: number, validUntilMs: number, isConfirmed: boolean, isUnclear: boolean): ExtendOutcome {
    if (isConfirmed && nowMs < Math.min(this.validUntilMs, validUntilMs)) {
      this.validUntilMs = validUntilMs;
      return { kind: 'extended', validUntilMs };
    }
    if (isUnclear && nowMs < this.validUntilMs) {
      this.shorten(validUntilMs);
      return { kind: 'unknown' };
    }
    this.lose();
    return { kind: 'lost' };
  }

  /**
   * Returns true if the lease has expired or was lost. If the lease has just expired, also calls the `onLost`
   * listeners.
   */
  isOver(nowMs: number): boolean {
    if (nowMs >= this.validUntilMs) this.lose();
    return this.#lost;
  }

  /**
   * Call this when the holder releases the lock. Removes the `onLost` listeners, because a released lock cannot be
   * lost.
   */
  letGo(): void {
    this.isReleased = true;
    this.#removeListeners();
  }

  onLost(listener: () => void): () => void {
    if (this.isReleased) return () => {};
    if (this.#lost) {
      listener();
      return () => {};
    }
    if (this.#listener === null) {
      this.#listener = listener;
      return () => {
        if (this.#listener === listener) this.#listener = null;
      };
    }
    this.#otherListeners ??= new Set();
    this.#otherListeners.add(listener);
    return () => this.#otherListeners?.delete(listener);
  }

  /** Returns whether the lock was already released or lost, or its lease has expired. */
  hasEnded(nowMs: number): boolean {
    return this.isReleased || this.#lost || nowMs >= this.validUntilMs;
  }

  lose(): void {
    if (this.#lost) return;
    this.#lost = true;
    this.#listener?.();
    for (const listener of this.#otherListeners ?? []) listener();
    this.#removeListeners();
  }

  #removeListeners(): void {
    this.#listener = null;
    this.#otherListeners = null;
  }
}

export function letGo(grant: Grant): void {
  if (grant instanceof Lease) grant.letGo();
}

/** The option `maxExtensions`, which limits `Lease.extensions`. */
export const maxExtensionsOption = {
  kind: 'integer',
  default: 10,
  min: 0,
  max: 1_000_000,
  help: 'maximum number of renewals per lease',
} as const;
