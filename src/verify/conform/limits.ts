import { after } from '../../base/clock.js';

export const limits = {
  /** Default lease time of a lock. It is long enough that a lock does not expire while a test case uses it. */
  leaseMs: 5_000,
  /** Extra time that is added to the time limit of each call, because the machine may be slow. */
  spareMs: 1_000,
  /** Assumed timeout of a server request, if the lock has no option that sets this timeout. */
  unknownAnswerMs: 1_000,
  openMs: 5_000,
  quiesceMs: 5_000,
  closeMs: 1_000,
  /** Maximum time to wait for slow events, such as a reconnection or the expiry of a lock. */
  eventuallyMs: 5_000,
  caseMs: 45_000,
  /**
   * The child process regularly sends a heartbeat. If none arrives for this time, its event loop is considered blocked.
   */
  silenceMs: 6_000,
  heartbeatMs: 1_000,
  startMs: 60_000,
} as const;

/**
 * Returns the result of `promise`. Rejects with the error from `late` if `promise` does not settle within `ms`
 * milliseconds.
 */
export function within<T>(promise: Promise<T>, ms: number, late: () => Error): Promise<T> {
  return new Promise((resolve, reject) => {
    const stopTimer = after(ms, () => reject(late()));
    promise
      .then(resolve, reject)
      .finally(stopTimer)
      .catch(() => {});
  });
}
