/** The conclusions of a comparison of locks. Each is one sentence, and calls a lock faster only if its interval does. */
import { formatRate, formatUs } from '../../base/units.js';
import { plural, rangeText } from '../../base/words.js';
import type { Comparison, Result, RunResult } from '../../contract/index.js';
import { hasFailed } from '../../measure/metrics/assessment.js';
import { ceilingOf } from '../../measure/metrics/capacity.js';
import { rankedTails, whyTailUnranked } from '../../measure/metrics/tail.js';
import { isRamp } from '../../measure/metrics/warnings/of-measurement.js';
import { sourceTexts } from '../../rules/lock-sources.js';
import { comparedIn, type Compared } from './compared.js';
import { ceilingWords } from './diagnosis.js';
import { nameWithFlaw } from './flaws.js';
import { isApart } from './ratios.js';
import { hasFaults, namesOf, throughputOf } from './run-facts.js';
import { tieOf, type Tie } from './ties.js';
import { waitConclusions, waitLeaders } from './wait-comparison.js';
import { comparableRuns } from '../../measure/metrics/ranked-apps.js';
import { mostConclusions } from './load-test-verdict.js';

/** Two locks are called equally fast only if the whole interval of their ratio lies within 10 %. */
const equalRatio = 1.1;
/** From this share of a ceiling, hold and think time take more time than the lock, and a ratio understates its speed. */
const pacedShare = 0.5;

interface Measure {
  /** The words after "the lowest" or "a lower". */
  readonly noun: string;
  readonly better: 'lower' | 'higher';
  readonly best: 'lowest' | 'highest';
  valueOf(run: RunResult): number | null;
  format(value: number | null): string;
}

const throughputMeasure: Measure = {
  noun: 'throughput',
  better: 'higher',
  best: 'highest',
  valueOf: throughputOf,
  format: formatRate,
};

const tailMeasure: Measure = {
  noun: 'p99 wait',
  better: 'lower',
  best: 'lowest',
  valueOf: ({ waitUs }) => waitUs.p99,
  format: formatUs,
};

/** The locks of one measure. */
interface Ranking {
  readonly best: RunResult;
  readonly others: readonly RunResult[];
  /** The other locks that are clearly worse than the best one. */
  readonly behind: readonly RunResult[];
  readonly compared: readonly Comparison[];
  /** True if every other lock of the run was compared, and is clearly worse. */
  readonly leadsAll: boolean;
}

function rankingOf(runs: readonly RunResult[], compared: readonly Comparison[]): Ranking | null {
  const best = runs.find(({ strategy }) => strategy === compared.at(0)?.fastest);
  if (best === undefined) return null;
  const runsIn = (some: readonly Comparison[]): RunResult[] =>
    runs.filter(({ strategy }) => some.some(({ other }) => other === strategy));
  const behind = runsIn(compared.filter(isApart));
  const leadsAll = behind.length === comparableRuns(runs).length - 1;
  return { best, others: runsIn(compared), behind, compared, leadsAll };
}

const isEqual = ({ ratio }: Comparison): boolean =>
  ratio !== null && ratio.low >= 1 / equalRatio && ratio.high <= equalRatio;

/** Says why no lock is called the best in a measure. */
function noLeadText({ best, others, compared }: Ranking, noun: string): string {
  const names = namesOf([best, ...others]);
  if (compared.every(isEqual)) return `${names} are within 10 % of each other in ${noun}`;
  if (compared.some(({ ratio }) => ratio !== null))
    return `this run cannot confirm a difference in ${noun} between ${names}, so use a longer --duration`;
  const advice = best.repeats.length < 3 ? 'add --repeat 3' : 'use a longer --duration';
  return `there are too few samples to compare the ${noun} of ${names}, so ${advice}`;
}

function uncontendedText(ranking: Ranking): string {
  const { best, others, behind } = ranking;
  if (behind.length === 0) return `Without contention, ${noLeadText(ranking, 'acquire time')}.`;
  const usOf = ({ freeKey }: RunResult): number => freeKey?.acquireUs.p50 ?? 0;
  const [slowest] = behind.toSorted((one, other) => usOf(other) - usOf(one));
  const isLast = others.length > 1 && others.every((run) => usOf(run) <= usOf(slowest));
  const slow = `${isLast ? 'up to ' : ''}${formatUs(usOf(slowest))} with ${nameWithFlaw(slowest)}`;
  return `Without contention, an acquire takes ${formatUs(usOf(best))} with ${nameWithFlaw(best)}, and ${slow}.`;
}

/** Returns words such as "the lowest p99 wait", or "a lower p99 wait than redlock". */
function leadWords({ behind, leadsAll }: Ranking, { noun, better, best }: Measure): string {
  return leadsAll && behind.length > 1 ? `the ${best} ${noun}` : `a ${better} ${noun} than ${namesOf(behind)}`;
}

