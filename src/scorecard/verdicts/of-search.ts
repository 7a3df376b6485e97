/** Evaluates the result of a search for bugs. */
import {
  isBreak,
  type FaultOutcome,
  type LockFindingName,
  type LockTest,
  type Simulation,
  type TestCaseTrace,
  type TraceBug,
} from '../../contract/index.js';
import { notDecided, type Verdict } from '../cell.js';

export type SearchedEvent = 'job throws' | 'job outlasts the TTL' | 'connection breaks';

export const traceLines = ({ events }: Pick<TestCaseTrace, 'events'>): readonly string[] =>
  events.map(({ atMs, text }) => `${(atMs / 1000).toFixed(3)} s  ${text}`);

function outcomeOf(mistake: TraceBug | null, refusedWrites: number): FaultOutcome {
  if (mistake === 'late-write') return 'late write';
  // Crashed or stuck clients do not count as `BROKEN`, because they do not violate mutual exclusion.
  if (isBreak({ mistake })) return 'BROKEN';
  return refusedWrites > 0 ? 'refused' : 'held';
}

/** Evaluates a search with one fault. */
export function verdictOfSearch({ whyNoEffect, found, refusal, refusedWrites = 0, stories }: Simulation): Verdict {
  if (whyNoEffect !== undefined) return { ...notDecided(whyNoEffect), refusedOperations: 0, trials: stories };
  const notified = found ?? refusal;
  return {
    outcome: outcomeOf(found?.mistake ?? null, refusedWrites),
    ...(found?.mistake && { rule: found.mistake }),
    ...(notified && { story: traceLines(notified) }),
    refusedOperations: refusedWrites,
    trials: stories,
  };
}

/**
 * Evaluates one event by the whole search of a user's lock. The outcome is `not tested` if the search leaves it open.
 */
export function verdictOfFindings(
  { findings, coverage, renews, endsWithConnection }: LockTest,
  event: SearchedEvent,
): Verdict {
  const has = (...names: readonly LockFindingName[]): boolean => findings.some(({ name }) => names.includes(name));
  if (event === 'job throws') {
    if (has('kept-after-failure', 'kept-after-job', 'release-without-effect')) return { outcome: 'no lock' };
    return { outcome: coverage?.played['failed-job'] === undefined ? 'not tested' : 'held' };
  }
  if (event === 'connection breaks') {
    if (has('never-reconnects')) return { outcome: 'no lock' };
    return { outcome: has('works-after-disconnect') ? 'BROKEN' : 'not tested' };
  }
  if (has('no-renewal')) return { outcome: 'BROKEN' };
  if (renews || endsWithConnection) return { outcome: 'held' };
  return notDecided('the lock did not renew itself, but the job may extend it');
}
