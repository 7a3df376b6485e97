/**
 * Explains what limited the throughput of a run, such as an outage or a busy server. Keep all advice about the load in
 * this file, to avoid contradictory warnings.
 */
import { timeOfDay } from '../../base/clock.js';
import { longestFirst } from '../../base/outages.js';
import { median } from '../../base/statistics.js';
import { formatCount, formatMs, formatNumber, formatUs } from '../../base/units.js';
import { backlogGrows, capacityOfRamp, keyLimitOf, type Overload } from '../../measure/metrics/capacity.js';
import { overloadOfRun, pileUp, rateReached } from '../../measure/metrics/run-validity.js';
import type { Outage, Resources, RunResult, SeriesPoint } from '../../contract/index.js';
import { nounOf } from './contestant.js';
import { rateHzAt, startMs } from '../shared/timeline.js';
import { inWords } from '../shared/text.js';

/** With a rising `--rate`, the report says when waiting times have grown by this factor and stay that high. */
const growthFactor = 3;
/** A time interval counts as too slow if its throughput is below this share of the requested rate. */
const keptUpShare = 0.95;
/** A run that reaches this share of what its hottest key allows would be hardly faster on another machine. */
const nearLimitShare = 0.7;

export const overloadTexts: Readonly<Record<Overload, string>> = {
  key: 'the hottest key is never free',
  backlog: 'the backlog keeps growing',
  lost: 'more than 1 of 100 requests do not succeed',
};

const keyLimitText = (run: RunResult): string =>
  `The limit is ${run.keys === 1 ? 'the one key' : 'the hottest key'}, which allows at most ${formatNumber(keyLimitOf(run))} per second${run.keys === 1 ? '' : ' in all'}${run.calls === undefined ? ', with any lock on any machine' : ''}`;

function backlogText(run: RunResult): string {
  const call = run.calls?.calls.find(({ series = [] }) => backlogGrows(series));
  const backlog = (call?.series ?? run.series).at(-1)?.planned?.backlog;
  if (!pileUp(run) || backlog === undefined) return '';
  return ` The backlog${call === undefined ? '' : ` of ${call.name}`} kept growing, to ${formatCount(backlog)} at the end.`;
}

/**
 * Describes server outages, and whether the run kept up with a fixed or rising `--rate`.
 * @param hasCause True if the report has already said what the calls of an app wait for.
 */
export function diagnosisOf(run: RunResult, hasCause = false): readonly string[] {
  const texts = [...silenceText(run), ...(run.load.rampToHz === undefined ? rateText : rampTexts)(run, hasCause)];
  return texts.map((text) => `${run.strategy}${text.startsWith('cannot') ? '' : ':'} ${text}.`);
}

/** Formats a time since the start of a measurement, such as "14:03:21 UTC, 92.0s after the start". */
export function momentText({ course }: RunResult, ms: number): string {
  const since = `${formatMs(ms)} after the start`;
  return course === undefined ? since : `${timeOfDay(course.startedAt, ms)} UTC, ${since}`;
}

function silencesOf({ course }: RunResult): readonly Outage[] {
  return course?.outages.filter(({ silentServers }) => silentServers.length > 0) ?? [];
}

function silenceText(run: RunResult): readonly string[] {
  const silences = silencesOf(run);
  const [longest] = longestFirst(silences);
  if (longest === undefined) return [];
  const { fromMs, untilMs, silentServers } = longest;
  const who = run.nodes === 1 ? 'the server' : inWords(silentServers);
  const others = silences.length === 1 ? '' : `. This was the longest of ${silences.length} such outages`;
  return [
    `${run.calls === undefined ? 'no client got a lock' : 'no call succeeded'} for ${formatMs(untilMs - fromMs)} from ${momentText(run, fromMs)}, because ${who} did not answer${others}`,
  ];
}

