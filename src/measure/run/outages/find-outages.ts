/** Applies the definition in `src/rules/outages.ts` to the records of a round. */
import {
  leastOutageMs,
  lengthOf,
  longestFirst,
  outageIn,
  overlapOf,
  shortestOutageMs,
  type GrantGap,
  type Span,
} from '../../../rules/outages.js';
import {
  layoutOf,
  type FaultRecord,
  type MeasuredOutage,
  type Outage,
  type TestedLock,
} from '../../../contract/index.js';
import type { FaultRecordBase } from '../../../faults/shared/completed-fault.js';
import { takesDown } from '../../../verify/checks/shared/servers-down.js';
import { longestSleepMs, type Waiter } from '../../../rules/retry-name.js';

export interface RoundFacts {
  readonly round: number;
  readonly strategy: Pick<TestedLock, 'claims' | 'topology' | 'handOverMs'> & Waiter;
  readonly faults: readonly FaultRecord[];
  /** The times in which lockbench's own probes got no answer. */
  readonly silences: readonly Span[];
  /** The time that a quick request has taken. */
  readonly quickMs: number;
  /** True if the old primary goes on working during the failover. Default: false */
  readonly isPlannedSwitch?: boolean;
}

const mostOutages = 50;
const overlaps = (one: Span, other: Span): boolean => lengthOf(overlapOf(one, other)) >= 0;

/** Returns the time in which a fault has left too few servers for the lock. */
export function downTimeOf(fault: FaultRecordBase, { claims, topology }: RoundFacts['strategy']): Span[] {
  const { name, startedMs, healedMs, restartedMs, steps, servers, keptInside } = fault;
  const lastStep = steps.at(-1);
  if (startedMs === null) return [];
  // The steps of a failover begin with the loss of the primary, and end with the promotion.
  if (name === 'failover' && layoutOf({ topology, claims }) === 'quorum') return [];
  const firstStep = steps.find(({ isPreparation }) => isPreparation !== true);
  if (firstStep !== undefined && lastStep !== undefined) return [{ fromMs: firstStep.atMs, untilMs: lastStep.atMs }];
  const hitsOnlyCopy = topology.kind === 'redis-cluster' && keptInside !== null;
  const isTooMany = servers.length > claims.toleratesDown || hitsOnlyCopy;
  const stopsServers = takesDown.has(name) || name === 'busy-script' || restartedMs !== undefined;
  return stopsServers && isTooMany ? [{ fromMs: startedMs, untilMs: restartedMs ?? healedMs ?? Infinity }] : [];
}

function changesOf({ startedMs, healedMs, steps }: FaultRecord): number[] {
  return [startedMs, healedMs, ...steps.map(({ atMs }) => atMs)].filter((ms) => ms !== null);
}

export function findOutages(gaps: readonly GrantGap[], facts: RoundFacts): MeasuredOutage[] {
  const { round, strategy, faults, silences, quickMs } = facts;
  const closeMs = gaps.find(({ isLast }) => isLast)?.untilMs ?? Infinity;
  const changes = faults.flatMap(changesOf).filter((ms) => ms < closeMs);
  const firstChangeMs = changes.length === 0 ? 0 : Math.min(...changes);
  const beforeFault = gaps.filter(({ untilMs }) => untilMs < firstChangeMs);
  const [longestBefore] = longestFirst(beforeFault.flatMap((gap) => outageIn(gap, { leastMs: 0 }) ?? []));
  const usualMs = Math.max(quickMs, strategy.handOverMs ?? 0);
  const suspects = [...silences, ...changes.map((ms) => ({ fromMs: ms, untilMs: ms + shortestOutageMs + usualMs }))];
  const serversDown = facts.isPlannedSwitch === true ? [] : faults.flatMap((fault) => downTimeOf(fault, strategy));
  const healedMs = Math.max(...faults.flatMap((fault) => fault.healedMs ?? []).filter((ms) => ms < closeMs));
  const laterMs = leastOutageMs(false, usualMs, longestSleepMs(strategy));
  const waitBeforeMs = longestBefore === undefined ? 0 : lengthOf(longestBefore);
  // A majority of independent servers needs no failover, so the likelier cause of a short gap is a retry delay.
  const hitsServers = faults.length > 0 && faults.every(({ servers }) => servers.length > 0);
  const keepsMajority = layoutOf(strategy) === 'quorum' && hitsServers && serversDown.length === 0;
  const retryMs = keepsMajority ? longestSleepMs(strategy) + 2 * usualMs : 0;
  const unusualMs = leastOutageMs(true, Math.max(usualMs, waitBeforeMs), 0);
  const atFaultMs = Math.min(laterMs, Math.max(retryMs, unusualMs));
  return gaps.flatMap((gap) => {
    const leastMs = suspects.some((span) => overlaps(span, gap)) ? atFaultMs : laterMs;
    const outage = outageIn(gap, { leastMs, serversDown, healedMs });
    return outage === null ? [] : { round, ...outage };
  });
}

/** Returns the longest outages and one that has not ended, in their order. */
export function outagesToStore(outages: readonly MeasuredOutage[]): MeasuredOutage[] {
  const longest = longestFirst(outages).slice(0, mostOutages);
  return outages.filter((outage) => !outage.hasEnded || longest.includes(outage));
}

export function withSilentServers(outage: Span, probed: readonly Outage[]): Outage {
  const names = probed.filter((one) => overlaps(one, outage)).flatMap(({ silentServers }) => silentServers);
  return { fromMs: Math.round(outage.fromMs), untilMs: Math.round(outage.untilMs), silentServers: [...new Set(names)] };
}
