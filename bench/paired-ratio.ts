import { meanInterval, type Interval } from '../src/base/statistics.js';
import { sum } from '../src/base/sum.js';
import type { RunResult } from '../src/contract/index.js';

type Round = RunResult['repeats'][number];

/** The options for many short rounds. Each repetition has new workers, because V8 optimises each differently. */
export const shortRounds = { duration: '1500ms', repeat: '10' } as const;

/** Returns the geometric mean of some ratios with its interval. Throws if they are too few for one. */
export function ratioInterval(ratios: readonly number[]): Interval {
  const logs = meanInterval(ratios.map(Math.log));
  if (logs === null) throw new Error(`${ratios.length} ratios are too few for an interval`);
  return { estimate: Math.exp(logs.estimate), low: Math.exp(logs.low), high: Math.exp(logs.high) };
}

/** Divides a value of one lock by that of another, for each set of workers in a run of `shortRounds` with one phase. */
export function pairedRatio(
  [one, other]: readonly [RunResult, RunResult],
  valueOf: (round: Round) => number,
): Interval {
  const repeat = Number(shortRounds.repeat);
  const perSet = one.repeats.length / repeat;
  const totalOf = ({ repeats }: RunResult, set: number): number =>
    sum(repeats.slice(set * perSet, (set + 1) * perSet), valueOf);
  return ratioInterval(Array.from({ length: repeat }, (_, set) => totalOf(one, set) / totalOf(other, set)));
}

export const intervalText = ({ low, high }: Interval): string => `${low.toFixed(2)} to ${high.toFixed(2)}`;
