/** Estimates of a duration. They are ranges, because a warm-up, a drain or a bug search has no fixed length. */

export type TimeRange = readonly [leastMs: number, mostMs: number];

export const exactly = (ms: number): TimeRange => [ms, ms];

export function sumOfRanges(ranges: readonly TimeRange[]): TimeRange {
  return ranges.reduce((sum, [leastMs, mostMs]) => [sum[0] + leastMs, sum[1] + mostMs], exactly(0));
}

export const repeated = ([leastMs, mostMs]: TimeRange, count: number): TimeRange => [count * leastMs, count * mostMs];

export const middleOf = ([leastMs, mostMs]: TimeRange): number => (leastMs + mostMs) / 2;

/** Returns whether the middle can stand for the whole range. It is then within 15 % of both ends. */
export const isNarrow = ([leastMs, mostMs]: TimeRange): boolean => mostMs <= 1.3 * leastMs;

/** Returns text such as "about 20 s" or "5 to 9 min". */
export function rangeText(range: TimeRange): string {
  const [unitMs, unit] = range[0] >= 300_000 ? [60_000, 'min'] : [1000, 's'];
  const [least, middle, most] = [range[0], middleOf(range), range[1]].map((ms) => Math.max(1, Math.round(ms / unitMs)));
  return isNarrow(range) || least === most ? `about ${middle} ${unit}` : `${least} to ${most} ${unit}`;
}
