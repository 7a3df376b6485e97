/** Reads a comparison of two locks, `compare.json`. */
import { join } from 'node:path';
import { omit } from '../base/omit.js';
import { compareSchemaVersion, type CompareDocument } from '../measure/compare/document.js';
import type { Metric } from '../measure/compare/evaluate.js';
import type { SideCounts } from '../measure/compare/exact.js';
import type { ComparePlan, Side, SidePlan } from '../measure/compare/plan.js';
import type { WorkerSetResults } from '../measure/compare/worker-set.js';
import type { RoundCounts } from '../measure/run/round-summary.js';
import { readStored, unknownVersion } from './file.js';
import { currentStrategy, fromFirstStrategy } from './plan.js';
import type { Lacking } from './lacking.js';
import { currentAddresses, type StoredAddresses } from './version-1-names.js';

type StoredMetric = Lacking<Metric, 'gated'>;

/** Version 1 has `cycles` instead of `locks`. */
type StoredRound = Lacking<RoundCounts, 'locks' | 'nodeFailures' | 'cycleP50Us' | 'loopDelayMs' | 'queuedMs'> & {
  readonly cycles?: number;
};

interface StoredSet extends Omit<Lacking<WorkerSetResults, 'acquireP99Us' | 'cycleP99Us' | 'totals'>, 'pairs'> {
  readonly pairs: readonly (Readonly<Record<Side, StoredRound>> & { readonly first: Side })[];
}

export interface StoredComparison extends Omit<
  CompareDocument,
  'schemaVersion' | 'plan' | 'design' | 'noise' | 'generations' | 'confirming'
> {
  readonly schemaVersion: 1 | 2;
  readonly plan: Omit<ComparePlan, 'external'> & StoredAddresses;
  readonly design: CompareDocument['design'] & { readonly discardMs?: number };
  readonly noise: Lacking<CompareDocument['noise'], 'loopDelayMs'>;
  readonly generations: readonly StoredSet[];
  readonly confirming: readonly StoredSet[];
}

export function readComparison(folder: string): CompareDocument {
  const stored = readStored(join(folder, 'compare.json'), JSON.parse) as StoredComparison;
  if (![1, compareSchemaVersion].includes(stored.schemaVersion))
    throw unknownVersion(folder, stored.schemaVersion, compareSchemaVersion);
  return { ...currentComparison(stored), folder };
}

export function currentComparison(stored: StoredComparison): CompareDocument {
  const { confirmation } = stored;
  return {
    ...stored,
    schemaVersion: compareSchemaVersion,
    plan: currentPlan(stored),
    // Only version 1 discarded the start of each round. Later files repeat that field with 0.
    design: stored.design.discardMs === 0 ? omit(stored.design, 'discardMs') : stored.design,
    noise: { ...stored.noise, loopDelayMs: stored.noise.loopDelayMs ?? null },
    metrics: stored.metrics.map(currentMetric),
    exact: { ...stored.exact, ...forBoth((side) => currentCounts(stored.exact[side])) },
    confirmation: confirmation && { ...confirmation, metrics: confirmation.metrics.map(currentMetric) },
    generations: stored.generations.map(currentSet),
    confirming: stored.confirming.map(currentSet),
  };
}

/** A file without `gated` lists only the metrics that decide the verdict. */
export function currentMetric(metric: StoredMetric): Metric {
  return { ...metric, gated: metric.gated ?? true };
}

function currentPlan({ plan, schemaVersion, clientOptions }: StoredComparison): ComparePlan {
  const sideOf = (side: Side): SidePlan => {
    if (schemaVersion !== 1) return currentStrategy(plan[side]);
    const { package: published } = clientOptions[side];
    const library = typeof published === 'string' ? published : null;
    return { ...currentStrategy(fromFirstStrategy(plan[side], 'off')), library };
  };
  return { ...omit(plan, 'addresses'), external: currentAddresses(plan), ...forBoth(sideOf) };
}

/** Some files have 0 for commands that were not counted. */
function currentCounts(counts: SideCounts): SideCounts {
  const { commandsPerGrant, roundTripsPerGrant } = counts;
  return { ...counts, commandsPerGrant: commandsPerGrant || null, roundTripsPerGrant: roundTripsPerGrant || null };
}

function currentSet(set: StoredSet): WorkerSetResults {
  const { totals = null } = set;
  const p99Us = (name: 'acquireP99Us' | 'cycleP99Us') => set[name] ?? forBoth((side) => totals?.[side][name] ?? null);
  return {
    ...set,
    pairs: set.pairs.map((pair) => ({ ...pair, ...forBoth((side) => currentRound(pair[side])) })),
    acquireP99Us: p99Us('acquireP99Us'),
    cycleP99Us: p99Us('cycleP99Us'),
    totals,
  };
}

function currentRound({ cycles, ...round }: StoredRound): RoundCounts {
  const { locks = cycles as number, nodeFailures = [], cycleP50Us = null, loopDelayMs = null, queuedMs = null } = round;
  return { ...round, locks, nodeFailures, cycleP50Us, loopDelayMs, queuedMs };
}

function forBoth<T>(valueOf: (side: Side) => T): Record<Side, T> {
  return { baseline: valueOf('baseline'), candidate: valueOf('candidate') };
}
