import { LockbenchError } from '../../contract/index.js';
import { cpuPressure, machineTimes } from '../../base/thread-times.js';
import { summariseLatency } from '../record/hdr.js';
import { mergedHistogram } from '../record/histogram.js';
import { runGeneration, type LockUnderTest, type Turns } from '../run/by-turns.js';
import { windowOf, type WindowResult } from '../run/window.js';
import { sides, type Side } from './plan.js';

export interface GenerationSpec extends Omit<Turns, 'onRound' | 'locksUnderTest' | 'doubleGrantLimit'> {
  readonly locksUnderTest: Readonly<Record<Side, LockUnderTest>>;
  onPair(pair: WindowPair): void;
  /** Ends this set of workers early. */
  isEnough(pairs: readonly WindowPair[]): boolean;
  onClientOptions(side: Side, options: Readonly<Record<string, unknown>>): void;
}

export async function measureBoth(spec: GenerationSpec): Promise<WorkerSetResults> {
  const { locksUnderTest, onPair, isEnough, onClientOptions, ...turns } = spec;
  const machineNoise = watchMachine();
  const timed: TimedPair[] = [];
  const waits: Record<Side, Float64Array[]> = { baseline: [], candidate: [] };
  const cycles: Record<Side, Float64Array[]> = { baseline: [], candidate: [] };
  let first: { readonly side: Side; readonly result: WindowResult; readonly isDisturbed: boolean } | null = null;
  await runGeneration({
    ...turns,
    isComparison: true,
    locksUnderTest: sides.map((side) => locksUnderTest[side]),
    doubleGrantLimit: () => Infinity,
    isOver: () => isEnough(countedPairs(timed)),
    onRound(lockUnderTest, round) {
      const side = lockUnderTest === locksUnderTest.baseline ? 'baseline' : 'candidate';
      const [reason] = round.measured.lost;
      // Stop the comparison if a worker was lost, because the lock would look slower with fewer workers.
      if (reason !== undefined)
        throw new LockbenchError('WORKER_LOST', `a worker process failed while it measured the ${side}: ${reason}`);
      const { result, histograms, cycles: own, standstillMs } = windowOf(round);
      const isDisturbed = standstillMs > 0;
      onClientOptions(side, round.clientOptions);
      if (!isDisturbed) {
        waits[side].push(histograms.wait);
        cycles[side].push(own);
      }
      if (first === null) {
        first = { side, result, isDisturbed };
        return;
      }
      const results = { [first.side]: first.result, [side]: result } as Record<Side, WindowResult>;
      const pair: WindowPair = { first: first.side, ...results };
      const stalled = { [first.side]: first.isDisturbed, [side]: isDisturbed } as Record<Side, boolean>;
      timed.push({ pair, stalled });
      first = null;
      onPair(pair);
    },
  });
  const [baseline, candidate] = sides.map((side) => totalsOf(waits[side], cycles[side]));
  return {
    pairs: countedPairs(timed),
    acquireP99Us: { baseline: baseline.acquireP99Us, candidate: candidate.acquireP99Us },
    cycleP99Us: { baseline: baseline.cycleP99Us, candidate: candidate.cycleP99Us },
    totals: { baseline, candidate },
    machine: machineNoise(),
  };
}

export interface TimedPair {
  readonly pair: WindowPair;
  /** Whether lockbench or a worker stalled during the window of each lock. */
  readonly stalled: Readonly<Record<Side, boolean>>;
}

/** A lock causes its own stalls if it has one in every window, and at least this many while the other lock has none. */
const leastOwnStalls = 3;

/**
 * Discards the pairs in which the machine stalled, because that would make one lock look slower. A lock that blocks its
 * worker looks like such a stall too, but it really is slower.
 */
export function countedPairs(timed: readonly TimedPair[]): readonly WindowPair[] {
  for (const side of sides) {
    if (!timed.every(({ stalled }) => stalled[side])) continue;
    const own = timed.filter(({ stalled }) => stalled.baseline !== stalled.candidate);
    if (own.length >= leastOwnStalls) return own.map(({ pair }) => pair);
  }
  return timed.filter(({ stalled }) => !stalled.baseline && !stalled.candidate).map(({ pair }) => pair);
}

function totalsOf(waits: readonly Float64Array[], cycles: readonly Float64Array[]): Totals {
  const [wait, cycle] = [waits, cycles].map((histograms) => summariseLatency(mergedHistogram(histograms)));
  return {
    cycles: cycle.count,
    cycleP50Us: cycle.p50,
    cycleP99Us: cycle.p99,
    acquireP50Us: wait.p50,
    acquireP99Us: wait.p99,
  };
}

/**
 * Latency percentiles of one lock, measured with one set of workers. "Cycle" means acquire plus release. A percentile
 * is null if there are too few samples.
 */
export interface Totals {
  readonly cycles: number;
  readonly cycleP50Us: number | null;
  readonly cycleP99Us: number | null;
  readonly acquireP50Us: number | null;
  readonly acquireP99Us: number | null;
}

function watchMachine(): () => MachineNoise {
  const before = machineTimes();
  return () => {
    const now = machineTimes();
    const known = before !== null && now !== null && now.total > before.total;
    return {
      stealRatio: known ? (now.steal - before.steal) / (now.total - before.total) : null,
      pressureRatio: cpuPressure(),
    };
  };
}

/** Two consecutive measurement intervals, one for each lock. `first` says which lock was measured first. */
interface WindowPair {
  readonly first: Side;
  readonly baseline: WindowResult;
  readonly candidate: WindowResult;
}

/**
 * Load that other programs caused during the measurement. A field is null if the operating system does not report its
 * value.
 */
interface MachineNoise {
  /** Share of the CPU time that other virtual machines on the same host used, from 0 to 1. */
  readonly stealRatio: number | null;
  /**
   * Share of time in which at least one process waited for a CPU core, from 0 to 1. Source: `some avg10` in
   * /proc/pressure/cpu.
   */
  readonly pressureRatio: number | null;
}

/**
 * Results that were measured with one set of workers. They are stored in the result file, so that the verdict can be
 * calculated again.
 */
export interface WorkerSetResults {
  readonly pairs: readonly WindowPair[];
  /** 99th percentile of the time to get the lock, in microseconds. Null if there are too few measured values. */
  readonly acquireP99Us: Readonly<Record<Side, number | null>>;
  /** 99th percentile of acquire time plus release time, in microseconds. Missing in results of older versions. */
  readonly cycleP99Us?: Readonly<Record<Side, number | null>>;
  /**
   * Latency summary of each lock. Missing in some older result files, and null in interrupted results of schema version
   * 1.
   */
  readonly totals?: Readonly<Record<Side, Totals>> | null;
  readonly machine: MachineNoise;
}
