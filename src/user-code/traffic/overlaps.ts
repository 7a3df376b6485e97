/** Tells the times of acquires and releases from those of requests, by how often the jobs on one key overlap. */
import { formatCount } from '../../base/units.js';
import { busiestPart, defaultPartMs, type Traffic } from '../../rules/replay.js';
import { MissingWaits } from './bad-cell.js';

/** With fewer overlaps by chance, their absence proves nothing. */
const leastByChance = 10;
/** Clocks of several hosts and late log lines make a few jobs overlap that did not. */
const toleratedShare = 0.1;
/** The search for overlaps reads at most this many rows. In a longer file, they start at its busiest minute. */
const mostRows = 100_000;

/** Counts the jobs that overlap the previous one of their key: if the times are starts, ends, or unrelated to the jobs. */
function overlapsOf({ atMs, keys }: Traffic, jobsMs: Float64Array, roundingMs: number) {
  const overlaps = { asStarts: 0, asEnds: 0, byChance: 0 };
  const lastRows = new Map<string, number>();
  const previousRows = new Int32Array(keys.length);
  const first = Math.max(0, Math.min(busiestPart(atMs, defaultPartMs).first, keys.length - mostRows));
  keys.slice(first, first + mostRows).forEach((key, at) => {
    const row = first + at;
    const previous = (previousRows[row] = lastRows.get(key) ?? -1);
    lastRows.set(key, row);
    if (previous < 0) return;
    const gapMs = atMs[row] - atMs[previous] + roundingMs;
    if (gapMs < jobsMs[previous]) overlaps.asStarts += 1;
    if (gapMs < jobsMs[row]) overlaps.asEnds += 1;
    // A third job of the key has no influence on this gap.
    if (previousRows[previous] >= 0 && gapMs < jobsMs[previousRows[previous]]) overlaps.byChance += 1;
  });
  return overlaps;
}

/** Throws if the jobs on one key almost never overlap, although they often would by chance. */
export function refuseOrderedJobs(traffic: Traffic): void {
  if (traffic.jobsMs === null) return;
  const hasWholeSeconds = traffic.source.isSpread || traffic.atMs.every((ms) => ms % 1000 === 0);
  const { asStarts, asEnds, byChance } = overlapsOf(traffic, traffic.jobsMs, hasWholeSeconds ? 1000 : 2);
  const fewest = Math.min(asStarts, asEnds);
  if (byChance < leastByChance || fewest > toleratedShare * byChance) return;
  const [moments, edges] = asEnds <= asStarts ? ['releases', 'ends'] : ['acquires', 'starts'];
  throw new MissingWaits(
    `${formatCount(fewest)} jobs on one key overlap if the times are their ${edges}, but ${formatCount(byChance)} would with each other's durations. The times look like those of the ${moments}`,
  );
}
