/**
 * Extends the lease of a lock at regular intervals while the holder works. The number of extensions is limited, because
 * a holder that hangs must not keep the lock forever. Source: Redis documentation, "Distributed Locks with Redis".
 */
import type { ExtendOutcome, Grant, LockSession, StrategyEnv } from '../contract/index.js';

export interface KeepAliveLimits {
  readonly ttlMs: number;
  readonly everyMs: number;
  /** Maximum number of extensions. Infinity if the lock design has its own limit. */
  readonly maxExtensions: number;
}

export interface KeepAliveEvents {
  onSent(): void;
  /**
   * Called after each attempt to extend the lease. `outcome` is null if the attempt threw an error. Not called if the
   * lock design does not allow extensions.
   */
  onExtendResult(outcome: ExtendOutcome | null, tookMs: number): void;
  onLeaseExpired(): void;
  onError(error: unknown): void;
}

/**
 * Time between two lease extensions, as a fraction of the TTL. If one extension fails, there is still time for another
 * before the lease expires.
 */
const intervalShare = 1 / 3;
export const minExtendIntervalMs = 5;

export function extendIntervalFor(ttlMs: number): number {
  return Math.max(minExtendIntervalMs, Math.floor(ttlMs * intervalShare));
}

/**
 * Extends the lease of a lock at regular intervals. Stops if the lock is lost.
 * @returns A function that stops the extensions. It resolves with true if the lease was extended at least once.
 */
export function keepAlive(
  session: LockSession,
  grant: Grant,
  { ttlMs, everyMs, maxExtensions }: KeepAliveLimits,
  { nowMs, after }: Pick<StrategyEnv, 'nowMs' | 'after'>,
  events: KeepAliveEvents,
): () => Promise<boolean> {
  let extensions = 0;
  let stopped = session.extend === undefined;
  let extending: Promise<unknown> = Promise.resolve();
  let reporting: Promise<unknown> = Promise.resolve();
  let stopExtending = (): void => {};
  let stopWatching = (): void => {};

  const attempt = async (onSent: () => void): Promise<ExtendOutcome | null> => {
    try {
      const answer = session.extend!(grant, ttlMs);
      onSent();
      return await answer;
    } catch (error) {
      events.onError(error);
      return null;
    }
  };
  const extend = async (): Promise<void> => {
    const startMs = nowMs();
    const outcome = await attempt(() => events.onSent());
    if (outcome?.kind === 'refused') return;
    events.onExtendResult(outcome, nowMs() - startMs);
    if (outcome?.kind === 'extended') extensions += 1;
    if (outcome?.kind !== 'lost') scheduleNext(startMs);
    else stopWatching();
  };
  const scheduleNext = (sinceMs: number): void => {
    if (stopped || extensions >= maxExtensions) return;
    stopExtending = after(Math.max(0, sinceMs + everyMs - nowMs()), () => {
      extending = extend();
    });
  };
  const reportLoss = async (): Promise<void> => {
    stopExtending();
    stopped = true;
    await attempt(() => {});
    events.onLeaseExpired();
  };
  const watchExpiry = (): void => {
    if (stopped || grant.validUntilMs === Infinity) return;
    stopWatching = after(Math.max(0, grant.validUntilMs - nowMs()), () => {
      if (nowMs() < grant.validUntilMs) watchExpiry();
      else reporting = reportLoss();
    });
  };
  scheduleNext(nowMs());
  watchExpiry();
  return async () => {
    stopped = true;
    stopExtending();
    stopWatching();
    await Promise.all([extending, reporting]);
    return extensions > 0;
  };
}
