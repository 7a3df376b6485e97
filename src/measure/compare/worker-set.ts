/** Measures the two locks of a comparison with one set of workers. */
import { LockbenchError } from '../../contract/index.js';
import { cpuPressure, machineTimes } from '../../base/thread-times.js';
import { summariseLatency } from '../record/hdr.js';
import { mergedHistogram } from '../record/histogram.js';
import { isTimed } from '../run/lock-rounds.js';
import type { MeasuredRound } from '../run/measure.js';
import type { LockUnderTest } from '../run/servers-in-use.js';
import { measurePhase } from '../run/timed-phase.js';
import { warmUp } from '../run/warm-up.js';
import { endWorkerSet, killWorkerSet, startWorkerSet, type WorkerSetPlan } from '../run/worker-set.js';
import { summariseRound, type RoundCounts } from '../run/round-summary.js';
import { sides, type Side } from './plan.js';

export interface ComparedSetPlan extends Omit<WorkerSetPlan, 'locks'> {
  readonly locks: Readonly<Record<Side, LockUnderTest>>;
  onPair(pair: RoundPair): void;
  /** Returns true to end this set of workers early. */
  isEnough(pairs: readonly RoundPair[]): boolean;
  onClientOptions(side: Side, options: Readonly<Record<string, unknown>>): void;
}

/** Starts a set of workers, and yields the rounds of both locks until `isEnough` returns true or Ctrl-C is pressed. */
async function* roundsOfBoth(
  plan: ComparedSetPlan,
  isEnough: () => boolean,
): AsyncGenerator<readonly [Side, MeasuredRound]> {
  const { locks, signal } = plan;
  const set = startWorkerSet({ ...plan, isComparison: true, locks: sides.map((side) => locks[side]) });
  try {
    await warmUp(set);
    for (const phase of set.phases)
      for await (const { lock, round } of measurePhase(set, phase, isEnough))
        yield [lock === locks.baseline ? 'baseline' : 'candidate', round];
    await endWorkerSet(set);
  } catch (error) {
    if (!signal.aborted || error !== signal.reason) throw error;
  } finally {
    await killWorkerSet(set);
  }
}

export async function measureBoth(plan: ComparedSetPlan): Promise<WorkerSetResults> {
  const machineNoise = watchMachine();
  const timed: TimedPair[] = [];
  const waits: Record<Side, Float64Array[]> = { baseline: [], candidate: [] };
  const cycles: Record<Side, Float64Array[]> = { baseline: [], candidate: [] };
  const untimed: Record<Side, RoundCounts[]> = { baseline: [], candidate: [] };
  let first: { readonly side: Side; readonly result: RoundCounts; readonly isDisturbed: boolean } | null = null;
  for await (const [side, round] of roundsOfBoth(plan, () => plan.isEnough(countedPairs(timed)))) {
    const [reason] = round.measured.lost;
    // Stop the comparison if a worker was lost, because the lock would look slower with fewer workers.
    if (reason !== undefined)
      throw new LockbenchError('WORKER_LOST', `a worker process failed while it measured the ${side}: ${reason}`);
    const { result, histograms, cycles: own, standstillMs } = summariseRound(round);
    const isDisturbed = standstillMs > 0;
    plan.onClientOptions(side, round.clientOptions);
    if (!isTimed(round.spec)) {
      untimed[side].push(result);
      if (round.spec.watching === 'counting') continue;
      // The set begins again, with watched rounds.
      for (const list of [timed, ...Object.values(waits), ...Object.values(cycles)]) list.length = 0;
      first = null;
      continue;
    }
    if (!isDisturbed) {
      waits[side].push(histograms.wait);
      cycles[side].push(own);
    }
    if (first === null) {
      first = { side, result, isDisturbed };
      continue;
    }
    const results = { [first.side]: first.result, [side]: result } as Record<Side, RoundCounts>;
    const pair: RoundPair = { first: first.side, ...results };
    const stalled = { [first.side]: first.isDisturbed, [side]: isDisturbed } as Record<Side, boolean>;
    timed.push({ pair, stalled });
    first = null;
    plan.onPair(pair);
  }
  const [baseline, candidate] = sides.map((side) => totalsOf(waits[side], cycles[side]));
  return {
    pairs: countedPairs(timed),
    ...(sides.some((side) => untimed[side].length > 0) && { untimed }),
    acquireP99Us: { baseline: baseline.acquireP99Us, candidate: candidate.acquireP99Us },
    cycleP99Us: { baseline: baseline.cycleP99Us, candidate: candidate.cycleP99Us },
    totals: { baseline, candidate },
    machine: machineNoise(),
  };
}

export interface TimedPair {
  readonly pair: RoundPair;
  /** Whether lockbench or a worker stalled during the round of each lock. */
  readonly stalled: Readonly<Record<Side, boolean>>;
}

/** A lock causes its own stalls if it has one in every round, and at least this many while the other lock has none. */
const leastOwnStalls = 3;

/**
 * Discards the pairs in which the machine stalled, because that would make one lock look slower. A lock that blocks its
 * worker looks like such a stall too, but it really is slower.
 */
export function countedPairs(timed: readonly TimedPair[]): readonly RoundPair[] {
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

/** Two consecutive rounds, one for each lock. `first` says which lock was measured first. */
interface RoundPair {
  readonly first: Side;
  readonly baseline: RoundCounts;
  readonly candidate: RoundCounts;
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
  readonly pairs: readonly RoundPair[];
  /** The rounds that count commands, and an unwatched round in which a request failed. Default: none */
  readonly untimed?: Readonly<Record<Side, readonly RoundCounts[]>>;
  /** 99th percentile of the time to get the lock, in microseconds. Null if there are too few measured values. */
  readonly acquireP99Us: Readonly<Record<Side, number | null>>;
  /** 99th percentile of acquire time plus release time, in microseconds. */
  readonly cycleP99Us: Readonly<Record<Side, number | null>>;
  /** Latency summary of each lock. Null if it was not recorded. */
  readonly totals: Readonly<Record<Side, Totals>> | null;
  readonly machine: MachineNoise;
}