function isBehind({ series, load }: RunResult, at: number): boolean {
  const { wantedHz = 0, tMs } = series[at]!;
  // The number of random arrivals varies by its square root.
  const chanceHz =
    load.shape === 'random' ? 3 * Math.sqrt((1000 * wantedHz) / Math.max(1, tMs - startMs(series, at))) : 0;
  return load.shape !== 'bursts' && rateHzAt(series, at) < keptUpShare * wantedHz - chanceHz;
}

function rateText(run: RunResult, hasCause: boolean): readonly string[] {
  const { load, series, throughputHz, resources, faults } = run;
  if (run.grants === 0) return [];
  if (rateReached(run))
    return overloadOfRun(run) === 'key' && faults.length === 0
      ? [`cannot sustain ${formatNumber(load.targetHz)} ${nounOf(run)}s per second for long. ${keyLimitText(run)}`]
      : [];
  const [wanted, reached] = [load.targetHz, throughputHz ?? load.achievedHz].map((hz) => formatNumber(hz));
  if (silencesOf(run).length > 0 || faults.some(({ effective }) => effective))
    return [
      `with this ${faults.length > 0 ? 'fault' : 'outage'}, the run reached only ${reached} of ${wanted} ${nounOf(run)}s per second`,
    ];
  const behind = [...series.keys()].filter((at) => isBehind(run, at));
  const isPartly = behind.length > 0 && behind.length < series.length / 2;
  const when = isPartly ? ` It fell behind at ${momentText(run, startMs(series, behind[0]!))}.` : '';
  const cause = causeOf(
    run,
    resources.limitedBy,
    hasCause,
    overloadOfRun(run) === 'key' ? Infinity : (throughputHz ?? 0),
  );
  const result = cause.isOfLock
    ? `cannot sustain ${wanted} ${nounOf(run)}s per second; it reached ${reached}`
    : `the run reached only ${reached} of ${wanted} ${nounOf(run)}s per second`;
  return [`${result}.${when}${backlogText(run)} ${cause.text}`];
}

interface Cause {
  /** True if the bottleneck is the lock or its servers. False if it is lockbench, the machine or too few clients. */
  readonly isOfLock: boolean;
  readonly text: string;
}

function causeOf(run: RunResult, limitedBy: Resources['limitedBy'], hasCause: boolean, reachedHz: number): Cause {
  const { keys, keyChoice, contenders, calls } = run;
  const isSpread = keys > 1 && keys >= contenders && (keyChoice === 'own' || keyChoice === 'uniform');
  if (reachedHz >= nearLimitShare * keyLimitOf(run) && !isSpread) return { isOfLock: true, text: keyLimitText(run) };
  if (limitedBy === 'server') return { isOfLock: true, text: 'The limit is the server, which used a whole core' };
  if (limitedBy === 'generator' && calls !== undefined)
    return {
      isOfLock: false,
      text: 'The limit is the CPU time of the workers, which also run your code. Use more --workers',
    };
  if (limitedBy === 'generator')
    return {
      isOfLock: false,
      text: 'The limit is lockbench, whose workers had no free time. Use more --workers, or --machines',
    };
  if (limitedBy === 'machine' && hasCause) return { isOfLock: false, text: 'All cores of this machine were busy, too' };
  if (limitedBy === 'machine')
    return {
      isOfLock: false,
      text: 'The limit is this machine, whose cores were all busy. Run the servers or the clients on other machines',
    };
  if (calls !== undefined)
    return { isOfLock: true, text: 'The servers and workers had free time, so the limit is what the calls wait for' };
  if (isSpread)
    return {
      isOfLock: false,
      text: `The limit is the number of clients, because all ${contenders} were busy. Use more --contenders`,
    };
  return {
    isOfLock: true,
    text: `The limit is the lock, because its clients wait for ${keys === 1 ? 'one key' : 'the same keys'}`,
  };
}