function valuesText({ best, behind }: Ranking, { valueOf, format }: Measure): string {
  return `${format(valueOf(best))}, against ${rangeText(behind.map(valueOf), format)}`;
}

function leadText(ranking: Ranking, measure: Measure): string {
  return `${nameWithFlaw(ranking.best)} has ${leadWords(ranking, measure)}: ${valuesText(ranking, measure)}`;
}

/** Returns the clauses about the main load: the confirmed leads, and the measures that `tie` does not already cover. */
function loadClauses(runs: readonly RunResult[], compared: Compared, tie: Tie | null): readonly string[] {
  const [tail, throughput] = [rankingOf(runs, compared.tail), rankingOf(runs, compared.throughput)];
  if (tail?.leadsAll && throughput?.leadsAll && tail.best === throughput.best) {
    const [most, least] = tail.others.length > 1 ? ['the highest', 'the lowest'] : ['the higher', 'the lower'];
    return [
      `${nameWithFlaw(tail.best)} has ${most} throughput and ${least} p99 wait: ${valuesText(tail, tailMeasure)}`,
    ];
  }
  // A second sentence about the same winner adds little, and the table of the ratios has its throughput.
  if (tail?.behind.length && throughput?.behind.length && tail.best === throughput.best)
    return [leadText(tail, tailMeasure)];
  const clauseOf = (ranking: Ranking | null, measure: Measure, name: Tie['measures'][number]): readonly string[] => {
    if (ranking === null) return [];
    if (ranking.behind.length > 0) return [leadText(ranking, measure)];
    const isCovered = tie !== null && tie.measures.includes(name) && tie.strategies.length > ranking.others.length;
    return isCovered ? [] : [noLeadText(ranking, measure.noun)];
  };
  return [...clauseOf(tail, tailMeasure, 'tail'), ...clauseOf(throughput, throughputMeasure, 'throughput')];
}

/** Says how to get the lock that leads. The waits under load count first, and an uncontended acquire last. */
function winnerTexts({ runs, comparisons }: Result, { tail, throughput, uncontended }: Compared): readonly string[] {
  const rankings = [tail, throughput, uncontended].map((one) => rankingOf(runs, one));
  const winner = waitLeaders(runs).at(0) ?? rankings.find((one) => one?.behind.length)?.best;
  if (comparisons.length === 0 || winner === undefined || winner.file !== undefined) return [];
  const failed = runs.filter((run) => hasFailed(run) || run.thresholds.some(({ ok }) => !ok));
  return sourceTexts(
    winner.strategy,
    failed.map(({ strategy }) => strategy),
  );
}

export interface SpeedFindings {
  readonly conclusions: readonly string[];
  readonly caveats: readonly string[];
}

export function speedFindings(result: Result): SpeedFindings {
  const { runs } = result;
  const compared = comparedIn(result);
  const { uncontended, throughput } = compared;
  const free = rankingOf(runs, uncontended);
  const tie = tieOf(runs, compared);
  const scope = free === null ? 'At this load' : 'Under contention';
  const statements = [
    ...waitConclusions(result),
    ...(free === null ? [] : [uncontendedText(free)]),
    ...loadClauses(runs, compared, tie).map((clause) => `${scope}, ${clause}.`),
    ...(tie === null ? [] : [tie.text]),
  ];
  return {
    conclusions: statements.slice(0, mostConclusions),
    caveats: [
      ...statements.slice(mostConclusions),
      ...winnerTexts(result, compared),
      ...unrankedTailTexts(result),
      ...(free === null && throughput.length > 0 ? ceilingTexts(runs, throughput[0]) : []),
      ...([...uncontended, ...throughput].some(isApart) ? sharedCoresTexts(result) : []),
    ],
  };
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

/** Says which runs have no p99 that can be compared, as in "not compared: setnx (requests failed)". */
export function unrankedTexts(runs: readonly RunResult[], names = namesOf): readonly string[] {
  const reasons = [...Map.groupBy(runs, (run) => whyTailUnranked(run) ?? '')].filter(([why]) => why !== '');
  return reasons.length === 0
    ? []
    : [`not compared: ${reasons.map(([why, of]) => `${names(of)} (${why})`).join(', ')}`];
}

function unrankedTailTexts({ runs, comparisons }: Result): readonly string[] {
  const locks = runs.filter(({ claims }) => claims.exclusion);
  if (rankedTails(locks).length === 0 || comparisons.length === 0 || hasFaults(runs) || runs.some(isRamp)) return [];
  return unrankedTexts(locks).map((text) => `The p99 wait was ${text}.`);
}
