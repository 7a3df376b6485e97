/** Says whether a run kept up with its rate. It names ceilings that arithmetic proves, and guesses no cause. */
import { timeOfDay } from '../../base/clock.js';
import { countOf, inWords, plural } from '../../base/words.js';
import { isRamp } from '../../measure/metrics/warnings/of-measurement.js';
import { longestFirst } from '../../rules/outages.js';
import { median } from '../../base/statistics.js';
import { formatCount, formatMs, formatNumber, formatUs, noFigure } from '../../base/units.js';
import { backlogGrows, keyLimitOf, type Overload, ceilingOf } from '../../measure/metrics/capacity.js';
import { capacityOfRamp, type RampCapacity } from '../../measure/metrics/ramp-capacity.js';
import {
  dueHzOf,
  missedRateBeforeFault,
  overloadOfRun,
  pileUp,
  rateReached,
} from '../../measure/metrics/run-validity.js';
import type { Outage, RunResult, SeriesPoint } from '../../contract/index.js';
import { nounOf, sentencesOf, wasHit } from './run-facts.js';
import { isCutOff, rateHzAt, startMs } from '../shared/timeline.js';
import type { Cell, Column } from '../shared/page.js';
import { faultTitle } from './fault-answer.js';
import { subjectOf } from '../../rules/subject.js';
import { mostClients } from '../../rules/needed-clients.js';
import { hasBursts } from '../../rules/replay.js';

/** With a rising `--rate`, the report says when waiting times have grown by this factor and stay that high. */
const growthFactor = 3;
/** A time interval counts as too slow if its throughput is below this share of the requested rate. */
const keptUpShare = 0.95;
/** A ceiling is named for a rate from this share of it. */
const nearLimitShare = 0.7;

export const overloadTexts: Readonly<Record<Overload, string>> = {
  key: 'the hottest key is saturated',
  backlog: 'the backlog keeps growing',
  lost: 'more than 1 % of requests do not succeed',
};

/** Returns a further sentence if arithmetic rules out `wantedHz`, or nearly does. Otherwise it is empty. */
function ceilingText(run: RunResult, wantedHz: number): string {
  const ceiling = ceilingOf(run);
  return wantedHz < nearLimitShare * ceiling.hz ? '' : `. ${ceilingWords(run)}`;
}

export function ceilingWords(run: RunResult): string {
  const { hz, of } = ceilingOf(run);
  const limit = `${formatNumber(hz)} ${nounOf(run)}s per second`;
  if (of === 'keys')
    return run.keys === 1
      ? `With this hold time, one key allows at most ${limit}`
      : `The hottest key limits the total to ${limit}`;
  const times = run.load.targetHz === null ? 'hold and think time' : 'hold time';
  return `With this ${times}, ${countOf(run.contenders, 'client')} can reach at most ${limit}`;
}

function backlogText(run: RunResult): string {
  const call = run.calls?.calls.find(({ series }) => backlogGrows(series ?? []));
  const backlog = (call?.series ?? run.series).at(-1)?.planned?.backlog;
  if (!pileUp(run) || backlog === undefined) return '';
  return `. The backlog${call === undefined ? '' : ` of ${call.name}`} kept growing, to ${formatCount(backlog)} at the end`;
}

/** Describes server outages, and whether the run kept up with a fixed or rising `--rate`. */
export function diagnosisOf(run: RunResult): readonly string[] {
  const texts = [...silenceText(run), ...(run.load.rampToHz === undefined ? rateText : rampTexts)(run)];
  return texts.map((text) => `${run.strategy}: ${text}.`);
}

/** Formats a time since the start of a measurement, such as "92.0s after the start (14:03:21 UTC)". */
function momentText({ course }: RunResult, ms: number): string {
  const since = ms === 0 ? 'the start' : `${formatMs(ms)} after the start`;
  return course === undefined ? since : `${since} (${timeOfDay(course.startedAt, ms)} UTC)`;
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
    `${subjectOf(run).words.outage} for ${formatMs(untilMs - fromMs)} from ${momentText(run, fromMs)}, because ${who} did not reply${others}`,
  ];
}

function isBehind({ series, load }: RunResult, at: number): boolean {
  const { wantedHz = 0, tMs } = series[at]!;
  // The number of random arrivals varies by its square root.
  const chanceHz =
    load.shape === 'random' ? 3 * Math.sqrt((1000 * wantedHz) / Math.max(1, tMs - startMs(series, at))) : 0;
  return !hasBursts(load) && rateHzAt(series, at) < keptUpShare * wantedHz - chanceHz;
}