/** Returns the index in `series` from which clients wait much longer than at the start. Null if they never do. */
export function growthOf(series: readonly SeriesPoint[]): { readonly at: number; readonly firstUs: number } | null {
  const waits = series.map(({ p90Us }) => p90Us ?? null);
  const known = waits.filter((us) => us !== null);
  if (known.length === 0) return null;
  const firstUs = median(known.slice(0, Math.ceil(known.length / 10)));
  const at = waits.findLastIndex((us) => us !== null && us <= growthFactor * firstUs) + 1;
  // A rise in only the last interval is ignored, because it can be noise.
  return at < series.length - 1 ? { at, firstUs } : null;
}

function rampTexts(run: RunResult, hasCause: boolean): readonly string[] {
  const { series, course } = run;
  const last = series.at(-1);
  if (last === undefined || run.grants === 0) return [];
  const rate = (hz: number | undefined): string =>
    `${formatCount(Number(hz!.toPrecision(3)))} ${nounOf(run)}s per second`;
  const capacity = last.planned === undefined ? earlierCapacity(run) : capacityOfRamp(run);
  const limits = (course?.limits ?? []).map(({ threshold, atMs, rateHz, observed }) =>
    atMs === 0
      ? `${threshold} fails already at the start of the ramp, with ${formatUs(observed)}`
      : rateHz > (capacity?.shownHz ?? capacity?.hz ?? Infinity)
        ? `${threshold} fails from ${momentText(run, atMs)}, when the load is no longer sustained`
        : `${threshold} is met up to ${rate(rateHz)}, and fails from ${momentText(run, atMs)}`,
  );
  const growth = growthOf(series);
  const waiting =
    growth === null
      ? `${run.calls === undefined ? 'clients do not wait' : '9 of 10 calls do not take'} clearly longer up to ${rate(last.wantedHz)}`
      : `waiting begins to grow at ${rate(series[growth.at]!.wantedHz)}: the p90 rises from ${formatUs(growth.firstUs)} to ${formatUs(series[growth.at]!.p90Us!)}, and ends at ${formatUs(last.p90Us!)}`;
  if (capacity === null) return [...limits, ...(limits.length > 0 && growth === null ? [] : [waiting])];
  const { at, hz, why, name, shownHz } = capacity;
  const above = shownHz === undefined ? '. Above that' : ', which leaves a reserve for uneven requests. Further up';
  const causes = series.slice(at, at + 3).map(({ limitedBy = 'unknown' }) => limitedBy);
  const count = (one: Resources['limitedBy']): number => causes.filter((other) => other === one).length;
  const cause = causeOf(run, causes.toSorted((a, b) => count(b) - count(a))[0]!, hasCause, series[at]!.wantedHz!);
  const isMix = name !== undefined && run.calls!.calls.length > 1;
  const result =
    hz === null
      ? `${isMix ? name : 'the load'} is not sustained even at the start of the ramp: ${overloadTexts[why]}`
      : `${isMix ? name : 'the load'} is sustained up to about ${rate(hz)}${isMix ? ' in all' : ''}${above}, ${overloadTexts[why]}`;
  // Errors and faults have causes of their own.
  const isLoad =
    run.faults.length === 0 && !(why === 'lost' && series.slice(at, at + 3).some(({ planned }) => planned?.failed));
  return [
    isLoad ? `${result}. ${cause.text}` : result,
    ...limits,
    ...(growth === null || growth.at > at ? [] : [waiting]),
  ];
}

/** Returns the capacity in a ramp of an older version, whose points have only the reached rate. */
function earlierCapacity(run: RunResult): ReturnType<typeof capacityOfRamp> {
  const { series } = run;
  const at = series.findLastIndex((_, point) => !isBehind(run, point)) + 1;
  const reachedHz = series.map((_, point) => rateHzAt(series, point)).slice(at);
  return reachedHz.length < 2 ? null : { at, hz: Math.min(median(reachedHz), keyLimitOf(run)), why: 'backlog' };
}
