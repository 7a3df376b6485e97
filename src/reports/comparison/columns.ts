import type { CompareDocument } from '../../measure/compare/document.js';
import type { SideCounts } from '../../measure/compare/exact.js';
import type { Metric } from '../../measure/compare/evaluate.js';
import { sides } from '../../measure/compare/plan.js';
import type { Field, Page } from '../shared/page.js';

type Columns = Readonly<Record<string, (document: CompareDocument, metric: Metric) => Field>>;

const counts: Readonly<Record<string, (side: SideCounts) => Field>> = {
  Grants: ({ grants }) => grants,
  CheckedGrants: ({ checked }) => checked,
  Violations: ({ checked, violations }) => (checked === 0 && violations === 0 ? null : violations),
  CommandsPerGrant: ({ commandsPerGrant }) => commandsPerGrant,
  RoundTripsPerGrant: ({ roundTripsPerGrant }) => roundTripsPerGrant,
};

const columns: Columns = {
  schemaVersion: (document) => document.schemaVersion,
  kind: (document) => document.kind,
  startedAt: (document) => document.startedAt,
  seed: (document) => document.seed,
  partial: (document) => document.partial,
  verdict: (document) => document.verdict,
  baseline: ({ plan }) => plan.baseline.label,
  candidate: ({ plan }) => plan.candidate.label,
  baselineCommit: ({ plan }) => plan.baseline.commit,
  candidateCommit: ({ plan }) => plan.candidate.commit,
  baselineClient: ({ plan }) => plan.baseline.client,
  candidateClient: ({ plan }) => plan.candidate.client,
  contenders: ({ plan }) => plan.contenders,
  keys: ({ plan }) => plan.keys,
  ttlMs: ({ plan }) => plan.ttlMs,
  holdMs: ({ plan }) => plan.holdMs,
  thinkMs: ({ plan }) => plan.thinkMs,
  metric: (_, metric) => metric.name,
  // Unit of the values in `baselineFigure` and `candidateFigure`.
  unit: (_, metric) => metric.unit,
  baselineFigure: (_, metric) => metric.baseline,
  candidateFigure: (_, metric) => metric.candidate,
  changeRatio: (_, metric) => metric.change?.estimate ?? null,
  changeLowRatio: (_, metric) => metric.change?.low ?? null,
  changeHighRatio: (_, metric) => metric.change?.high ?? null,
  metricVerdict: (_, metric) => metric.verdict,
  floorRatio: (_, metric) => metric.floor,
  smallestRatio: (_, metric) => metric.smallest,
  generations: (document) => document.generations.length,
  confirmingGenerations: (document) => document.confirming.length,
  slices: (document) => document.design.slices,
  sliceMs: (document) => document.design.sliceMs,
  ...Object.fromEntries(
    sides.flatMap((side) =>
      Object.entries(counts).map(([name, of]) => [side + name, ({ exact }: CompareDocument) => of(exact[side])]),
    ),
  ),
  countsComparable: (document) => document.exact.comparable,
  invalid: (document) => document.invalid.join('; '),
  folder: (document) => document.folder,
  gated: (_, metric) => metric.gated,
};

export function csvTableOf(document: CompareDocument): Page['csvTable'] {
  return {
    columns: Object.keys(columns),
    rows: document.metrics.map((metric) => Object.values(columns).map((of) => of(document, metric))),
  };
}
