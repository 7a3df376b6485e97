/** The sentences about the speed of one lock, and about the differences between several. */
import { formatNumber, formatUs } from '../../base/units.js';
import type { Comparison, Result, RunResult } from '../../contract/index.js';
import { ceilingOf } from '../../measure/metrics/capacity.js';
import { estimateUs, freeLockUsOf, tripsToLock } from '../../measure/metrics/estimate.js';
import { hasNoFreeRate } from '../../measure/metrics/run-validity.js';
import { sharesOf } from '../../measure/metrics/failed.js';
import { inWords, plural } from '../shared/text.js';
import { numberCell } from '../shared/page.js';
import { isRamp, rangeText, runsWithoutLock, throughputOf, nounOf } from './contestant.js';
import { costsAnswer, estimateText, tripsText } from './costs.js';
import { ceilingWords } from './diagnosis.js';
import { hasManyFailures, inProse, latencyCell, shareText } from './waits.js';

/** The report calls one lock faster than another only if the difference is more than 5 %. */
const leastRatio = 1.05;
/** From this share of a ceiling, jobs and pauses take more time than the lock, and a ratio understates its speed. */
const pacedShare = 0.5;

export function speedAnswer(result: Result): readonly string[] {
  const { runs } = result;
  const locks = runs.filter((run) => !runsWithoutLock(run));
  // At a given rate, all locks that keep up have the same throughput.
  const hasRate = runs.some(({ load }) => load.targetHz !== null);
  const ranked = [
    ...costsAnswer(runs),
    ...freeKeyRanking(result),
    ...(hasRate ? waitRange(locks) : hotKeyRanking(result)),
  ];
  if (ranked.length > 0) return ranked;
  const range = waitRange(locks);
  if (range.length > 0) return range;
  return locks.flatMap((run) => (run.freeKey === null ? loadText(run) : freeKeyText(run)));
}

/** An average says little about a ramp, or about a run with faults. */
const isSteady = (run: RunResult): boolean => run.faults.length === 0 && !isRamp(run);

export function throughputRange(runs: readonly RunResult[]): readonly string[] {
  const locks = runs.filter((run) => !runsWithoutLock(run) && isSteady(run));
  const range = rangeText(locks, (run) => numberCell(throughputOf(run), formatNumber));
  return range === null ? [] : [`Under this load, the ${nounOf(runs[0])}s per second are ${range}.`];
}

/** Names the ceiling of the fastest closed loop, if it came near it. */
function ceilingTexts(runs: readonly RunResult[]): readonly string[] {
  const closed = runs.filter((run) => !runsWithoutLock(run) && isSteady(run) && run.load.targetHz === null);
  const fastest = closed.sort((a, b) => (b.throughputHz ?? 0) - (a.throughputHz ?? 0)).at(0);
  if (fastest === undefined || (fastest.throughputHz ?? 0) < pacedShare * ceilingOf(fastest).hz) return [];
  return [`${ceilingWords(fastest)}. For the top speed, use --hold 0 --think 0.`];
}

export function waitRange(runs: readonly RunResult[]): readonly string[] {
  const range = rangeText(runs, ({ waitUs }) => latencyCell(waitUs, 'mean'));
  if (runs.length < 2 || range === null || !runs.every(isSteady)) return [];
  if (runs.some(hasManyFailures))
    return [
      `The share of failed requests is ${rangeText(runs, (run) => numberCell(sharesOf(run).failed, shareText))}.`,
    ];
  return [`Under this load, the mean wait is ${range}.`];
}

function freeKeyText(run: RunResult): readonly string[] {
  const { standstillMs } = run.freeKey!;
  const count = tripsToLock(run);
  const freeUs = freeLockUsOf(run);
  if (freeUs === null) return loadText(run);
  const what = run.freeLockUs === undefined ? `with ${run.contenders} busy clients, a lock` : 'a free lock';
  if (hasNoFreeRate(run) || standstillMs !== undefined) return [];
  const trips = count ? `${tripsText(count)}: ` : '';
  const away =
    estimateUs(run) === null ? '' : `, and an estimated ${estimateText(estimateUs(run))} with the servers 1 ms away`;
  return [`${run.strategy}: ${what} takes ${trips}${formatUs(freeUs)} here (median)${away}.`];
}

