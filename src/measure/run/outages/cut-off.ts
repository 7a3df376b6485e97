/**
 * Finds the times in which one worker could not reach the servers, while others got locks. A worker also goes without
 * locks if the lock is unfair or the machine is busy, so each such time needs evidence.
 */
import type { GrantRows, MeasuredOutage, Plan } from '../../../contract/index.js';
import { lengthOf, outageIn, overlapOf, shortestOutageMs, type Span } from '../../../rules/outages.js';
import { requestsIn } from '../../record/request-series.js';
import type { WorkerReport } from '../../worker/protocol.js';
import type { RoundFacts } from './find-outages.js';
import { GrantGaps } from './grant-gaps.js';

/** The times without a grant, for each worker on its own. */
export class WorkerGaps {
  readonly all: readonly GrantGaps[];
  readonly #contenders: number;

  constructor(windowNs: readonly [number, number], { workers, contenders }: Pick<Plan, 'workers' | 'contenders'>) {
    this.all = workers < 2 ? [] : Array.from({ length: workers }, () => new GrantGaps(windowNs));
    this.#contenders = contenders;
  }

  rows(rows: GrantRows): void {
    for (let row = 0; row < rows.count; row += 1)
      this.all.at(Math.floor(rows.contender[row] / this.#contenders))?.row(rows, row);
  }
}

/** Returns false if the worker itself may have stood still for much of this time. */
export function hasLoopRun({ eventLoopDelayMsMax }: WorkerReport, span: Span): boolean {
  return (eventLoopDelayMsMax ?? Infinity) < lengthOf(span) / 2;
}

/** Counts the requests that began within this time, and ended with an error or without an answer. */
function failuresIn({ requests, lostToOthers }: WorkerReport, { fromMs, untilMs }: Span, slotMs: number) {
  const [first, end] = [Math.ceil(fromMs / slotMs), Math.floor(untilMs / slotMs)];
  const all = requestsIn(requests.flatMap(({ slots }) => slots.slice(first, end))).failed;
  return { all, lostToOthers: lostToOthers.slice(first, end).reduce((sum, count) => sum + count, 0) };
}

export function hasFailedIn(report: WorkerReport, span: Span, slotMs: number): boolean {
  return failuresIn(report, span, slotMs).all > 0;
}

/** Returns whether most failures were due to the servers. Many locks also throw if another client holds the lock. */
function hasLostServersIn(report: WorkerReport, span: Span, slotMs: number): boolean {
  const { all, lostToOthers } = failuresIn(report, span, slotMs);
  return lostToOthers < all / 2;
}

/** These faults keep all answers of a server from a worker. */
const blockingFaults = new Set(['cut', 'cut-replies', 'blackhole']);

/** Returns the times in which a fault kept the answers of too many servers from this worker, but not from all workers. */
function blockedTimes(worker: number, workers: number, { faults, strategy }: RoundFacts): Span[] {
  return faults.flatMap(({ name, effective, clients, servers, startedMs, healedMs }) => {
    const isBlocked =
      effective && blockingFaults.has(name) && clients.includes(`worker ${worker}`) && clients.length < workers;
    const isTooMany = servers.includes('primary') || servers.length > strategy.claims.toleratesDown;
    return isBlocked && isTooMany && startedMs !== null ? { fromMs: startedMs, untilMs: healedMs ?? Infinity } : [];
  });
}

/** Returns the parts of a worker's outage that lie outside the outages of all workers, which are in their order. */
function outside(own: MeasuredOutage, shared: readonly Span[]): MeasuredOutage[] {
  const parts: MeasuredOutage[] = [];
  let { fromMs } = own;
  for (const other of shared.filter((one) => lengthOf(overlapOf(one, own)) > 0)) {
    parts.push({ ...own, fromMs, untilMs: other.fromMs, hasEnded: true });
    fromMs = other.untilMs;
  }
  return [...parts, { ...own, fromMs }];
}

export interface CutOffFacts extends RoundFacts {
  readonly slotMs: number;
  readonly sharedOutages: readonly Span[];
}

/** Returns the times for each worker. Empty if a worker has sent no report. */
export function findCutOffs(
  gaps: readonly GrantGaps[],
  reports: readonly WorkerReport[],
  facts: CutOffFacts,
): MeasuredOutage[][] {
  const { round, slotMs, sharedOutages, quickMs } = facts;
  if (reports.length < gaps.length) return [];
  const leastMs = Math.max(shortestOutageMs, 2 * quickMs);
  return gaps.map((ofWorker, worker) => {
    const report = reports[worker];
    const blocked = blockedTimes(worker, gaps.length, facts);
    const proven = (part: MeasuredOutage): MeasuredOutage[] => {
      if (hasLostServersIn(report, part, slotMs)) return [part];
      return blocked.map((span) => ({
        ...part,
        ...overlapOf(part, span),
        hasEnded: part.hasEnded || span.untilMs < part.untilMs,
      }));
    };
    return ofWorker
      .close(report.failures)
      .flatMap((gap) => outageIn(gap, { leastMs }) ?? [])
      .flatMap((own) => outside({ ...own, round }, sharedOutages))
      .flatMap(proven)
      .filter((part) => lengthOf(part) > leastMs && hasLoopRun(report, part));
  });
}
