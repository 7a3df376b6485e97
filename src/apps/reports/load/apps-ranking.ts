/** Says which of several application tests is the fastest, as far as the run can confirm that. */
import { formatNumber, formatUs } from '../../../base/units.js';
import { inWords, plural } from '../../../base/words.js';
import type { Comparison, Result, RunResult } from '../../../contract/index.js';
import { comparableRuns, unrankedApps, type WhyUnranked } from '../../../measure/metrics/ranked-apps.js';
import { isRamp } from '../../../measure/metrics/warnings/of-measurement.js';
import type { Table } from '../../../reports/shared/page.js';
import { raceCell } from './apps-table.js';
import { isApart, ratioCell, unconfirmedRemark } from '../../../reports/benchmark/ratios.js';
import { hasFaults, namesOf, throughputOf } from '../../../reports/benchmark/run-facts.js';
import { unrankedTexts } from '../../../reports/benchmark/speed.js';

/** From this share of the rate that the think time allows, the load limits a design, and not the design itself. */
const pacedShare = 0.5;
/** Below this ratio, a single round does not even suggest a difference. */
const suggestiveRatio = 1.5;

const unrankedReasons: Readonly<Record<Exclude<WhyUnranked, 'fault'>, string>> = {
  bug: 'a bug was found',
  invalid: 'the run is inconclusive',
  'no-calls': 'no call succeeded',
  'no-results': 'the results of the calls were not recorded',
  'other-results': 'the calls had other results, so they may not do the same work',
};

/** Puts what is known against a design next to its name. */
export function nameOf(run: RunResult): string {
  const { text, level } = raceCell(run, 'outside the table');
  return level === undefined ? run.strategy : `${run.strategy} (${text})`;
}

/** At a given rate, all designs that keep up have the same throughput, so the p99 decides. */
const isRankedByTail = (runs: readonly RunResult[]): boolean => runs.some(({ load }) => load.targetHz !== null);

function comparisonsOf({ runs, comparisons, tailComparisons }: Result): readonly Comparison[] {
  if (runs.some(isRamp)) return [];
  return isRankedByTail(runs) ? tailComparisons : comparisons;
}

/** Returns the measured lead of the best file over the next one, as a ratio and in words. */
function leadOf(best: RunResult, next: RunResult, other: string): { readonly measured: number; readonly lead: string } {
  if (isRankedByTail([best])) {
    const [bestUs, nextUs] = [best.waitUs.p99 ?? NaN, next.waitUs.p99 ?? NaN];
    const lead = `${nameOf(best)} had the lowest p99: ${formatUs(bestUs)}, against ${formatUs(nextUs)} for ${other}`;
    return { measured: nextUs / bestUs, lead };
  }
  const measured = (throughputOf(best) ?? NaN) / (throughputOf(next) ?? NaN);
  return { measured, lead: `${nameOf(best)} completed ${formatNumber(measured, 2)} times as many calls as ${other}` };
}

function rankingText(result: Result): readonly string[] {
  const { runs } = result;
  const compared = comparisonsOf(result);
  if (compared.length === 0) return [];
  const runOf = (label: string): RunResult => runs[runs.findIndex(({ strategy }) => strategy === label)];
  const [best, next] = [runOf(compared[0].fastest), runOf(compared[0].other)];
  const isByTail = isRankedByTail(runs);
  const { measured, lead } = leadOf(best, next, compared.length > 1 ? `the next best, ${nameOf(next)}` : nameOf(next));
  if (compared.every(isApart)) return [`${lead}.`];
  if (compared.some(({ ratio }) => ratio === null)) {
    if (best.repeats.length >= 3) return ['The rounds had too few calls to rank the files. Use a longer --duration.'];
    return measured >= suggestiveRatio
      ? [`Unconfirmed: ${lead}. To confirm that, add --repeat 3.`]
      : ['This run has too few rounds to rank the files. Add --repeat 3.'];
  }
  const tied = [best, ...compared.filter((one) => !isApart(one)).map((one) => runOf(one.other))];
  const behind = compared.filter(isApart).map((one) => one.other);
  const tie = `This run cannot tell ${inWords(tied.map(nameOf))} apart`;
  if (behind.length === 0) return [`${tie}.`];
  return [
    `${tie}, but ${best.strategy} ${isByTail ? 'had a lower p99' : 'completed more calls'} than ${inWords(behind)}.`,
  ];
}

function unrankedText(runs: readonly RunResult[]): readonly string[] {
  if (hasFaults(runs)) return ['The files are not ranked, because a fault hits only one of the servers.'];
  const unranked = [...unrankedApps(runs)];
  const tails = isRankedByTail(runs) && !runs.some(isRamp) ? unrankedTexts(comparableRuns(runs)) : [];
  return [
    ...[...Map.groupBy(unranked, ([, why]) => why)].map(([why, of]) => {
      const names = namesOf(of.map(([run]) => run));
      const reason = unrankedReasons[why as keyof typeof unrankedReasons];
      return `${names} ${plural(of.length, 'is', 'are')} not ranked, because ${reason}.`;
    }),
    ...tails.map((text) => `The p99 was ${text}.`),
  ];
}

/** Returns the conclusion, and then the reasons why some files have no place in it. */
export function appsRanking(result: Result): readonly string[] {
  return [...rankingText(result), ...unrankedText(result.runs)];
}

export function pacingTexts(runs: readonly RunResult[]): readonly string[] {
  const paced = comparableRuns(runs).filter(
    (run) => run.load.targetHz === null && (throughputOf(run) ?? 0) * run.thinkMs >= pacedShare * 1000 * run.contenders,
  );
  return paced.length === 0
    ? []
    : [`The think time limited the rate of ${namesOf(paced)}. For the maximum, use --think 0.`];
}

/** Returns the table of the ratios, or nothing if the run has no intervals. */
export function appRatioTables(result: Result): readonly Table[] {
  const compared = comparisonsOf(result).filter(({ ratio }) => ratio !== null);
  if (compared.length === 0) return [];
  const [{ fastest }] = compared;
  const isByTail = isRankedByTail(result.runs);
  const title = `${isByTail ? 'p99' : 'calls/s'}, as a ratio to ${fastest} [95 % interval]`;
  const cells = compared.map((one) => ratioCell(one, !isByTail));
  const remarks = compared.every(isApart) ? [] : [unconfirmedRemark];
  const rows = compared.map(({ other }) => ({ label: other }));
  const columns = [{ title, isLeftAligned: true, cells }];
  return [{ kind: 'table', label: 'strategy', isLeading: true, rows, columns, remarks }];
}
