/**
 * A ZooKeeper lock, which the client keeps as long as its session is alive. The client extends the session regularly.
 */
import type { Grant } from '../../src/contract/index.js';
import { CancelSource } from '../../src/base/cancel.js';

export class SessionLease implements Grant {
  #endedMs: number | null = null;
  readonly #loss = new CancelSource();

  constructor(
    readonly key: string,
    readonly token: string,
    readonly fence: bigint,
    readonly path: string,
    private readonly session: { readonly validUntilMs: number },
  ) {}

  get validUntilMs(): number {
    return this.#endedMs ?? this.session.validUntilMs;
  }

  onLost(listener: () => void): () => void {
    return this.#loss.onCancel(listener);
  }

  /**
   * Call this when the holder releases the lock. After that, `validUntilMs` no longer changes, and the `onLost`
   * listeners are not called.
   */
  end(): void {
    this.#endedMs ??= this.session.validUntilMs;
  }

  /**
   * Call this when the session is lost. After that, `validUntilMs` no longer changes, because a lost lock must never
   * become valid again.
   */
  lose(): void {
    if (this.#endedMs !== null) return;
    this.#endedMs = this.session.validUntilMs;
    this.#loss.cancel();
  }
}
