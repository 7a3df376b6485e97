/** The measured ratios between several locks, with their intervals. */
import { formatUs } from '../../base/units.js';
import type { Comparison, Result, RunResult } from '../../contract/index.js';
import { ceilingOf } from '../../measure/metrics/capacity.js';
import { rankedTails, whyTailUnranked } from '../../measure/metrics/tail.js';
import { groupBy, inWords, plural } from '../shared/text.js';
import { hasFaults, isRamp, namesOf } from './run-facts.js';
import { ceilingWords } from './diagnosis.js';
import { isApart, leastRatio } from './ratios.js';

/** Two locks are called equally fast only if the whole interval of their ratio lies within 10 %. */
const equalRatio = 1.1;
/** From this share of a ceiling, hold and think time take more time than the lock, and a ratio understates its speed. */
const pacedShare = 0.5;

export interface SpeedFindings {
  /** One text for each measure: the uncontended acquire, the throughput and the tail of the wait. */
  readonly conclusions: readonly string[];
  readonly caveats: readonly string[];
}

export function speedFindings(result: Result): SpeedFindings {
  const { runs, comparisons } = result;
  const free = comparisons.filter(({ measurement }) => measurement === 'free');
  // At a given rate, all locks that keep up have the same throughput.
  const isRanked = !hasFaults(runs) && runs.every(({ load }) => load.targetHz === null);
  const loaded = isRanked ? comparisons.filter((one) => !free.includes(one)) : [];
  return {
    conclusions: [
      ...conclusionOf('Uncontended acquire', ratioTexts(free)),
      ...conclusionOf(free.length > 0 ? 'Contended throughput' : 'Throughput', ratioTexts(loaded)),
      ...conclusionOf(free.length > 0 ? 'Contended wait p99' : 'Wait p99', tailTexts(result)),
    ],
    caveats: [
      ...(free.length === 0 && loaded.length > 0 ? ceilingTexts(runs, loaded[0]) : []),
      ...([...free, ...loaded].some(isApart) ? sharedCoresTexts(result) : []),
    ],
  };
}

function conclusionOf(measure: string, clauses: readonly string[]): readonly string[] {
  return clauses.length === 0 ? [] : [`${measure}: ${clauses.join('; ')}.`];
}

function ceilingTexts(runs: readonly RunResult[], { fastest }: Comparison): readonly string[] {
  return runs
    .filter((run) => run.strategy === fastest && (run.throughputHz ?? 0) >= pacedShare * ceilingOf(run).hz)
    .map((run) => `${ceilingWords(run)}. For the maximum throughput, use --hold 0 --think 0.`);
}

function sharedCoresTexts({ runs, environment: { cores, servers } }: Result): readonly string[] {
  const isNear = runs.every(({ zones, latencyMs }) => zones === undefined && !latencyMs.some(Boolean));
  if (!isNear || servers.every(({ mode }) => mode === 'external')) return [];
  return [
    `Clients and servers shared ${cores} ${plural(cores, 'core')}. On a network, the ratios will differ: try --latency 1ms.`,
  ];
}

type Ratio = NonNullable<Comparison['ratio']>;

const isEqual = ({ low, high }: Ratio): boolean => low >= 1 / equalRatio && high <= equalRatio;

function timesOf(ratio: Ratio, value: number): string {
  return value.toFixed(ratio.high - ratio.low < 0.2 || (ratio.estimate < equalRatio && ratio.high < 1.5) ? 2 : 1);
}

function intervalText(ratio: Ratio, isFirst: boolean): string {
  return `${isFirst ? '95 % interval: ' : ''}${timesOf(ratio, ratio.low)} to ${timesOf(ratio, ratio.high)}`;
}

function fasterText(ratio: Ratio, other: string, isFirst: boolean): string {
  return `${timesOf(ratio, ratio.estimate)} times as fast as ${other} (${intervalText(ratio, isFirst)})`;
}

function ratioTexts(compared: readonly Comparison[]): readonly string[] {
  if (compared.length === 0) return [];
  const [{ fastest }] = compared;
  const [slower, equal, close, noisy, unknown]: string[][] = [[], [], [], [], []];
  for (const { ratio, other } of compared) {
    if (ratio === null) unknown.push(other);
    else if (ratio.low > leastRatio) slower.push(fasterText(ratio, other, slower.length === 0));
    else if (isEqual(ratio)) equal.push(other);
    else if (ratio.estimate < equalRatio) close.push(`${other} (${intervalText(ratio, close.length === 0)} times)`);
    else noisy.push(fasterText(ratio, other, noisy.length === 0));
  }
  const clauses: string[] = [];
  if (slower.length > 0) clauses.push(`${fastest} is ${inWords(slower)}`);
  if (equal.length === 1) clauses.push(`${fastest} and ${equal[0]} are within 10 % of each other`);
  if (equal.length > 1) clauses.push(`${inWords(equal)} are within 10 % of ${fastest}`);
  if (close.length > 0) clauses.push(`${fastest} is not clearly faster than ${inWords(close, 'or')}`);
  if (unknown.length > 0) clauses.push(`there are too few samples to compare ${inWords([fastest, ...unknown])}`);
  if (noisy.length > 0)
    clauses.push(`${fastest} was ${inWords(noisy)}, but this run is too noisy to confirm it. Use a longer --duration`);
  return clauses;
}

/** Says which runs have no p99 that can be compared, as in "not compared: setnx (requests failed)". */
export function unrankedTexts(runs: readonly RunResult[], names = namesOf): readonly string[] {
  const reasons = groupBy(runs, (run) => whyTailUnranked(run) ?? '').filter(([why]) => why !== '');
  return reasons.length === 0
    ? []
    : [`not compared: ${reasons.map(([why, of]) => `${names(of)} (${why})`).join(', ')}`];
}

function tailTexts({ runs, comparisons, tailComparisons = [] }: Result): readonly string[] {
  const locks = runs.filter(({ claims }) => claims.exclusion);
  const [lowest, ...others] = rankedTails(locks);
  if (lowest === undefined || comparisons.length === 0 || hasFaults(runs) || runs.some(isRamp)) return [];
  const [longer, unclear, unknown]: string[][] = [[], [], []];
  for (const tail of others) {
    const ratio = tailComparisons.find(({ other }) => other === tail.run.strategy)?.ratio ?? null;
    const value = formatUs(tail.p99Us);
    if (ratio === null) {
      unknown.push(`${value} with ${tail.run.strategy}`);
      continue;
    }
    const group = ratio.low > leastRatio ? longer : unclear;
    const isFirst = group.length === 0;
    group.push(
      `${tail.run.strategy} (${value}, ratio ${timesOf(ratio, ratio.estimate)}, ${intervalText(ratio, isFirst)})`,
    );
  }
  const clauses = [`${formatUs(lowest.p99Us)} with ${lowest.run.strategy}`];
  if (longer.length > 0) clauses.push(`longer with ${inWords(longer)}`);
  if (unclear.length > 0) clauses.push(`not clearly longer with ${inWords(unclear, 'or')}`);
  if (
    unclear.length > 0 &&
    [lowest, ...others].some(({ run }) => run.repeats.some(({ waitUs }) => waitUs.p99 === null))
  )
    clauses.push('the rounds have too few samples for a narrower interval, so use a longer --duration');
  if (unknown.length > 0) clauses.push(`${inWords(unknown)} (no interval: to confirm a difference, use --repeat 3)`);
  return [...clauses, ...unrankedTexts(locks)];
}
