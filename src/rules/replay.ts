/** Chooses the part of a recorded file that `--load FILE` replays, and computes when its requests start. */
import { shownNames } from '../base/outside-data.js';
import { maskIfSecret } from '../base/passwords.js';
import { formatCount } from '../base/units.js';
import { sum } from '../base/sum.js';
import { curveNines } from './percentile-curve.js';
import type { Hold, Plan, Replay, ReplayedRequests, RunResult } from '../contract/index.js';
import { meanRetryMs, usualBackoff, type RetryPlan } from '../contract/plan.js';

/** All rows of a file, in time order. */
export interface Traffic {
  /** Times in ms since the first request. */
  readonly atMs: Float64Array;
  readonly keys: readonly string[];
  /** Null if the file has no durations. */
  readonly jobsMs: Float64Array | null;
  /** Null if the file has no waits. */
  readonly waitsMs: Float64Array | null;
  /** 1 for each request that gave up. Null unless the file has both waits and durations. */
  readonly gaveUp: Uint8Array | null;
  /** The times as the file spells them. */
  readonly timeTexts: readonly string[];
  readonly source: Pick<
    Replay,
    'columns' | 'moment' | 'waitColumn' | 'isSpread' | 'skippedLines' | 'skippedMessages' | 'isCutOff' | 'where'
  >;
}

export interface TrafficFile extends Pick<Replay, 'file' | 'sha256'> {
  readonly traffic: Traffic;
}

export const defaultPartMs = 60_000;
/** The replay of `compare --against`. `seeds` is their total after each round. The limit applies to each seed. */
export const simulatedReplay = { seeds: [3, 8, 24], processes: 8, mostCommands: 200_000 } as const;

/** Raises the limit of a replay by what lockbench's own polling can add to a backoff, so that it hides no lock. */
export function mostReplayedCommands({ limit }: RetryPlan): number {
  return simulatedReplay.mostCommands * (limit === 0 ? 1 : usualBackoff.maxMs / 2 / meanRetryMs);
}

export const tooManyCommands = (most: number): string => `the load needs more than ${formatCount(most)} commands`;
const namedKeys = 5;
/** Simultaneous requests start this many ms apart. That is more than the rounding error of a clock reading. */
const leastGapMs = 1e-4;
/** However fast a replay is, it is measured for this many ms. */
export const shortestReplayMs = 1000;

/** Returns the earliest period of `lengthMs` with the most of these sorted times. */
export function busiestPart(atMs: ArrayLike<number>, lengthMs: number): { first: number; count: number } {
  let best = { first: 0, count: 0 };
  for (let first = 0, end = 0; first < atMs.length; first += 1) {
    while (end < atMs.length && atMs[end] < atMs[first] + lengthMs) end += 1;
    if (end - first > best.count) best = { first, count: end - first };
  }
  return best;
}

/** Numbers the keys by falling frequency. Equally frequent keys keep the order of their first requests. */
function numberKeys(names: readonly string[]): { keys: Uint32Array; names: readonly string[] } {
  const counts = new Map<string, number>();
  for (const name of names) counts.set(name, (counts.get(name) ?? 0) + 1);
  const ranked = [...counts].sort(([, a], [, b]) => b - a).map(([name]) => name);
  const numbers = new Map(ranked.map((name, key) => [name, key]));
  return { keys: Uint32Array.from(names, (name) => numbers.get(name) ?? 0), names: ranked };
}

function statisticsOf(values: Float64Array) {
  const sorted = values.toSorted();
  const at = (share: number): number => sorted[Math.max(0, Math.ceil(share * sorted.length) - 1)];
  return { at, mean: Number((sum([...sorted]) / sorted.length).toPrecision(3)) };
}

function holdOf(jobsMs: Float64Array): Hold {
  const { at, mean } = statisticsOf(jobsMs);
  if (at(0) === at(1)) return { holdMs: at(0) };
  return { holdMs: mean, holdSpread: [0, 0.5, 0.99, 1].map((share) => [share, at(share)]) };
}

function recordedOf({ waitsMs, gaveUp }: Traffic, first: number, end: number): Pick<Replay, 'recorded'> {
  if (waitsMs === null) return {};
  const { at, mean } = statisticsOf(waitsMs.subarray(first, end));
  const waitMs = { mean, p50: at(0.5), p90: at(0.9), p99: at(0.99), max: at(1) };
  const curveMs = curveNines(end - first).map((nines) => at(1 - 10 ** -nines));
  return { recorded: { waitMs, curveMs, gaveUp: gaveUp && sum([...gaveUp.subarray(first, end)]) } };
}

/** Returns the text of `--columns` that reads a file in the same way again. Undefined if it has no header. */
export function columnsOption({ columns, moment = 'requested', waitColumn }: Traffic['source']): string | undefined {
  const named = [moment, 'key', 'duration'].slice(0, columns.length).map((role, at) => `${role}=${columns[at]}`);
  return [...named, ...(waitColumn === undefined ? [] : [`wait=${waitColumn}`])].join() || undefined;
}

