/** Decides which application tests of a comparison can be ranked. A design must not win by doing less work. */
import type { CallResults, RunResult } from '../../contract/index.js';
import { assess } from './assessment.js';
import { sum } from '../../base/sum.js';

export type WhyUnranked = 'fault' | 'bug' | 'invalid' | 'no-calls' | 'no-results' | 'other-results';

/** Two files differ if the share of one result differs by more than this, and by more than chance explains. */
const leastDifference = 0.05;
/** In standard errors. It is high, because many results are compared, and calls are not independent. */
const leastDistance = 4;

/** Returns the highest share that a result can have. One that is not listed can still be among the rare ones. */
function highestRatio({ frequent }: CallResults, text: string): number {
  const ratio = frequent.find((one) => one.text === text)?.ratio;
  if (ratio !== undefined) return ratio;
  const rest = 1 - sum(frequent, (one) => one.ratio);
  return Math.max(0, Math.min(rest, frequent.at(-1)?.ratio ?? 1));
}

function hasMoreOf(one: CallResults, other: CallResults): boolean {
  return one.frequent.some(({ text, ratio }) => {
    const otherRatio = highestRatio(other, text);
    const variance = (ratio * (1 - ratio)) / one.sampled + (otherRatio * (1 - otherRatio)) / other.sampled;
    return ratio - otherRatio > Math.max(leastDifference, leastDistance * Math.sqrt(variance));
  });
}

function agree(one: RunResult, other: RunResult): boolean {
  const [a, b] = [one.calls?.results, other.calls?.results];
  return a !== undefined && b !== undefined && !hasMoreOf(a, b) && !hasMoreOf(b, a);
}

function flawOf(run: RunResult): WhyUnranked | null {
  const { outcome } = assess(run);
  if (run.faults.length > 0) return 'fault';
  if (outcome === 'failed') return 'bug';
  if (outcome === 'invalid') return 'invalid';
  if (run.grants + run.grantsInWindow === 0) return 'no-calls';
  // The count of calls survives a worker that hangs, but their results do not.
  return run.calls?.results?.sampled ? null : 'no-results';
}

/** Returns the reason for each run that cannot be ranked. The ranked ones are the largest group with similar results. */
export function unrankedApps(runs: readonly RunResult[]): ReadonlyMap<RunResult, WhyUnranked> {
  const sound = runs.filter((run) => flawOf(run) === null);
  const groups = sound.map((first) => {
    const group = [first];
    for (const run of sound) if (run !== first && group.every((one) => agree(one, run))) group.push(run);
    return group;
  });
  const [largest = [], ...others] = groups.toSorted((a, b) => b.length - a.length);
  // If two groups have the same size, nothing says which of them does the real work.
  const isTied = others.some(
    (group) => group.length === largest.length && group.every((run) => !largest.includes(run)),
  );
  const ranked = isTied ? [] : largest;
  return new Map(runs.filter((run) => !ranked.includes(run)).map((run) => [run, flawOf(run) ?? 'other-results']));
}

/** Returns the runs whose speed can be compared: the locks, or the application tests that do the same work. */
export function comparableRuns(runs: readonly RunResult[]): readonly RunResult[] {
  if (runs.every(({ calls }) => calls === undefined)) return runs.filter(({ claims }) => claims.exclusion);
  const unranked = unrankedApps(runs);
  return runs.filter((run) => !unranked.has(run));
}
