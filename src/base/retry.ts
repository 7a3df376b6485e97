/**
 * Retries requests for a lock. All lock designs use the same delays between attempts, so that a benchmark compares only
 * the designs. The random delays ("full jitter") are described in: Brooker, "Exponential Backoff And Jitter", AWS
 * Architecture Blog, 2015.
 */
import type {
  AcquireOutcome,
  AcquireRequest,
  FailedAttempt,
  Failure,
  Grant,
  RetryPlan,
  RetryPolicy,
  StrategyEnv,
} from '../contract/index.js';

export function retryPolicy(plan: RetryPlan): RetryPolicy {
  return {
    delayMs(retry, random) {
      if (plan.limit !== null && retry > plan.limit) return null;
      switch (plan.kind) {
        case 'fixed':
          return plan.minMs;
        case 'uniform':
          return plan.minMs + random() * (plan.maxMs - plan.minMs);
        case 'full-jitter':
          return random() * Math.min(plan.maxMs, plan.minMs * 2 ** Math.min(retry, 30));
      }
    },
  };
}

export type Try =
  | {
      readonly kind: 'granted';
      readonly grant: Grant;
      /** Time at which the client learned that it had the lock, in ms on the monotonic clock. */
      readonly decidedMs: number;
      /**
       * True if the client waited in a queue on the server. The duration of the attempt then includes this waiting
       * time.
       */
      readonly queued?: boolean;
      /** True if the previous holder passed the lock on within this process, without waiting for a server. */
      readonly isLocalHandoff?: boolean;
    }
  | FailedAttempt;

/** Returns the result of an attempt whose command failed. The client may hold the lock if the command was executed. */
export function failedTry(failure: Failure): FailedAttempt {
  return failure.fate === 'not-executed' ? { kind: 'refused', why: 'unreachable' } : { kind: 'unknown', failure };
}

/**
 * Waits before the next attempt to get the lock, normally for `delayMs`. May return earlier if the lock is free.
 * @param leftMs Time in ms until the request times out.
 */
export type Pause = (delayMs: number, leftMs: number, refused: Try) => Promise<void>;

/**
 * Tries to get the lock, and retries if that fails. Gives up on cancellation, on timeout, or after the maximum number
 * of attempts. Shortens the last delay, so that the last attempt starts exactly at the deadline.
 */
export async function acquireWithRetry(
  env: StrategyEnv,
  request: AcquireRequest,
  tryOnce: (startMs: number, deadlineMs: number) => Promise<Try>,
  pause?: Pause,
): Promise<AcquireOutcome> {
  let startMs = env.nowMs();
  const deadlineMs = startMs + request.waitMs;
  for (let tries = 1; ; tries += 1) {
    if (request.cancel.cancelled) return { kind: 'cancelled', tries: tries - 1 };
    const attempt = tryOnce(startMs, deadlineMs);
    if (tries > 1) request.onRetry?.();
    const outcome = await attempt;
    if (outcome.kind === 'granted') return granted(outcome, tries, startMs);
    const delayMs = env.retry.delayMs(tries, env.random);
    const leftMs = deadlineMs - env.nowMs();
    if (delayMs === null || leftMs <= 0) return { ...outcome, tries };
    if (outcome.kind === 'unknown') env.onFailure?.('acquire', outcome.failure);
    request.onFailedAttempt?.(outcome);
    await (pause?.(delayMs, leftMs, outcome) ?? env.sleep(Math.min(delayMs, leftMs), request.cancel));
    request.onPauseEnded?.();
    startMs = env.nowMs();
  }
}

/** Lists the fields explicitly, because the spread syntax (`...outcome`) is slower. */
function granted(outcome: Extract<Try, { kind: 'granted' }>, tries: number, startMs: number): AcquireOutcome {
  const { kind, grant, decidedMs, queued = false } = outcome;
  return { kind, grant, tries, roundMs: decidedMs - startMs, decidedMs, queued };
}