function busiestKeyShare(keys: Uint32Array, count: number, jobsMs: Float64Array | undefined): number {
  const weights = jobsMs?.some((ms) => ms > 0) ? jobsMs : undefined;
  const totals = Array.from({ length: count }, () => 0);
  keys.forEach((key, at) => (totals[key] += weights?.[at] ?? 1));
  return Number((totals.reduce((most, one) => Math.max(most, one)) / sum(totals)).toPrecision(6));
}

/**
 * Chooses the whole file, or its busiest part if it is longer than `partMs`.
 * @returns `hold` is null if the file has no durations.
 */
export function chooseReplay({ file, sha256, traffic }: TrafficFile, partMs = defaultPartMs) {
  const { atMs, timeTexts, source } = traffic;
  const lastMs = atMs[atMs.length - 1];
  // The file lasts until the end of the second of its last request.
  const lengthMs = Math.min(partMs, 1000 * (Math.floor(lastMs / 1000) + 1));
  const { first, count } = busiestPart(atMs, lengthMs);
  const { keys, names } = numberKeys(traffic.keys.slice(first, first + count));
  const jobsMs = traffic.jobsMs?.subarray(first, first + count);
  const replay: Replay = {
    file,
    sha256,
    ...source,
    ...recordedOf(traffic, first, first + count),
    fileRequests: atMs.length,
    firstRequest: first,
    requests: count,
    startsAt: timeTexts[first],
    lengthMs,
    recordedHz: Number(((1000 * count) / lengthMs).toPrecision(4)),
    speed: 1,
    hasDurations: jobsMs !== undefined,
    busiestKeyShare: busiestKeyShare(keys, names.length, jobsMs),
    keyNames: shownNames(names.slice(0, namedKeys)).map((name) => maskIfSecret(source.columns[1] ?? '', name)),
  };
  return { replay, keys: names.length, hold: jobsMs === undefined ? null : holdOf(jobsMs) };
}

export const isWholeFile = ({ requests, fileRequests }: Replay): boolean => requests === fileRequests;

/** Returns the settings that replay the same requests at the mean rate `rateHz`. */
export function replayAt(replay: Replay, rateHz: number): { replay: Replay; rateHz: number; durationMs: number } {
  const { lengthMs, recordedHz } = replay;
  const speed = Number((rateHz / recordedHz).toPrecision(6));
  const durationMs = Math.max(Math.min(lengthMs, shortestReplayMs), Math.ceil(lengthMs / speed));
  return { replay: { ...replay, speed }, rateHz, durationMs };
}

/** Returns a plan for another rate. A replay keeps its requests, so its length changes. */
export function withRate(plan: Plan, rateHz: number): Plan {
  if (plan.replay === undefined) return { ...plan, rateHz };
  const scaled = replayAt(plan.replay, rateHz);
  const measurements = plan.measurements.map((one) =>
    one.name === 'chosen' ? { ...one, windowMs: scaled.durationMs } : one,
  );
  return { ...plan, ...scaled, measurements };
}

export function requestsOf(traffic: Traffic, { firstRequest, requests, speed }: Replay): ReplayedRequests {
  const end = firstRequest + requests;
  const startMs = traffic.atMs[firstRequest];
  let lastMs = 0;
  const atMs = traffic.atMs
    .subarray(firstRequest, end)
    .map((ms) => (lastMs = Math.max(lastMs + leastGapMs, (ms - startMs) / speed)));
  const { keys } = numberKeys(traffic.keys.slice(firstRequest, end));
  return { atMs, keys, jobsMs: traffic.jobsMs?.slice(firstRequest, end) ?? null };
}

/** Returns the index of the request that starts at `ms`. -1 if there is none. */
export function requestAt(atMs: Float64Array, ms: number): number {
  let [low, high] = [0, atMs.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (atMs[middle] < ms - leastGapMs / 2) low = middle + 1;
    else high = middle;
  }
  return atMs[low] < ms + leastGapMs / 2 ? low : -1;
}

/** Narrows a replay to the `lengthMs` of the run in which the most jobs would overlap without a lock. */
export function mostContendedPart(
  replay: Replay,
  requests: ReplayedRequests,
  holdMs: number,
  lengthMs: number,
): Replay {
  const { atMs, keys, jobsMs } = requests;
  const endOf = (at: number): number => atMs[at] + (jobsMs?.[at] ?? holdMs);
  const holders = new Map<number, number>();
  /** For each request that finds its key busy, the start of the job that it overlaps. */
  const overlappedMs: number[] = [];
  keys.forEach((key, at) => {
    const holder = holders.get(key);
    if (holder !== undefined && endOf(holder) > atMs[at]) overlappedMs.push(atMs[holder]);
    if (holder === undefined || endOf(at) >= endOf(holder)) holders.set(key, at);
  });
  overlappedMs.sort((a, b) => a - b);
  const fromMs = overlappedMs[busiestPart(overlappedMs, lengthMs).first] ?? atMs[0];
  const first = requestAt(atMs, fromMs);
  const count = atMs.subarray(first).filter((ms) => ms < fromMs + lengthMs).length;
  return { ...replay, firstRequest: replay.firstRequest + first, requests: count };
}

/** Returns whether the load sends many requests together by design, so that a backlog does not show an overload. */
export const hasBursts = ({ shape }: Pick<RunResult['load'], 'shape'>): boolean =>
  shape === 'bursts' || shape === 'replay';
