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

function exitCodeOfLoad({ rows, load, benchmark }: Scorecard): number {
  if (choose(rows).simplest !== undefined) return exitCodes.ok;
  const hasFailed = rows.some(({ confirmation, underLoad }) => (confirmation ?? underLoad)?.carries === false);
  if (load !== undefined && hasFailed) return exitCodes.threshold;
  if (!benchmark?.thresholds.length) return exitCodes.ok;
  // A run that is not valid meets nothing, but does not show that its lock is too slow either.
  const isValid = rows.some((row) => (row.benchmark?.outcome ?? 'inconclusive') !== 'inconclusive');
  return isValid ? exitCodes.threshold : exitCodes.invalid;
}

/** @param ownLock The lock that the user has named as the argument, if any. Its row is the first. */
export function exitCodeOf(card: Scorecard, ownLock: string | undefined): number {
  const { rows } = card;
  const hasOwn = ownLock !== undefined;
  if (rows.some(({ lockTest }) => bugsOf(lockTest).length > 0)) return exitCodes.violation;
  const [own] = rows;
  if (hasOwn && own.breaksWithoutFault !== undefined) return exitCodes.violation;
  if (hasOwn && isUntested(own)) return exitCodes.invalid;
  const isCompared = hasOwn && rows.some(({ strategy }) => strategy === 'single');
  if (isCompared && isWorseThanSingle(own, rows)) return exitCodes.violation;
  if (own.lockTest === undefined || own.benchmark === undefined) return exitCodeOfLoad(card);
  return codesOfOutcomes[own.benchmark.outcome] ?? exitCodes.ok;
}