function rateText(run: RunResult): readonly string[] {
  const { load, throughputHz, faults } = run;
  if (run.grants === 0 && run.grantsInWindow === 0) return [];
  if (rateReached(run))
    return overloadOfRun(run) === 'key' && faults.length === 0
      ? [
          `${formatNumber(load.targetHz)} ${nounOf(run)}s per second would not be sustained in a longer run. ${ceilingWords(run)}`,
        ]
      : [];
  const [wanted, reached] = [dueHzOf(run), throughputHz ?? load.achievedHz].map((hz) => formatNumber(hz));
  if (missedRateBeforeFault(run)) {
    const limit = overloadOfRun(run) === 'key' ? `. ${ceilingWords(run)}` : '';
    return [
      `the run reached only ${reached} of ${wanted} ${nounOf(run)}s per second, and was already behind before the fault${limit}`,
    ];
  }
  if (silencesOf(run).length > 0 || wasHit(run))
    return [
      `with ${wasHit(run) ? faultTitle([run]) : 'this outage'}, the run reached only ${reached} of ${wanted} ${nounOf(run)}s per second`,
    ];
  return [overloadText(run)];
}

function overloadText(run: RunResult): string {
  const { load, series, throughputHz } = run;
  const [wanted, reached] = [dueHzOf(run), throughputHz ?? load.achievedHz].map((hz) => formatNumber(hz));
  const behind = [...series.keys()].filter((at) => isBehind(run, at));
  const isPartly = behind.length > 0 && behind.length < series.length / 2;
  const when = isPartly ? `. It fell behind at ${momentText(run, startMs(series, behind[0]))}` : '';
  const result =
    overloadOfRun(run) === 'key'
      ? `cannot sustain ${wanted} ${nounOf(run)}s per second, and reached only ${reached}`
      : `reached only ${reached} of ${wanted} ${nounOf(run)}s per second`;
  // A suggested number of clients has a note of its own.
  const clients = load.suggestedClients === undefined ? clientLimitText(run) : '';
  return `${result}, so the run is inconclusive${when}${backlogText(run)}${ceilingText(run, dueHzOf(run))}${clients}`;
}

/** Returns a further sentence if the number of clients may have limited the rate. Otherwise it is empty. */
export function clientLimitText({ load, contenders }: RunResult): string {
  if (load.mayLackClients !== true) return '';
  const advice = load.suggestedClients === undefined ? 'a higher -c' : `-c ${load.suggestedClients}`;
  const check = contenders < mostClients ? `. To check, use ${advice}` : '';
  return `. The limit may be the ${countOf(contenders, 'client')} and not the lock, because requests waited for an idle client${check}`;
}

/** Returns the index in `series` from which clients wait much longer than at the start. Null if they never do. */
export function growthOf(series: readonly SeriesPoint[]): { readonly at: number; readonly firstUs: number } | null {
  const waits = series.map((point) => (isCutOff(point) ? null : point.p90Us));
  const known = waits.filter((us) => us !== null);
  if (known.length === 0) return null;
  const firstUs = median(known.slice(0, Math.ceil(known.length / 10)));
  const at = waits.findLastIndex((us) => us !== null && us <= growthFactor * firstUs) + 1;
  // A rise in only the last interval is ignored, because it can be noise.
  return at < series.length - 1 ? { at, firstUs } : null;
}

const roundedRate = (hz = 0): string => formatCount(Number(hz.toPrecision(3)));
const perSecond = (run: RunResult, hz: number | undefined): string => `${roundedRate(hz)} ${nounOf(run)}s per second`;

function capacityOf(run: RunResult): ReturnType<typeof capacityOfRamp> {
  return run.series.at(-1)?.planned ? capacityOfRamp(run) : capacityByRate(run);
}

function thresholdTexts(run: RunResult, capacity: RampCapacity | null): readonly string[] {
  return (run.course?.limits ?? []).map(({ threshold, atMs, rateHz, observed }) => {
    if (atMs === 0) return `${threshold} already fails at the start of the ramp, with ${formatUs(observed)}`;
    if (rateHz > (capacity?.shownHz ?? capacity?.hz ?? Infinity))
      return `${threshold} fails from ${momentText(run, atMs)}, when the load is no longer sustained`;
    return `${threshold} is met up to ${perSecond(run, rateHz)}, and fails from ${momentText(run, atMs)}`;
  });
}

