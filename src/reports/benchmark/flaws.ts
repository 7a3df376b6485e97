/** Names the known flaw of a lock, so that the fastest lock of a comparison does not read as the best one. */
import type { RunResult } from '../../contract/index.js';
import { hasFailed } from '../../measure/metrics/assessment.js';
import { subjectOf } from '../../rules/subject.js';

/** Returns the worst flaw as a predicate, such as "never expires". Null if none is known. */
export function flawOf(run: RunResult): string | null {
  const { exclusion, expires, ownerRelease } = run.claims;
  if (!subjectOf(run).recordsHolders || !exclusion) return null;
  if (!expires) return 'never expires';
  if (!ownerRelease) return "can release another client's lock";
  return hasFailed(run) ? 'failed a safety check' : null;
}

/** Returns a name for use in a sentence, such as "setnx (which never expires)". */
export function nameWithFlaw(run: RunResult): string {
  const flaw = flawOf(run);
  return flaw === null ? run.strategy : `${run.strategy} (which ${flaw})`;
}

/** Returns the flaws by the name of their lock. A single lock is compared with nothing, so it gets none. */
export function flawsOf(runs: readonly RunResult[]): ReadonlyMap<string, string> {
  const flaws = new Map<string, string>();
  for (const run of runs) {
    const flaw = flawOf(run);
    if (flaw !== null && runs.length > 1) flaws.set(run.strategy, flaw);
  }
  return flaws;
}
