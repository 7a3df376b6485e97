import { formatSettingMs } from '../base/units.js';
import type { LockTest, RetryPlan } from '../contract/index.js';

/** Returns a retry policy as a value of `--retry`. */
export function formatRetry({ kind, minMs, maxMs }: RetryPlan): string {
  return kind === 'fixed'
    ? `fixed:${formatSettingMs(minMs)}`
    : `${kind}:${formatSettingMs(minMs)}-${formatSettingMs(maxMs)}`;
}

interface Retried {
  readonly retry: RetryPlan;
  readonly lockTest?: Pick<LockTest, 'waitsByItself'> | undefined;
}

/** Returns whether lockbench adds no retries around a lock, because the lock has its own way of waiting. */
export function hasOnlyOwnRetries({ retry, lockTest }: Retried): boolean {
  if (retry.isLeftToLock === true) return true;
  return lockTest?.waitsByItself === true && (retry.onlyIfSingleAttempt === true || retry.limit === 0);
}

/** Returns whether lockbench retries around an adapter, with a policy that the user has not chosen. */
export function hasDefaultRetries(run: Retried & { readonly waitMs: number }): boolean {
  return run.retry.onlyIfSingleAttempt === true && run.waitMs > 0 && !hasOnlyOwnRetries(run);
}
