/** Reads stored comparisons. Those with schema version 1 are converted to the current format. */
import type { Addresses, Endpoint } from '../../contract/index.js';
import { addressesOf, backendOf, type Engine } from '../../base/earlier-names.js';
import { compareSchemaVersion, type CompareDocument, type Confirmation } from './document.js';
import type { WorkerSetResults } from './worker-set.js';
import type { Metric } from './evaluate.js';
import type { ComparePlan, Side, SidePlan } from './plan.js';
import type { RoundCounts } from '../run/round-summary.js';

type OldSide = Omit<SidePlan, 'backend'> & { readonly engine?: Engine };

interface OldPlan extends Omit<ComparePlan, 'external' | Side> {
  readonly external: readonly Endpoint[];
  readonly addresses?: Addresses;
  readonly baseline: OldSide;
  readonly candidate: OldSide;
}

type OldWindow = Omit<RoundCounts, 'locks' | 'nodeFailures'> & { readonly cycles: number };

interface OldGeneration extends Omit<WorkerSetResults, 'pairs'> {
  readonly pairs: readonly (Readonly<Record<Side, OldWindow>> & { readonly first: Side })[];
}

interface OldDocument extends Omit<CompareDocument, 'schemaVersion' | 'plan' | 'generations' | 'confirming'> {
  readonly schemaVersion: 1;
  readonly plan: OldPlan;
  readonly generations: readonly OldGeneration[];
  readonly confirming: readonly OldGeneration[];
}

/** Converts a stored comparison to the current format. Returns null if its schema version is unknown. */
export function currentComparison(stored: CompareDocument | OldDocument): CompareDocument | null {
  if (stored.schemaVersion === compareSchemaVersion) return withGates(stored);
  if (stored.schemaVersion !== 1) return null;
  return {
    ...stored,
    schemaVersion: compareSchemaVersion,
    plan: convertPlan(stored.plan),
    generations: stored.generations.map(convertGeneration),
    confirming: stored.confirming.map(convertGeneration),
  };
}

/**
 * Sets `gated` to true where the field is missing. Older result files list only the metrics that decide the verdict.
 */
function withGates(document: CompareDocument): CompareDocument {
  const gated = (metrics: readonly Metric[]): readonly Metric[] =>
    metrics.map((one) => ({ ...one, gated: one.gated ?? true }));
  const { metrics, confirmation } = document;
  const confirmed: Confirmation | null =
    confirmation === null ? null : { ...confirmation, metrics: gated(confirmation.metrics) };
  return { ...document, metrics: gated(metrics), confirmation: confirmed };
}

function convertPlan({ external, addresses, baseline, candidate, ...plan }: OldPlan): ComparePlan {
  const side = (one: OldSide): SidePlan => ({ ...one, backend: backendOf(one.engine) });
  return { ...plan, external: addressesOf(external, addresses), baseline: side(baseline), candidate: side(candidate) };
}

function convertGeneration(generation: OldGeneration): WorkerSetResults {
  const { pairs, totals } = generation;
  const window = (one: OldWindow): RoundCounts => ({ ...one, locks: one.cycles, nodeFailures: [] });
  const p99Us = (name: 'acquireP99Us' | 'cycleP99Us'): Record<Side, number | null> => ({
    baseline: totals?.baseline[name] ?? null,
    candidate: totals?.candidate[name] ?? null,
  });
  return {
    ...generation,
    pairs: pairs.map(({ first, baseline, candidate }) => {
      return { first, baseline: window(baseline), candidate: window(candidate) };
    }),
    acquireP99Us: p99Us('acquireP99Us'),
    cycleP99Us: p99Us('cycleP99Us'),
  };
}
