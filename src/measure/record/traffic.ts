/**
 * Counts the commands and round trips per acquire. The warm-up and the drain are left out, because they can be far
 * cheaper than the measurement: after the load has stopped, each waiter acquires the lock without another retry.
 */
import { attemptsOf, sumCounters } from './counters.js';
import type { MeasuredTraffic } from './round.js';
import { liveIndex, type WorkerColumns } from './shared.js';
import { sum } from '../../base/sum.js';

/** The totals of one worker at one moment, and the number of its clients in each stage. */
export interface TrafficSample {
  readonly commands: number;
  readonly roundTrips: number;
  readonly acquires: number;
  readonly releases: number;
  readonly acquiring: number;
  readonly holding: number;
  readonly releasing: number;
}

export function sampleTraffic(
  { all, live }: Pick<WorkerColumns, 'all' | 'live'>,
  sent: Readonly<Record<'commands' | 'roundTrips', number | null>>,
): TrafficSample {
  const counters = sumCounters([all]);
  return {
    commands: sent.commands ?? 0,
    roundTrips: sent.roundTrips ?? 0,
    acquires: counters.grants,
    releases: counters.released + counters.releaseLost + counters.releaseUnknown + counters.releaseErrors,
    acquiring: attemptsOf(counters).underWay,
    holding: live[liveIndex.holding],
    releasing: live[liveIndex.releasing],
  };
}

/** Returns how many acquires and releases were in flight. A client that waits for a held key is not about to acquire. */
function inFlight(samples: readonly TrafficSample[], keys: number): number {
  const freeKeys = Math.max(0, keys - sum(samples, ({ holding, releasing }) => holding + releasing));
  const acquiring = sum(samples, (sample) => sample.acquiring);
  return Math.min(acquiring, freeKeys) + sum(samples, ({ releasing }) => releasing);
}

/** Returns the traffic between the samples of all workers at the start, and those at the end of a measurement. */
export function trafficBetween(
  start: readonly TrafficSample[],
  end: readonly TrafficSample[],
  keys: number,
): MeasuredTraffic {
  const growth = (name: keyof TrafficSample): number => sum(end, (one) => one[name]) - sum(start, (one) => one[name]);
  const [acquires, releases] = [growth('acquires'), growth('releases')];
  return {
    commands: growth('commands'),
    roundTrips: growth('roundTrips'),
    cycles: (acquires + releases) / 2,
    cutCycles: Math.abs(acquires - releases) / 2 + inFlight(start, keys) + inFlight(end, keys),
  };
}

/**
 * Returns the count per cycle during the measurement. Null if commands were sent, but no cycle began or ended.
 * @param overall The count per cycle including the warm-up and the drain. It has each release with its acquire, so it
 *   is exact, and it is returned if the cut cycles explain the whole difference.
 */
export function perMeasuredCycle(
  what: 'commands' | 'roundTrips',
  rounds: readonly MeasuredTraffic[],
  overall: number,
): number | null {
  const total = (name: keyof MeasuredTraffic): number => sum(rounds, (round) => round[name]);
  const [sent, cycles] = [total(what), total('cycles')];
  if (Math.abs(sent - overall * cycles) <= overall * total('cutCycles')) return overall;
  return cycles === 0 ? null : sent / cycles;
}
