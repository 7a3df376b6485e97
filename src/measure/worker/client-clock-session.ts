/**
 * Runs a lock with a simulated clock, so that a fault can make the clock faster or slower. Lease expiry times are
 * converted back to real time, so they can be compared between clients.
 */
import type { Grant, LockSession, StrategyEnv } from '../../contract/index.js';
import { clientNowMs, clientTimers, toRealMs } from '../../base/client-clock.js';

export function withClientClock(env: StrategyEnv): StrategyEnv {
  return { ...env, ...clientTimers, nowMs: clientNowMs };
}

class RealTimeGrant implements Grant {
  readonly key: string;
  readonly token: string;
  readonly fence?: bigint;

  constructor(readonly original: Grant) {
    this.key = original.key;
    this.token = original.token;
    if (original.fence !== undefined) this.fence = original.fence;
  }

  get validUntilMs(): number {
    return toRealMs(this.original.validUntilMs);
  }

  onLost(listener: () => void): () => void {
    return this.original.onLost(listener);
  }
}

const originalOf = (grant: Grant): Grant => (grant as RealTimeGrant).original;

export function inRealTime(session: LockSession): LockSession {
  return {
    async acquire(key, request) {
      const outcome = await session.acquire(key, request);
      return outcome.kind === 'granted'
        ? { ...outcome, grant: new RealTimeGrant(outcome.grant), decidedMs: toRealMs(outcome.decidedMs) }
        : outcome;
    },
    release: (grant) => session.release(originalOf(grant)),
    ...(session.extend === undefined
      ? {}
      : {
          async extend(grant: Grant, ttlMs: number) {
            const outcome = await session.extend!(originalOf(grant), ttlMs);
            return outcome.kind === 'extended' ? { ...outcome, validUntilMs: toRealMs(outcome.validUntilMs) } : outcome;
          },
        }),
    hasOwnConnections: session.hasOwnConnections ?? false,
    quiesce: () => session.quiesce(),
    backlog: () => session.backlog(),
    close: () => session.close(),
  };
}
