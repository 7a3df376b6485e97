/** Calculates fields that a stored run lacks from the values that it has measured. */
import type { ErrorKind, ErrorTable, MeasuredOutage, Requests, RunResult } from '../contract/index.js';
import { assess } from '../measure/metrics/assessment.js';
import { kindOfCommands } from '../measure/record/error-kinds.js';
import { leastOutageMs, shortestOutageMs } from '../rules/outages.js';

type Measured = Omit<RunResult, 'requests' | 'outages' | 'errorTable'>;

export function requestsOf({ attempts, grants, refused, cancelled }: Measured): Requests {
  const gaveUp = refused.busy ?? 0;
  const failed = Math.max(0, attempts - grants - gaveUp - cancelled);
  return { asked: attempts, succeeded: grants, gaveUp, failed, open: cancelled };
}

/** Finds the outages among the periods without a successful acquire. */
export function estimatedOutagesOf({ faults, course, seriesRound, series, retry }: Measured): MeasuredOutage[] {
  const endMs = series.at(-1)?.tMs ?? 0;
  if (faults.length === 0)
    return (course?.outages ?? []).map(({ fromMs, untilMs }) => {
      return { round: seriesRound, fromMs, untilMs, hasEnded: untilMs < endMs };
    });
  return faults.flatMap(({ round, effective, startedMs, longestGap: gap, gapBeforeMs, keptInside }) => {
    if (!effective || gap === null || startedMs === null) return [];
    const usualGapMs = gapBeforeMs ?? 0;
    const untilMs = gap.untilMs ?? Math.max(endMs, startedMs + gap.ms);
    const fromMs = untilMs - gap.ms;
    const isAtFault = fromMs <= (keptInside?.untilMs ?? startedMs) + usualGapMs + shortestOutageMs;
    if (gap.ms <= leastOutageMs(isAtFault || gap.untilMs === null, usualGapMs, retry.maxMs)) return [];
    return { round, fromMs, untilMs, hasEnded: gap.untilMs !== null };
  });
}

/** Builds the table from the counts by error code, and from the servers' replies. */
export function errorTableOf({ errors, nodeFailures, calls }: Measured): ErrorTable {
  const thrown = (during: string | null, message: string, count: number): ErrorKind => {
    return { count, source: 'thrown', during, message };
  };
  const operations =
    calls?.calls.map((call) => thrown(call.name, call.firstError ?? '', call.errors)) ??
    Object.entries(errors).map(([code, count]) => thrown(null, code, count));
  const kinds = [...operations, ...nodeFailures.map(kindOfCommands)].filter(({ count }) => count > 0);
  return { kinds: kinds.sort((a, b) => b.count - a.count), otherCount: 0 };
}

/** Returns the violations of the late-release phase. They must be from there if no contended round has one. */
export function lateViolationsOf(run: RunResult): number {
  const { repeats } = run;
  if (repeats.length === 0 || repeats.some(({ violations }) => violations > 0)) return 0;
  return Math.max(0, ...assess(run).failures.map(({ check, violations }) => (check === 'real-jobs' ? 0 : violations)));
}
