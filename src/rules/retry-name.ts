import { formatSettingMs } from '../base/units.js';
import type { RetryPlan } from '../contract/index.js';

/** Returns a retry policy as a value of `--retry`. */
export function formatRetry({ kind, minMs, maxMs }: RetryPlan): string {
  return kind === 'fixed'
    ? `fixed:${formatSettingMs(minMs)}`
    : `${kind}:${formatSettingMs(minMs)}-${formatSettingMs(maxMs)}`;
}
