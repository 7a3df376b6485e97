/**
 * Parses and formats the option `--retry`, such as `full-jitter:5ms-500ms`, `uniform:0-500ms` or `fixed:200ms`. The
 * times are optional.
 */
import { usualBackoff, type RetryPlan } from '../contract/index.js';
import { parseDurationMs } from '../base/units.js';
import type { Parsed } from './read-options.js';

const defaultTimes: Readonly<Record<RetryPlan['kind'], readonly [number, number]>> = {
  'full-jitter': [usualBackoff.minMs, usualBackoff.maxMs],
  uniform: [0, 500],
  fixed: [200, 200],
};

const expectedFormat = 'full-jitter:MIN-MAX, uniform:MIN-MAX or fixed:TIME, such as full-jitter:5ms-500ms';

export function parseRetry(text: string): Parsed<Omit<RetryPlan, 'limit'>> {
  const [kind, times] = text.split(':', 2) as [RetryPlan['kind'], string?];
  if (!Object.hasOwn(defaultTimes, kind)) return { expected: expectedFormat };
  if (times === undefined) return { value: { kind, minMs: defaultTimes[kind][0], maxMs: defaultTimes[kind][1] } };
  const [minMs, maxMs] = (kind === 'fixed' ? [times, times] : times.split('-', 2)).map((time) => parseDurationMs(time));
  if (minMs == null || maxMs == null || maxMs < minMs || (kind === 'full-jitter' && minMs === 0))
    return { expected: expectedFormat };
  return { value: { kind, minMs, maxMs } };
}
