/** Finds out from the per-second counters of a long round whether the workers' CPU time or heap kept growing. */
import { median } from '../../base/statistics.js';
import { sum } from '../../base/sum.js';
import type { CpuGrowth, HeapGrowth, Soak, WhyNoCpuGrowth } from '../../contract/index.js';
import { cpuFactorOf, heapGrowthOf } from '../../rules/soak.js';
import type { Round, WorkerSecond } from '../record/round.js';

type Seconds = readonly WorkerSecond[];

const partCount = 10;
/** With fewer acquires in a tenth of the run, chance decides its cost. */
const leastAcquires = 30;
/** Each third of the run must cost this many times as much as the one before, to count as rising. */
const leastRise = 1.05;
/** Below this share of busy time, timers and polling make up much of a worker's CPU time, whatever the throughput is. */
const mostlyIdle = 0.25;
/** A heap has levelled off if it had this share of its final growth in the first half of the run. */
const levelledShare = 0.9;

/** Splits the seconds into ten parts. Two parts share a second if there are fewer than ten. */
function partsOf(seconds: Seconds): readonly Seconds[] {
  const edge = (part: number): number => Math.floor((part * seconds.length) / partCount);
  return Array.from({ length: partCount }, (_, at) => seconds.slice(edge(at), Math.max(edge(at) + 1, edge(at + 1))));
}

const lengthMsOf = (part: Seconds): number => sum(part, ({ ms }) => ms);
const grantsOf = (part: Seconds): number => sum(part, ({ grants }) => grants);
const cpuUsOf = (part: Seconds): number => sum(part, ({ cpuUs }) => sum(cpuUs));
const costOf = (part: Seconds): number => cpuUsOf(part) / grantsOf(part);

/** Returns the seconds before an open loop fell behind. Later, more clients poll for each acquire. */
function beforeBacklog(seconds: Seconds): Seconds {
  const fifth = Math.ceil(seconds.length / 5);
  const [atStart, atEnd] = [seconds.slice(0, fifth), seconds.slice(-fifth)].map((some) =>
    median(some.map(({ waiting }) => waiting)),
  );
  const hasGrown = atEnd > 1.5 * atStart + 2;
  return hasGrown ? beforeBacklog(seconds.slice(0, -fifth)) : seconds;
}

/** On a busy machine, V8 can still be optimising in the first tenth, whose high cost would hide the growth. */
const startOf = ([firstTenth, firstThird]: readonly number[]): number => Math.min(firstTenth, firstThird);

function cpuGrowthOf(all: Seconds, isOpenLoop: boolean): CpuGrowth | WhyNoCpuGrowth {
  if (cpuUsOf(all) === 0) return 'no-cpu-times';
  const seconds = isOpenLoop ? beforeBacklog(all) : all;
  if (seconds.length < Math.min(all.length, partCount / 2)) return 'backlog';
  const parts = partsOf(seconds);
  if (grantsOf(parts[0]) < leastAcquires) return 'few-acquires';
  /** Returns a value for the first tenth, and its median for each third of the rest. */
  const stagesOf = (valueOf: (part: Seconds) => number): readonly number[] =>
    [
      [0, 1],
      [1, 4],
      [4, 7],
      [7, 10],
    ].map(([from, to]) => median(parts.slice(from, to).map(valueOf)));
  const costs = stagesOf(costOf);
  const [fromUs, toUs] = [startOf(costs), costs[3]];
  if (!Number.isFinite(toUs)) return 'few-acquires';
  const uses = stagesOf((part) => cpuUsOf(part) / lengthMsOf(part));
  const isIdle = stagesOf((part) => sum(part, ({ busyMs }) => busyMs) / lengthMsOf(part))[3] < mostlyIdle;
  // If the servers slow down, idle workers spread the same CPU time over fewer acquires. That is no growth.
  const factor = Math.min(toUs / fromUs, isIdle ? uses[3] / startOf(uses) : Infinity);
  const keepsRising = costs[2] >= leastRise * costs[1] && costs[3] >= leastRise * costs[2];
  const waits = stagesOf((part) => sum(part, ({ queuedUs }) => queuedUs) / cpuUsOf(part));
  const isBusier = waits[3] > 1.5 * startOf(waits) + 0.1;
  return { fromUs, toUs, factor, followsMachine: isBusier && !keepsRising };
}

function largestHeapGrowth(seconds: Seconds, finalBytes: readonly number[]): HeapGrowth {
  const firstHalf = seconds.slice(0, seconds.length / 2);
  const growths = finalBytes.map((toBytes, worker): HeapGrowth => {
    // The first counters of a worker on another machine can arrive late.
    const fromBytes = seconds.map(({ keptBytes }) => keptBytes[worker]).find((bytes) => bytes > 0) ?? toBytes;
    const halfwayBytes = firstHalf.at(-1)?.keptBytes[worker] ?? fromBytes;
    return { fromBytes, toBytes, keepsRising: halfwayBytes - fromBytes < levelledShare * (toBytes - fromBytes) };
  });
  return growths.reduce((most, one) => (one.toBytes - one.fromBytes > most.toBytes - most.fromBytes ? one : most));
}

/**
 * Returns undefined for a round that ended after less than ten seconds.
 * @param finalBytes The heap of each worker after the collection that follows the measurement.
 */
export function soakOf(all: Seconds, finalBytes: readonly number[], isOpenLoop: boolean): Soak | undefined {
  if (all.length < partCount) return undefined;
  // The first and the last row can be too short for the counters of CPU time, which are updated ten times per second.
  const seconds = all.filter(({ ms }) => ms >= 500);
  const points = partsOf(seconds).map((part, at) => {
    const { tMs, keptBytes } = part[part.length - 1];
    return {
      tMs,
      cpuUs: grantsOf(part) > 0 && cpuUsOf(part) > 0 ? costOf(part) : null,
      heapBytes: Math.max(...(at === partCount - 1 ? finalBytes : keptBytes)),
    };
  });
  const durationMs = lengthMsOf(all);
  return { durationMs, cpu: cpuGrowthOf(seconds, isOpenLoop), heap: largestHeapGrowth(all, finalBytes), points };
}

/** Combines repeated rounds. Keeps the largest growth of each kind, and the chart of the first round. */
export function worstSoak(rounds: readonly Pick<Round, 'soak'>[]): Pick<Round, 'soak'> {
  const soaks = rounds.flatMap(({ soak }) => soak ?? []);
  if (soaks.length === 0) return {};
  const worst = (sizeOf: (soak: Soak) => number): Soak => soaks.toSorted((a, b) => sizeOf(b) - sizeOf(a))[0];
  return { soak: { ...soaks[0], cpu: worst(cpuFactorOf).cpu, heap: worst(heapGrowthOf).heap } };
}
