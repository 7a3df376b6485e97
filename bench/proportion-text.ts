import { proportionInterval } from '../src/base/statistics.js';

/** Formats a proportion with its 95 % confidence interval, such as "0 of 100 (0.0 to 3.0 %)". */
export function proportionText(count: number, trials: number): string {
  const interval = proportionInterval(count, trials);
  if (interval === null) return '-';
  const percent = (ratio: number): string => (ratio * 100).toFixed(1);
  return `${count} of ${trials} (${percent(interval.low)} to ${percent(interval.high)} %)`;
}
