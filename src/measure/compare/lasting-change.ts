/**
 * Finds steps and drifts in a timing that separate runs have measured. It fits a line that is flat, changes at a
 * constant rate, and is flat again, by least absolute deviations so that a few outliers do not move it. A busy machine
 * only ever slows a run down, so a change counts only if even the fast runs on its slower side are slow.
 * `npm run bench:history` measures the false alarms and the power of this rule.
 */
import { median } from '../../base/statistics.js';
import { sum } from '../../base/sum.js';

/** A change needs this many runs on each side. */
const leastSide = 5;
export const leastRuns = 2 * leastSide;
/** Smaller changes are not reported, as a factor. */
const leastFactor = 1.25;
/** A change must be this many times the median difference between consecutive runs. */
const leastSignalToNoise = 3;
/** The share of the runs on the slower side that may be as fast as before. */
const exceptionShare = 0.05;
/** In a longer series, a drift begins and ends only at this many evenly spaced runs, which keeps the search fast. */
const mostDriftEnds = 60;

/** The indexes of the first run of a range, and of the first run after it. */
export type Range = readonly [start: number, end: number];

export interface LastingChange {
  readonly shape: 'step' | 'drift';
  /** The index of the last run at the old level. */
  readonly from: number;
  /** The index of the first run at the new level. For a step that noise makes hard to place, it exceeds `from + 1`. */
  readonly to: number;
  readonly before: Range;
  readonly after: Range;
}

interface Fit {
  readonly from: number;
  readonly to: number;
  /** The sum of the absolute deviations from the fitted line. */
  readonly loss: number;
}

const sidesOf = ({ from, to }: Fit, count: number): readonly [before: Range, after: Range] => [
  [0, Math.max(from + 1, leastSide)],
  [Math.min(to, count - leastSide), count],
];

/** Returns a fit for each pair of a last run at the old level and a first run at the new level. */
function fitsOf(logs: readonly number[]): readonly Fit[] {
  const flat = (values: readonly number[]): { level: number; loss: number } => {
    const level = median(values);
    return { level, loss: sum(values, (value) => Math.abs(value - level)) };
  };
  const heads = logs.map((_, from) => flat(logs.slice(0, from + 1)));
  const tails = logs.map((_, to) => flat(logs.slice(to)));
  const spacing = Math.ceil(logs.length / mostDriftEnds);
  const isDriftEnd = (at: number): boolean => at % spacing === 0 || at === logs.length - 1;
  const fits: Fit[] = [];
  for (let from = 0; from < logs.length - 1; from += 1) {
    for (let to = from + 1; to < logs.length; to += 1) {
      if (to > from + 1 && !(isDriftEnd(from) && isDriftEnd(to))) continue;
      const slope = (tails[to].level - heads[from].level) / (to - from);
      let loss = heads[from].loss + tails[to].loss;
      for (let at = from + 1; at < to; at += 1) loss += Math.abs(logs[at] - heads[from].level - slope * (at - from));
      fits.push({ from, to, loss });
    }
  }
  return fits;
}

const bestOf = (fits: readonly Fit[]): Fit => fits.reduce((best, fit) => (fit.loss < best.loss ? fit : best));

/** Returns the size of the change between the sides of a fit, as a positive logarithm. */
function sizeOf(logs: readonly number[], fit: Fit): number {
  const [before, after] = sidesOf(fit, logs.length).map((side) => median(logs.slice(...side)));
  return Math.abs(after - before);
}

function isLasting(logs: readonly number[], fit: Fit): boolean {
  const sides = sidesOf(fit, logs.length).map((side) => logs.slice(...side).sort((a, b) => a - b));
  const [fast, slow] = sides.toSorted((a, b) => median(a) - median(b));
  const size = sizeOf(logs, fit);
  const noise = median(logs.slice(1).map((value, at) => Math.abs(value - logs[at])));
  const fastestOfSlow = slow[Math.floor(exceptionShare * slow.length)];
  // Half of a very large change would ask for more than it takes to tell the sides apart.
  const leastGap = Math.min(size / 2, Math.LN2);
  const isLarge = size >= Math.max(Math.log(leastFactor), leastSignalToNoise * noise);
  return isLarge && fastestOfSlow - median(fast) >= leastGap;
}

/** Prefers a step to a drift, and widens it to all the steps that fit almost as well. */
function shaped(logs: readonly number[], fits: readonly Fit[]): Fit & Pick<LastingChange, 'shape'> {
  const best = bestOf(fits);
  // One run on the wrong side of a step adds the step's size to the loss.
  const tolerance = 0.6 * sizeOf(logs, best);
  const steps = fits.filter(({ from, to, loss }) => to === from + 1 && loss <= best.loss + tolerance);
  if (steps.length === 0) return { ...best, shape: 'drift' };
  return { from: steps[0].from, to: Math.max(...steps.map(({ to }) => to)), loss: best.loss, shape: 'step' };
}

function changesIn(all: readonly number[], [start, end]: Range): readonly LastingChange[] {
  if (end - start < leastRuns) return [];
  const logs = all.slice(start, end);
  const fits = fitsOf(logs);
  const hasBothSides = ({ from, to }: Fit): boolean => to >= leastSide && from < logs.length - leastSide;
  const fit = shaped(logs, fits.filter(hasBothSides));
  // A step within the first or last few runs must not pass as a drift that begins or ends further inside.
  const isAtEdge = fits.some((one) => one.to === one.from + 1 && !hasBothSides(one) && one.loss < fit.loss);
  const [before, after] = sidesOf(fit, logs.length).map(([first, last]): Range => [start + first, start + last]);
  // A large old change must not hide a recent one.
  const later = changesIn(all, after);
  const stableEnd = later.length === 0 ? end : later[0].before[1];
  if (isAtEdge || !isLasting(all.slice(start, stableEnd), fit)) return later;
  const change = { shape: fit.shape, from: start + fit.from, to: start + fit.to };
  const earlier = changesIn(all, before);
  const stableStart = earlier.at(-1)?.after[0] ?? start;
  return [...earlier, { ...change, before: [stableStart, before[1]], after: [after[0], stableEnd] }, ...later];
}

/** Returns the lasting changes of a series of positive values, the oldest first. */
export function lastingChanges(values: readonly number[]): readonly LastingChange[] {
  return changesIn(values.map(Math.log), [0, values.length]);
}
