/** Decides whether a lock has recovered from a failover. The records are in ms since the start of the measurement. */
import { isFailover, recoveryLimitMs, hasSpareServer, startsNewProcess } from '../../../rules/failover-runs.js';
import { lengthOf, type GrantGap } from '../../../rules/outages.js';
import type { FailoverResult, FailoverRun } from '../../../contract/failover.js';
import type { History, MeasuredOutage } from '../../../contract/index.js';
import { findOutages, type RoundFacts } from '../outages/find-outages.js';
import { longestClearMs } from '../../../base/starvation.js';

export interface ProcessRecord extends Pick<FailoverResult, 'lastError' | 'unansweredMs'> {
  /** The times without a grant on the keys of this process. */
  readonly gaps: readonly GrantGap[];
}

export interface FailoverRecords {
  /** The processes from before the switch that have lived to the end. */
  readonly processes: readonly ProcessRecord[];
  readonly newProcessMs: number | null;
  readonly closeMs: number;
}

export interface FailoverFacts extends RoundFacts {
  readonly run: FailoverRun;
  readonly ttlMs: number;
  /** The outages of the measured requests. A lock whose release was lost blocks only those. */
  readonly sharedOutages: readonly MeasuredOutage[];
  /** Missing while the round lasts. */
  readonly history?: Pick<History, 'windowNs' | 'starved'>;
}

function joinOverlapping(outages: readonly MeasuredOutage[]): MeasuredOutage[] {
  const joined: MeasuredOutage[] = [];
  for (const outage of outages.toSorted((one, other) => one.fromMs - other.fromMs)) {
    const last = joined.at(-1);
    if (last === undefined || outage.fromMs > last.untilMs) joined.push(outage);
    else if (outage.untilMs > last.untilMs) joined[joined.length - 1] = { ...outage, fromMs: last.fromMs };
  }
  return joined;
}

function recoveryOf(
  { closeMs, newProcessMs, processes }: FailoverRecords,
  { run, strategy, ttlMs }: FailoverFacts,
  readyMs: number,
  unended: MeasuredOutage | undefined,
): FailoverResult['recovery'] {
  const hasWatchedSince = (ms: number): boolean => closeMs - ms >= recoveryLimitMs(ttlMs, strategy.topology);
  if (processes.length === 0) return 'not decided';
  if (unended !== undefined) return hasWatchedSince(Math.max(readyMs, unended.fromMs)) ? 'no recovery' : 'not decided';
  if (hasWatchedSince(readyMs)) return 'recovered';
  // Sentinel lets the old primary work for about 10 s, so an early grant proves nothing.
  const hasOldPrimary = run.how === 'planned' && strategy.topology.kind === 'sentinel';
  const isFailing = processes.some(({ gaps, lastError }) => lastError !== null || gaps.some(({ isLast }) => isLast));
  const lacksNewProcess = newProcessMs === null && startsNewProcess(strategy.topology);
  return lacksNewProcess || hasOldPrimary || isFailing ? 'not decided' : 'recovered';
}

/** Returns true if the processes never had the CPU for half of the time that a recovery may take. */
function lackedCpuSince(readyMs: number, { history, ttlMs, strategy }: FailoverFacts): boolean {
  if (history?.starved === undefined || history.starved.length === 0) return false;
  const [openNs, toNs] = history.windowNs;
  return (
    longestClearMs({ fromNs: openNs + readyMs * 1e6, toNs }, history.starved) <
    recoveryLimitMs(ttlMs, strategy.topology) / 2
  );
}

/** Returns the verdict, and the outages of the worst process. */
export function evaluateFailover(
  records: FailoverRecords,
  facts: FailoverFacts,
): { failover: FailoverResult; outages: MeasuredOutage[] } {
  const { processes, closeMs, newProcessMs } = records;
  const fault = facts.faults.find(isFailover);
  const startMs = Math.min(fault?.startedMs ?? closeMs, closeMs);
  const readyMs = fault?.steps.at(-1)?.atMs ?? Infinity;
  const own = processes.map(({ gaps }) => findOutages(gaps, facts));
  const stuck = processes.filter((_, at) => own[at].some(({ hasEnded }) => !hasEnded));
  const shared = facts.sharedOutages.filter(
    (one) => one.hasEnded || lengthOf(one) >= recoveryLimitMs(facts.ttlMs, facts.strategy.topology),
  );
  const outages = joinOverlapping([...own.flat(), ...shared]);
  const recovery = recoveryOf(
    records,
    facts,
    readyMs,
    outages.find(({ hasEnded }) => !hasEnded),
  );
  const wasStarved = recovery === 'no recovery' && lackedCpuSince(readyMs, facts);
  const failover: FailoverResult = {
    ...facts.run,
    recovery,
    ...(wasStarved && { recovery: 'not decided', wasStarved }),
    serversReadyMs: readyMs > closeMs || !hasSpareServer(facts.strategy) ? null : readyMs - startMs,
    worksMs: recovery === 'recovered' ? Math.max(0, ...outages.map(({ untilMs }) => untilMs - startMs)) : null,
    watchedMs: closeMs - startMs,
    newProcessMs: newProcessMs === null ? null : newProcessMs - startMs,
    stuckProcesses: stuck.length,
    lastError: stuck.flatMap(({ lastError }) => lastError ?? []).at(0) ?? null,
    unansweredMs: Math.max(0, ...stuck.map(({ unansweredMs }) => unansweredMs)),
  };
  return { failover, outages };
}

/** Selects the round that stands for all repetitions. */
export function worstFailover(rounds: readonly { failover?: FailoverResult }[]): { failover?: FailoverResult } {
  const all = rounds.flatMap(({ failover }) => failover ?? []);
  const failover =
    all.find(({ recovery }) => recovery === 'no recovery') ??
    all.find(({ recovery }) => recovery === 'not decided') ??
    all.toSorted((one, other) => (other.worksMs ?? 0) - (one.worksMs ?? 0)).at(0);
  return failover === undefined ? {} : { failover };
}