function loadText(run: RunResult): readonly string[] {
  const { strategy, contenders, waitUs } = run;
  if (!throughputOf(run) || waitUs.mean === null || !isSteady(run)) return [];
  const outcome = hasManyFailures(run)
    ? `but ${shareText(sharesOf(run).failed)} of the requests failed`
    : `after a mean wait of ${inProse(latencyCell(waitUs, 'mean'))}`;
  return [
    `${strategy}: ${contenders} ${plural(contenders, 'client gets', 'clients get')} ${formatNumber(throughputOf(run))} locks per second, ${outcome}.`,
  ];
}

/** Says so if the workers and the servers of a lock are more than the cores. */
function sharedCoresText({ runs, environment: { cores, servers } }: Result): string {
  const isShared =
    servers.some(({ mode }) => mode !== 'external') && runs.some(({ workers, nodes }) => workers + nodes > cores);
  return isShared ? `, with clients and servers on ${cores} shared ${plural(cores, 'core')}` : '';
}

function freeKeyRanking(result: Result): readonly string[] {
  const compared = result.comparisons.filter(({ measurement }) => measurement === 'free');
  return compared.length === 0
    ? []
    : [rankingText(compared, `Without contention${sharedCoresText(result)}`, result.runs)];
}

function hotKeyRanking(result: Result): readonly string[] {
  const { runs, comparisons } = result;
  const compared = comparisons.filter(({ measurement }) => measurement !== 'free');
  if (compared.every((one) => one.ratio === null && !hasNoLocks(one, runs))) return [];
  const ceiling = ceilingTexts(runs);
  if (ceiling.length > 0) return [[...throughputRange(runs), ...ceiling].join(' ')];
  const [{ contenders, keys, keyChoice }] = runs;
  const load =
    keyChoice === 'own' || contenders === 1
      ? 'Without contention'
      : `When ${contenders} clients compete for ${keys === 1 ? 'the same lock' : `${keys} locks`}`;
  const isBusy = runs.some(({ resources }) => resources.limitedBy === 'machine');
  return [rankingText(compared, load + (isBusy || keyChoice === 'own' ? sharedCoresText(result) : ''), runs)];
}

export function useShare({ throughputHz, holdMs, latencyUs, keys }: RunResult): number {
  const cycleMs = holdMs + ((latencyUs.acquire.p50 ?? 0) + (latencyUs.release.p50 ?? 0)) / 1000;
  return ((throughputHz ?? 0) * cycleMs) / 1000 / keys;
}

const isApart = ({ ratio }: Comparison): boolean => ratio !== null && ratio.low > leastRatio;

function hasNoLocks({ other, measurement }: Comparison, runs: readonly RunResult[]): boolean {
  const run = runs.find(({ strategy }) => strategy === other);
  return (measurement === 'free' ? run?.freeKey : run)?.throughputHz === 0;
}

/** Returns text such as "Without contention, single is 2.8 to 3.4 times as fast as redlock." */
function rankingText(compared: readonly Comparison[], where: string, runs: readonly RunResult[]): string {
  const [{ fastest, measurement }] = compared;
  const measured = compared.filter((one) => !hasNoLocks(one, runs));
  const othersOf = (all: readonly Comparison[]): string[] => all.map(({ other }) => other);
  const slower = measured.filter(isApart).map((one) => `${ratioText(one)} times as fast as ${one.other}`);
  const equal = othersOf(measured.filter((one) => one.ratio !== null && !isApart(one)));
  const unknown = othersOf(measured.filter(({ ratio }) => ratio === null));
  const stalled = othersOf(compared.filter((one) => !measured.includes(one)));
  const measure = measurement === 'free' ? 'in the time to get a lock' : 'in locks per second';
  const parts = [
    slower.length > 0 && `${fastest} is ${inWords(slower)}`,
    stalled.length > 0 && `the clients of ${inWords(stalled)} got no locks in most rounds or in all`,
    equal.length > 0 &&
      (slower.length > 0
        ? `in this run, ${fastest} is not clearly faster than ${inWords(equal)}`
        : `this run shows no clear difference ${measure} between ${inWords([fastest, ...equal])}`),
    unknown.length > 0 && `this run is too short to compare the speed of ${inWords([fastest, ...unknown])}`,
  ].filter((part) => part !== false);
  return `${where}, ${parts.map((part, at) => (at === 0 ? part : part[0]!.toUpperCase() + part.slice(1))).join('. ')}.`;
}

function ratioText({ ratio }: Comparison): string {
  const { low, high } = ratio!;
  const digits = high - low < 0.2 ? 2 : 1;
  return `${low.toFixed(digits)} to ${high.toFixed(digits)}`;
}
