/** Puts the checks of a lock against a revision into words, once for all formats. */
import type { AgainstDocument, RealTimePart } from '../../measure/compare/against-document.js';
import { ofKind, type Comparison, type Decided } from '../../measure/compare/checks/checks.js';
import { lockComparison, type LockCheck } from '../../measure/compare/checks/of-lock.js';
import { costChange, hasRow } from './cost-words.js';
import { firstGrowth, growthChange } from './growth-words.js';
import type { MetricChange } from './metric-change.js';
import { cpuChange, parallelChange, probeChange } from './probe-words.js';
import { timedChange, twoHoldersChange } from './timed-words.js';

/** `row` is missing for a check that is not about a metric. */
export type Described = Decided<LockCheck> & { readonly row?: MetricChange };

export interface LockReport extends Comparison<LockCheck> {
  readonly document: AgainstDocument;
  readonly checks: readonly Described[];
}

function rowOf(check: LockCheck, document: AgainstDocument): MetricChange | undefined {
  const { state } = check;
  switch (check.kind) {
    case 'cost':
      return costChange(check.change, state, document);
    case 'growth':
      return growthChange(check.change, state, document);
    case 'probe':
      return probeChange(check.change, state, document);
    case 'parallel keys':
      return parallelChange(check.change, state);
    case 'cpu':
      return cpuChange(check.change, state, document);
    case 'timed metric':
      return timedChange(check.part, check.metric, state);
    case 'two holders':
      return twoHoldersChange(check.part, state);
    default:
      return undefined;
  }
}

export function lockReportOf(document: AgainstDocument): LockReport {
  const comparison = lockComparison(document);
  const checks = comparison.checks.map((check) => {
    const row = rowOf(check, document);
    return { ...check, ...(row && { row }) };
  });
  return { ...comparison, document, checks };
}

/** Leaves out the metrics that have a row only if they have changed. */
export function isShown(check: LockCheck): boolean {
  if (check.kind === 'growth') return check.state !== 'same' && check.state !== 'unknown';
  return check.kind !== 'cost' || hasRow(check.change, check.state);
}

/** Returns the rows of some kinds of check. The most telling regression of the scaling comes first. */
export function rowsOf({ checks }: LockReport, ...kinds: LockCheck['kind'][]): readonly MetricChange[] {
  const first = firstGrowth(ofKind(checks, 'growth').flatMap(({ state, change }) => (state === 'worse' ? change : [])));
  const isFirst = (check: LockCheck): number => Number(check.kind === 'growth' && check.change === first);
  const shown = ofKind(checks, ...kinds).filter(isShown);
  return shown.toSorted((a, b) => isFirst(b) - isFirst(a)).flatMap(({ row }) => row ?? []);
}

export const inconclusiveLoads = ({ checks }: LockReport): readonly RealTimePart[] =>
  ofKind(checks, 'timed load').flatMap(({ state, part }) => (state === 'inconclusive' ? part : []));
