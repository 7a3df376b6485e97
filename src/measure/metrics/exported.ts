/** The fields with which JSON, CSV and the API give the same values as the screen. */
import type { RunAssessment, RunResult } from '../../contract/index.js';
import { assess } from './assessment.js';
import { sharesOf } from './failed.js';
import { metrics, valueOf } from './metrics.js';
import { lacksOpenRequests } from './open-requests.js';
import { durationToOutlastLease, longestOutage } from './outage.js';

const hasNeverRecovered = (run: RunResult): boolean => longestOutage(run)?.untilMs === null;

/** Returns whether the value of a metric, such as `wait.p99`, is only a lower bound. */
export function isMetricLowerBound(metric: string, run: RunResult): boolean {
  if (metric === 'outage') return hasNeverRecovered(run);
  return lacksOpenRequests(metric, run);
}

export function exportedAssessment(run: RunResult): RunAssessment {
  const { outcome, reason, checkedAcquires } = assess(run);
  const bounded = metrics.filter((metric) => isMetricLowerBound(metric.name, run) && valueOf(metric, run) !== null);
  const isRecoveryDecided = run.failover?.recovery !== 'not decided' && durationToOutlastLease(run) === null;
  return {
    outcome,
    reason,
    checkedAcquires,
    openShare: sharesOf(run).open,
    lowerBounds: bounded.map(({ name }) => name),
    neverRecovered: hasNeverRecovered(run) && isRecoveryDecided,
  };
}

export function withExportedFields(run: RunResult): RunResult {
  const values = Object.fromEntries(metrics.map((metric) => [metric.name, valueOf(metric, run)]));
  return { ...run, metrics: values, assessment: exportedAssessment(run) };
}
