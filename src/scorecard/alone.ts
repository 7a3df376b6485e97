/** Measures short outages again. The tests of a scorecard share the cores, and that alone can cause such an outage. */
import type { Step } from '../measure/studies/steps.js';
import { shortestOutageMs } from '../rules/outages.js';
import { isOpen, type ScorecardCell } from './cell.js';

/** On two shared cores, Redlock with one dead server had gaps of up to 500 ms between grants, and 44 ms alone. */
const shortOutageMs = 3 * shortestOutageMs;

/**
 * Returns the step that repeats the test of `cell` after all others, or none. Its result replaces `cell`, even if it is
 * worse.
 */
export function stepsAlone(cell: ScorecardCell | undefined, step: Step<ScorecardCell>): Step<ScorecardCell>[] {
  if (cell?.event === undefined || cell.outcome !== 'held' || cell.alone) return [];
  if (cell.outageMs === null || cell.outageMs === 0 || cell.outageMs >= shortOutageMs) return [];
  const keep = (result: ScorecardCell): void => {
    if (!isOpen(result)) step.keep({ ...result, alone: true });
  };
  return [{ ...step, title: `${step.title}, repeated on its own`, total: null, keep }];
}
