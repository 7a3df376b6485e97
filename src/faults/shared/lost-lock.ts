/**
 * A restart or a failover can lose a lock. That tests the lock only if other clients can ask for it while its holder
 * still works. They must first reconnect, and a client that doubles its delay needs as long for that as the servers
 * were down. Then they can wait for one more retry delay.
 */
import type { FaultLab, InjectedFault } from '../../contract/index.js';
import { keptInsideShare } from './held-lock.js';

interface Run extends Pick<FaultLab, 'claims' | 'ttlMs'> {
  readonly retryMaxMs: number;
  /** End of the measurement, on the clock of `FaultLab.nowMs`. */
  readonly closeMs: number;
}

/** Returns why other clients may have missed the lost lock. Returns null if they had enough time to ask for it. */
export function whyTooLateToAsk(
  { takeover, lost = [] }: Pick<InjectedFault, 'takeover' | 'lost'>,
  { claims, ttlMs, retryMaxMs, closeMs }: Run,
): string | null {
  // The holder of a session must stop as soon as its server is gone, so the length of the outage does not matter.
  if (takeover === undefined || lost.length === 0 || claims.lease === 'session') return null;
  const { holder, downMs, backMs } = takeover;
  // A design that tolerates the loss refuses other clients anyway, so long retry delays must not invalidate its run.
  const neededMs = lost.length <= claims.toleratesLoss ? 0 : backMs - downMs + retryMaxMs;
  const leaseMs = Math.min(ttlMs, (holder.validUntilMs ?? Infinity) - holder.atMs);
  const limits = [
    { option: '--ttl', endMs: holder.atMs + keptInsideShare * leaseMs },
    { option: '--duration', endMs: closeMs },
  ];
  const tooShort = limits.filter(({ endMs }) => endMs <= backMs + neededMs).map(({ option }) => option);
  if (tooShort.length === 0) return null;
  return `other clients had too little time to reconnect and request it. Use a longer ${tooShort.join(' and ')}`;
}
