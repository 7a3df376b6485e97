import { formatSettingMs } from '../base/units.js';
import { defaultRetry, usualBackoff, type LockTest, type Options, type RetryPlan } from '../contract/index.js';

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

/** Returns whether these delays can be a default, of this run or of a stored one, instead of the user's choice. */
export function hasUsualDelays(retry: RetryPlan): boolean {
  return [defaultRetry, usualBackoff].some((usual) => formatRetry(usual) === formatRetry(retry));
}

export interface Waiter {
  readonly retry: RetryPlan;
  readonly options: Options;
  readonly file?: string | null;
}

/**
 * Returns the time in ms for which a waiter can sleep while its key is free. A user's code, or a library with its own
 * settings, may wait in its own way. Unless the user has described that with `--retry`, it may back off as usual.
 */
export function longestSleepMs({ retry, options, file = null }: Waiter): number {
  const mayWaitByItself = file !== null || options['profile'] === 'default';
  return mayWaitByItself && hasUsualDelays(retry) ? usualBackoff.maxMs : retry.maxMs;
}