function waitingText(run: RunResult): string {
  const { series } = run;
  const growth = growthOf(series);
  const last = series[series.length - 1];
  const subject = `the p90 ${subjectOf(run).words.latency}`;
  if (growth === null) return `${subject} shows no lasting rise up to ${perSecond(run, last.wantedHz)}`;
  const later = series.slice(growth.at);
  const start = `at ${perSecond(run, later[0].wantedHz)}, ${subject} rises from ${formatUs(growth.firstUs)}`;
  const open = later.reduce((sum, { planned }) => sum + (planned?.open ?? 0), 0);
  if (open === 0) return `${start} to ${formatUs(later[0].p90Us)}, and ends at ${formatUs(last.p90Us)}`;
  const highestUs = Math.max(...later.map(({ p90Us }) => p90Us ?? 0));
  return `${start} to at least ${formatUs(highestUs)}, and ${formatCount(open)} ${plural(open, 'request')} never finished`;
}

function capacityText(run: RunResult, { hz, why, name, shownHz }: RampCapacity & { readonly name?: string }): string {
  const isMix = name !== undefined && (run.calls?.calls.length ?? 0) > 1;
  const subject = isMix ? name : 'the load';
  if (hz === null) return `${subject} is not sustained even at the start of the ramp: ${overloadTexts[why]}`;
  const above = shownHz === undefined ? '. Above that rate' : ', which leaves headroom for bursts. At higher rates';
  return `${subject} is sustained up to about ${perSecond(run, hz)}${isMix ? ' in total' : ''}${above}, ${overloadTexts[why]}`;
}

const hasRampFigures = (run: RunResult): boolean => isRamp(run) && run.series.length > 0 && run.grants > 0;

function rampTexts(run: RunResult): readonly string[] {
  if (!hasRampFigures(run)) return [];
  if (wasHit(run)) return ['the capacity is unknown, because a fault disturbed the ramp. Run it without the fault'];
  const capacity = capacityOf(run);
  const limits = thresholdTexts(run, capacity);
  const growth = growthOf(run.series);
  const waiting = [waitingText(run)];
  if (capacity === null) return limits.length > 0 && growth === null ? limits : [...limits, ...waiting];
  const result = capacityText(run, capacity) + ceilingText(run, run.series[capacity.at]?.wantedHz ?? 0);
  return [result, ...limits, ...(growth === null || growth.at > capacity.at ? [] : waiting)];
}

function capacityCell(run: RunResult): Cell {
  if (!hasRampFigures(run)) return { text: noFigure };
  const capacity = capacityOf(run);
  const [firstHz = 0, lastHz = 0] = [run.series[0].wantedHz, run.series.at(-1)?.wantedHz];
  if (capacity === null) return { text: `above ${roundedRate(lastHz)}/s`, value: lastHz };
  if (capacity.hz === null) return { text: `below ${roundedRate(firstHz)}/s`, value: 0, level: 'warning' };
  return { text: `${roundedRate(capacity.hz)}/s`, value: capacity.hz };
}

const isPlainRamp = (run: RunResult): boolean => isRamp(run) && run.faults.length === 0 && silencesOf(run).length === 0;

export function capacityColumns(runs: readonly RunResult[]): readonly Column[] {
  if (!runs.every(isPlainRamp)) return [];
  const meaning = 'capacity: the highest sustainable request rate, estimated from the ramp.';
  return [{ title: 'capacity', meaning, cells: runs.map(capacityCell) }];
}

/** Returns what went wrong with the load, a missed rate first. The capacity of a plain ramp is in a table. */
export function loadAnswer(runs: readonly RunResult[]): readonly string[] {
  const sorted = runs.toSorted((a, b) => Number(rateReached(a)) - Number(rateReached(b)));
  if (!runs.every(isPlainRamp)) return sorted.flatMap(diagnosisOf);
  return sentencesOf(runs.filter(hasRampFigures), (run) => thresholdTexts(run, capacityOf(run)));
}

export const rampDetails = (runs: readonly RunResult[]): readonly string[] =>
  runs.every(isPlainRamp) ? runs.flatMap(diagnosisOf) : [];

/** Returns the capacity in a ramp whose points have only the reached rate, and no backlog. */
function capacityByRate(run: RunResult): ReturnType<typeof capacityOfRamp> {
  const { series } = run;
  const at = series.findLastIndex((_, point) => !isBehind(run, point)) + 1;
  const reachedHz = series.map((_, point) => rateHzAt(series, point)).slice(at);
  return reachedHz.length < 2 ? null : { at, hz: Math.min(median(reachedHz), keyLimitOf(run)), why: 'backlog' };
}
