/** Reads the outages of a result. `src/rules/outages.ts` defines them. */
import { lengthOf, longestFirst } from '../../rules/outages.js';
import type { FaultRecord, MeasuredOutage, RunResult } from '../../contract/index.js';
import { longestSleepMs } from '../../rules/retry-name.js';

export interface OutageOfRun {
  readonly fromMs: number;
  /** A lower bound if `untilMs` is null. */
  readonly ms: number;
  /** Null if the lock had not recovered at the end of the measurement. */
  readonly untilMs: number | null;
  /** See `MeasuredOutage.blockedKeys`. */
  readonly blockedKeys?: number;
}

/** An outage follows a fault unless it began after the end of this fault, and a later one had begun. */
function follows(outage: MeasuredOutage, fault: FaultRecord, all: readonly FaultRecord[]): boolean {
  const { round, startedMs, healedMs } = fault;
  if (round !== outage.round || startedMs === null || outage.untilMs <= startedMs) return false;
  if (healedMs === null || outage.fromMs <= healedMs) return true;
  const starts = all.filter((other) => other.round === round).flatMap((other) => other.startedMs ?? []);
  return !starts.some((ms) => ms > startedMs && ms < outage.untilMs);
}

/**
 * Returns the longest outage of a run. One without recovery counts as the longest. Null if there was none.
 * @param faults Selects the outages that followed these faults. Default: all outages
 */
export function longestOutage(run: RunResult, faults?: readonly FaultRecord[]): OutageOfRun | null {
  const all = run.outages ?? run.estimatedOutages ?? [];
  const chosen = all.filter((outage) => faults?.some((fault) => follows(outage, fault, run.faults)) ?? true);
  const unended = chosen.filter(({ hasEnded }) => !hasEnded);
  const longest = longestFirst(unended.length > 0 ? unended : chosen).at(0);
  if (longest === undefined) return null;
  const { fromMs, untilMs, hasEnded, blockedKeys } = longest;
  return {
    fromMs,
    ms: lengthOf(longest),
    untilMs: hasEnded ? untilMs : null,
    ...(blockedKeys !== undefined && { blockedKeys }),
  };
}

/** Returns the run with only the outages of all keys, or with only those of the keys that a holder blocked. */
export function withOutagesOf(kind: 'all keys' | 'blocked keys', run: RunResult): RunResult {
  const isOfKind = ({ blockedKeys }: MeasuredOutage): boolean => (blockedKeys === undefined) === (kind === 'all keys');
  if (run.outages === null) return kind === 'all keys' ? run : { ...run, outages: [] };
  return { ...run, outages: run.outages.filter(isOfKind) };
}

/** Returns whether an outage has not ended, but is too much like an earlier one to show that the lock stays down. */
export function isRecurring(run: RunResult): boolean {
  const last = longestOutage(run);
  return last?.untilMs === null && (run.outages ?? []).some((one) => one.hasEnded && last.ms < 2 * lengthOf(one));
}

export const leaseOutlastsRun = "the run ended before the holder's lease";
/** After the end of a lease, a waiter needs at most this time in ms, and one retry delay, to acquire the lock. */
const takeoverMs = 1000;

/**
 * Returns the `--duration` in ms that shows whether the lock recovers from a crashed or stalled holder. Null unless the
 * run ended in an outage that the lease of this holder explains.
 */
export function durationToOutlastLease(run: RunResult): number | null {
  const { claims, faults, ttlMs, longestLeaseMs = ttlMs } = run;
  const outage = longestOutage(run);
  const hitsOnlyHolders = faults.length > 0 && faults.every(({ name }) => /^(crash|pause)-/.test(name));
  if (outage?.untilMs !== null || !claims.expires || !hitsOnlyHolders) return null;
  const blockedMs = longestLeaseMs + longestSleepMs(run);
  return outage.ms > blockedMs ? null : outage.fromMs + blockedMs + takeoverMs;
}
