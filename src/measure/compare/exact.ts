import { median } from '../../base/statistics.js';
import { sentPerGrant } from '../record/counters.js';
import type { WorkerSetResults } from './worker-set.js';
import { contended, type ComparePlan, type Side } from './plan.js';
import type { RoundCounts } from '../run/round-summary.js';
import { sum } from '../../base/sum.js';

export interface SideCounts {
  /**
   * Number of lock acquisitions that were checked for mutual exclusion. It is 0 if clients do not share locks. It is
   * also 0 if the check was unreliable, for example after a clock jump.
   */
  readonly checked: number;
  readonly grants: number;
  readonly refused: number;
  readonly violations: number;
  readonly errors: Readonly<Record<string, number>>;
  /** Number of release requests that did not finish in time. */
  readonly unsettled: number;
  /**
   * Number of commands that the lock sends for each successful acquire. This is the median of all measurements, or null
   * if the commands were not counted.
   */
  readonly commandsPerGrant: number | null;
  readonly roundTripsPerGrant: number | null;
}

export interface OperationCounts {
  readonly baseline: SideCounts;
  readonly candidate: SideCounts;
  /**
   * True if the command counts of baseline and candidate are comparable. If clients share locks, retries make these
   * counts random.
   */
  readonly comparable: boolean;
}

export function countOperations(generations: readonly WorkerSetResults[], plan: ComparePlan): OperationCounts {
  const shareKeys = contended(plan);
  const roundsOf = (side: Side): readonly RoundCounts[] => [
    ...windowsOf(generations, side),
    ...generations.flatMap(({ untimed }) => untimed?.[side] ?? []),
  ];
  return {
    baseline: countsOf(roundsOf('baseline'), shareKeys),
    candidate: countsOf(roundsOf('candidate'), shareKeys),
    comparable: !shareKeys,
  };
}

export function windowsOf(generations: readonly WorkerSetResults[], side: Side): RoundCounts[] {
  return generations.flatMap(({ pairs }) => pairs.map((pair) => pair[side]));
}

export function countsOf(windows: readonly RoundCounts[], shareKeys: boolean): SideCounts {
  const grants = sum(windows.map((window) => window.grants));
  const errors: Record<string, number> = {};
  for (const window of windows)
    for (const [code, count] of Object.entries(window.errors)) errors[code] = (errors[code] ?? 0) + count;
  const perGrant = (what: 'commands' | 'roundTrips'): number | null => {
    const ratios = windows.flatMap((window) => sentPerGrant([window[what]], window.grants) ?? []);
    return ratios.length === 0 ? null : Number(median(ratios).toFixed(4));
  };
  return {
    checked: shareKeys ? grants : 0,
    grants,
    refused: sum(windows.map((window) => window.refused)),
    violations: sum(windows.map((window) => window.violations)),
    errors,
    unsettled: sum(windows.map((window) => window.unsettled)),
    commandsPerGrant: perGrant('commands'),
    roundTripsPerGrant: perGrant('roundTrips'),
  };
}
