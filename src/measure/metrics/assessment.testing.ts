import type { RunResult } from '../../contract/index.js';
import { run } from '../../reports/benchmark/testing.js';
import { assess } from './assessment.js';

/** Returns in one word what the assessment of a run says about mutual exclusion. Null if it was not checked. */
export function heldTwice(changes: Partial<RunResult>): 'never' | 'BROKEN' | 'not decided' | null {
  const { hasTwoHolders, whyUntested } = assess(run('a', changes));
  if (hasTwoHolders) return 'BROKEN';
  if (whyUntested === 'not-checked') return null;
  return whyUntested === null ? 'never' : 'not decided';
}
