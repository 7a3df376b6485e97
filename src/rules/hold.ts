/** Jobs of different lengths, as `--hold 10ms..50ms` or `--hold p50=30ms,p99=800ms` describes them. */
import type { Hold, HoldSpread } from '../contract/index.js';
import { formatSettingMs, parseDurationMs } from '../base/units.js';
import { sum } from '../base/sum.js';

const longestAllowedMs = 86_400_000;
const namedShares: Readonly<Record<string, number>> = { min: 0, median: 0.5, max: 1 };
const percentile =
  /(min|median|max|p\d+(?:\.\d+)?)\s*(?:[=:]\s*|\s)([\d.]+\s*(?:us|µs|ms|s|min|m|h)?)(?![\w.])[\s,;]*/giy;

/** Returns true if the text looks like percentiles. It is then one value, and must not be split at its commas. */
export const hasPercentiles = (text: string): boolean => /^\s*(p\d|min|median|max)/i.test(text);

function shareOf(name: string): number {
  const digits = name.slice(1);
  // p999 is 99.9 %.
  return namedShares[name.toLowerCase()] ?? (/^99\d+$/.test(digits) ? Number(`0.${digits}`) : Number(`${digits}e-2`));
}

/**
 * Parses a range or a list of percentiles. Returns null if the text is neither. If the text is invalid, returns a
 * description of the expected form.
 */
export function parseHold(text: string): Required<Hold> | string | null {
  const [, from, unit, to, lastUnit] =
    /^\s*([\d.]*\d)\s*([a-zµ]*)\s*(?:\.{2,3}|[-–…])\s*([\d.]+)\s*([a-zµ]*)\s*$/.exec(text) ?? [];
  if (from === undefined && !hasPercentiles(text)) return null;
  const parts = [...text.trim().matchAll(percentile)];
  const texts =
    from === undefined
      ? parts.map(([, name, ms]) => [shareOf(name!), ms!] as const)
      : ([
          [0, from + (unit || lastUnit)],
          [1, to! + lastUnit],
        ] as const);
  const spread = texts.map(([share, ms]) => [share, parseDurationMs(ms) ?? NaN] as const).sort(([a], [b]) => a - b);
  const isWhole = from !== undefined || parts.map(([part]) => part).join('') === text.trim();
  if (!isWhole || spread.length < 2 || !spread.every(([share, ms]) => share <= 1 && ms <= longestAllowedMs))
    return 'at least two percentiles, such as p50=30ms,p99=800ms, or a range, such as 10ms..50ms';
  if (spread.some(([share, ms], at) => at > 0 && (share === spread[at - 1]![0] || ms < spread[at - 1]![1])))
    return from === undefined
      ? 'each percentile only once, with times that do not decrease as the percentile rises'
      : 'the shorter time first';
  const samples = Array.from({ length: 10_000 }, (_, at) => lengthAt(spread, (at + 0.5) / 10_000));
  const meanMs = sum(samples) / samples.length;
  return { holdMs: Number(meanMs.toPrecision(3)), holdSpread: spread };
}

/** Approximates the inverse of the normal distribution (Tukey's lambda of 0.14). It is finite at 0 and 1. */
const normalAt = (share: number): number => share ** 0.14 - (1 - share) ** 0.14;

/**
 * Returns the job length in ms at the quantile `wanted`, from 0 to 1. In a range, lengths are uniform. Between
 * percentiles, they are log-normal. Without `max`, they keep growing above the highest percentile, for nine tenths of
 * the remaining jobs. For example, with p99 the longest job is that of p99.9.
 */
function lengthAt(spread: HoldSpread, wanted: number): number {
  const [lastShare] = spread.at(-1)!;
  const share = Math.min(wanted, 1 - (1 - lastShare) / 10);
  const above = spread.findIndex(([one]) => one >= share);
  const at = above === -1 ? spread.length - 1 : Math.max(1, above);
  const [[lowShare, lowMs], [highShare, highMs]] = [spread[at - 1]!, spread[at]!];
  if ((lowShare === 0 && highShare === 1) || lowMs === 0)
    return Math.max(0, lowMs + ((highMs - lowMs) * (share - lowShare)) / (highShare - lowShare));
  return (
    lowMs * (highMs / lowMs) ** ((normalAt(share) - normalAt(lowShare)) / (normalAt(highShare) - normalAt(lowShare)))
  );
}

/**
 * Returns the length of a job in ms.
 * @param share The quantile, from 0 to 1. Pass a random number for a random job, or 1 for the longest job.
 */
export function jobMsAt({ holdMs, holdSpread }: Hold, share: number): number {
  return holdSpread === undefined ? holdMs : lengthAt(holdSpread, share);
}

export const longestJobMs = (hold: Hold): number =>
  Number(jobMsAt(hold, 1).toPrecision(hold.holdSpread === undefined ? 15 : 3));

/** Formats the job lengths as a value for `--hold`. */
export function holdOption({ holdMs, holdSpread }: Hold): string {
  if (holdSpread === undefined) return formatSettingMs(holdMs);
  const isRange = holdSpread.length === 2 && holdSpread[0]![0] === 0 && holdSpread[1]![0] === 1;
  const nameOf = (share: number): string => ['min', 'max'][share] ?? `p${Number((100 * share).toPrecision(8))}`;
  return holdSpread
    .map(([share, ms]) => `${isRange ? '' : `${nameOf(share)}=`}${formatSettingMs(ms)}`)
    .join(isRange ? '..' : ',');
}

/** Returns the longest job in ms that the user has named. lockbench has extrapolated any longer one. */
export const longestGivenJobMs = ({ holdMs, holdSpread }: Hold): number => holdSpread?.at(-1)?.[1] ?? holdMs;
