/** Backward compatibility: wraps the current helper classes, so that their old method names still work. */
import type { ExtendOutcome, Grant, LockSession, RedisNode, StrategyEnv } from '../../contract/index.js';
import { keepAlive as keepLeaseAlive, type KeepAliveLimits } from '../../base/keep-alive.js';
import { FairQueue as CurrentFairQueue } from '../../../strategies/fair-queue/fair-queue.js';
import { Releases as CurrentReleases, type OnAnswer, type Release } from '../../../strategies/shared/releases.js';
import { withBothNames } from './redis-node.js';

export class FairQueue extends CurrentFairQueue {
  /** Alias for `reportHolder`, kept for backward compatibility. */
  tell(): void {
    this.reportHolder();
  }
}

/**
 * Backward compatibility: also accepts Redis clients that use the old property name `incarnation`, such as mocks in a
 * user's tests.
 */
export class Releases extends CurrentReleases {
  constructor(nodes: readonly RedisNode[], env: StrategyEnv, timeoutMs: number) {
    super(nodes.map(withBothNames), env, timeoutMs);
  }

  override sendAll(nodes: readonly RedisNode[], release: Release, onAnswer?: OnAnswer): void {
    super.sendAll(nodes.map(withBothNames), release, onAnswer);
  }
}

export interface KeepAliveEvents {
  onSent(): void;
  onAnswer(outcome: ExtendOutcome | null, tookMs: number): void;
  onOver(): void;
  onError(error: unknown): void;
}

export function keepAlive(
  session: LockSession,
  grant: Grant,
  limits: KeepAliveLimits,
  env: Pick<StrategyEnv, 'nowMs' | 'after'>,
  events: KeepAliveEvents,
): () => Promise<boolean> {
  return keepLeaseAlive(session, grant, limits, env, {
    onSent: () => events.onSent(),
    onExtendResult: (outcome, tookMs) => events.onAnswer(outcome, tookMs),
    onLeaseExpired: () => events.onOver(),
    onError: (error) => events.onError(error),
  });
}
