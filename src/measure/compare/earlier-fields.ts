/**
 * Keeps comparison results readable for programs that expect schema version 1: adds the old field names, or converts
 * the whole document.
 */
import {
  addressesInFirstVersion,
  strategyInFirstVersion,
  strategyWithEarlierNames,
  withOtherAddresses,
} from '../../base/earlier-names.js';
import { omit } from '../../base/omit.js';
import { median } from '../../base/statistics.js';
import type { RoundCounts } from '../run/round-summary.js';
import type { CompareDocument } from './document.js';
import type { Totals, WorkerSetResults } from './worker-set.js';
import { sides, type ComparePlan, type Side } from './plan.js';
import { sum } from '../../base/sum.js';

export function comparePlanWithEarlierNames(plan: ComparePlan): ComparePlan {
  return { ...withOtherAddresses(plan), ...forBoth((side) => strategyWithEarlierNames(plan[side])) };
}

export function comparePlanInFirstVersion(plan: ComparePlan): unknown {
  return { ...plan, ...addressesInFirstVersion(plan), ...forBoth((side) => strategyInFirstVersion(plan[side])) };
}

/**
 * Adds the fields of schema version 1 to a comparison result. Values that the result does not contain are set to null.
 */
export function comparisonWithEarlierNames(document: CompareDocument): CompareDocument {
  const { plan, design, noise, generations, confirming } = document;
  const delaysMs = generations.flatMap(({ pairs }) =>
    pairs.flatMap((pair) => sides.flatMap((side) => pair[side].loopDelayMs ?? [])),
  );
  const added = {
    // Schema version 1 discarded the first `discardMs` of each measurement interval. The current version discards
    // nothing.
    design: { discardMs: 0, ...design },
    noise: { loopDelayMs: delaysMs.length === 0 ? null : median(delaysMs), ...noise },
  };
  return {
    ...document,
    ...added,
    plan: comparePlanWithEarlierNames(plan),
    generations: generations.map(generationWithEarlierNames),
    confirming: confirming.map(generationWithEarlierNames),
  };
}

export function comparisonInFirstVersion(document: CompareDocument): unknown {
  const named = comparisonWithEarlierNames(document);
  const generationOf = (generation: WorkerSetResults): unknown => ({
    ...omit(generation, 'acquireP99Us', 'cycleP99Us'),
    pairs: generation.pairs.map((pair) => ({
      ...pair,
      ...forBoth((side) => omit(pair[side], 'locks', 'nodeFailures')),
    })),
  });
  return {
    ...named,
    schemaVersion: 1,
    plan: comparePlanInFirstVersion(document.plan),
    generations: named.generations.map(generationOf),
    confirming: named.confirming.map(generationOf),
  };
}

function generationWithEarlierNames(generation: WorkerSetResults): WorkerSetResults {
  const { pairs, acquireP99Us, cycleP99Us, totals } = generation;
  const summariseRound = (window: RoundCounts): RoundCounts & { readonly cycles: number } => ({
    ...window,
    cycles: window.locks,
    cycleP50Us: window.cycleP50Us ?? null,
    loopDelayMs: window.loopDelayMs ?? null,
    queuedMs: window.queuedMs ?? null,
  });
  const knownTotals = (side: Side): Totals => ({
    cycles: sum(pairs, (pair) => pair[side].locks),
    cycleP50Us: null,
    cycleP99Us: cycleP99Us?.[side] ?? null,
    acquireP50Us: null,
    acquireP99Us: acquireP99Us[side],
  });
  return {
    ...generation,
    pairs: pairs.map((pair) => ({ ...pair, ...forBoth((side) => summariseRound(pair[side])) })),
    totals: totals === undefined ? forBoth(knownTotals) : totals,
  };
}

function forBoth<T>(valueOf: (side: Side) => T): Record<Side, T> {
  return { baseline: valueOf('baseline'), candidate: valueOf('candidate') };
}
