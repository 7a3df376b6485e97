import { formatSettingMs } from '../base/units.js';
import type { LockTest, RetryPlan } from '../contract/index.js';

/** Returns a retry policy as a value of `--retry`. */
export function formatRetry({ kind, minMs, maxMs }: RetryPlan): string {
  return kind === 'fixed'
    ? `fixed:${formatSettingMs(minMs)}`
    : `${kind}:${formatSettingMs(minMs)}-${formatSettingMs(maxMs)}`;
}

/** Returns whether a lock waits or retries by itself, and lockbench adds no retries around it. */
export function hasOnlyOwnRetries({ retry, lockTest }: { retry: RetryPlan; lockTest?: LockTest }): boolean {
  return lockTest?.waitsByItself === true && (retry.onlyIfSingleAttempt === true || retry.limit === 0);
}
