/** Refuses to measure an adapter if a default of lockbench would decide the result in place of a fact about the lock. */
import { formatSettingMs } from '../../base/units.js';
import { LockbenchError, type LockTest, type Plan, type StrategyPlan } from '../../contract/index.js';
import { longestJobMs } from '../../rules/hold.js';
import { hasUnknownLease, leaseMsOf } from '../../rules/own-lease.js';
import { formatRetry, hasDefaultRetries } from '../../rules/retry-name.js';

export function refuseOwnRetryThreshold(
  plan: Plan,
  strategy: StrategyPlan,
  lockTest: Pick<LockTest, 'waitsByItself'>,
): void {
  const { label, retry, limitsFailed } = strategy;
  if (limitsFailed === true && hasDefaultRetries({ retry, lockTest, waitMs: plan.waitMs }))
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `${label} makes a single attempt, so lockbench retries around it. A threshold on failed would then judge ` +
        "lockbench's retry policy instead of yours",
      `If your app does not retry, add --retries 0. Otherwise, describe its retries, as in --retry ${formatRetry(retry)}.`,
    );
}

export function refuseOpenQuestions(plan: Plan, strategy: StrategyPlan, lockTest: LockTest): void {
  const { label, explicitTtlMs } = strategy;
  refuseOwnRetryThreshold(plan, strategy, lockTest);
  const leaseMs = leaseMsOf(lockTest, plan.ttlMs);
  const needsLease = plan.faults.length > 0 || longestJobMs(plan) >= leaseMs;
  if (needsLease && hasUnknownLease(lockTest) && explicitTtlMs === undefined)
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `the lease of ${label} is unknown: after its holder crashed, the lock was still held when the trial ended. ` +
        `The result of ${plan.faults.length > 0 ? 'a fault' : `a job of ${formatSettingMs(longestJobMs(plan))}`} depends on that lease`,
      'Pass the lease that your lock really sets, as in --ttl 30s.',
    );
}
