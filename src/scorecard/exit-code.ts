/** Decides whether a scorecard fails. docs/verdicts.md lists the reasons. */
import { exitCodes } from '../contract/index.js';
import type { BenchmarkResult } from './benchmark.js';
import { choose, isWorseThanSingle } from './choice.js';
import { bugsOf, isUntested } from './row.js';
import type { Scorecard } from './scorecard.js';

const codesOfOutcomes: Readonly<Partial<Record<BenchmarkResult['outcome'], number>>> = {
  unsafe: exitCodes.violation,
  inconclusive: exitCodes.invalid,
  misses: exitCodes.threshold,
};

/** @param hasOwn True if the first row is the lock that the user has named as the argument. */
export function exitCodeOf({ rows, load, benchmark }: Scorecard, hasOwn: boolean): number {
  if (rows.some(({ lockTest }) => bugsOf(lockTest).length > 0)) return exitCodes.violation;
  const [own] = rows;
  if (hasOwn && own.breaksWithoutFault !== undefined) return exitCodes.violation;
  if (hasOwn && isUntested(own)) return exitCodes.invalid;
  if (hasOwn && rows.some(({ strategy }) => strategy === 'single') && isWorseThanSingle(own, rows))
    return exitCodes.violation;
  const ofOwn = (hasOwn || own.lockTest) && own.benchmark && codesOfOutcomes[own.benchmark.outcome];
  if (ofOwn) return ofOwn;
  if (choose(rows).simplest !== undefined || (own.benchmark?.outcome === 'meets' && own.lockTest)) return exitCodes.ok;
  // A run that is not valid meets nothing, but does not show that its lock is too slow either.
  if (benchmark?.thresholds.length)
    return rows.every((row) => row.benchmark?.figures === undefined || row.benchmark.outcome === 'inconclusive')
      ? exitCodes.invalid
      : exitCodes.threshold;
  const hasFailed = rows.some(({ confirmation, underLoad }) => (confirmation ?? underLoad)?.carries === false);
  return load !== undefined && hasFailed ? exitCodes.threshold : exitCodes.ok;
}
