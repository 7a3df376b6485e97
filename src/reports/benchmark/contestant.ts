import type { FaultRecord, RunResult } from '../../contract/index.js';
import { isExclusion, isViolation } from '../../judge/checks/shared/run-checks.js';
import { metricNamed, valueOf } from '../../measure/metrics/metrics.js';
import { invalidity } from '../../measure/metrics/run-validity.js';
import { formatCount } from '../../base/units.js';
import type { EvidenceItem, Finding, Level } from '../shared/page.js';
import { plural } from '../shared/text.js';

/**
 * Returns true for the strategy `none`, which works without a lock. Its violations show that the checks can find
 * errors.
 */
export function runsWithoutLock(run: RunResult): boolean {
  return run.topology.kind === 'none' && !run.claims.exclusion;
}

/** Returns whether the results of a lock may be green. A green result would contradict a headline that reports a failure. */
export function hasPassed(run: RunResult): boolean {
  return !run.verdicts.some(isViolation) && run.thresholds.every(({ ok }) => ok) && invalidity(run).length === 0;
}

/** Returns the locks per second, or null if they were not measured. */
export function throughputOf(run: RunResult): number | null {
  return valueOf(metricNamed('throughput')!, run);
}

export function libraryOf({ client, clientOptions, backend }: RunResult): string {
  const { library } = clientOptions;
  return client ?? (typeof library === 'string' ? library : backend);
}

/** Returns the number of grants that were checked, including those during the warm-up. */
export function checkedGrants({ verdicts, grants }: RunResult): number {
  return verdicts.find(({ check }) => check === 'assumptions')?.samples || grants;
}

/**
 * Returns how many grants were checked without finding two holders at the same time. Returns 0 if two holders were
 * found, or if the check had no result.
 */
export function cleanGrants({ verdicts }: RunResult): number {
  return Math.max(0, ...verdicts.flatMap((one) => (isExclusion(one) && one.verdict === 'pass' ? one.samples : [])));
}

/** Returns text such as "14 of 20 trials". */
export function trialsText({ count, violated }: NonNullable<RunResult['trials']>): string {
  return `${formatCount(violated)} of ${formatCount(count)} ${plural(count, 'trial')}`;
}

export function roundsWord({ trials }: RunResult, count = 2): string {
  return plural(count, trials === null ? 'round' : 'trial');
}

/** Returns the length of one measurement in ms. `durationMs` is the total length of all repetitions. */
export function windowMs({ durationMs, repeats }: RunResult): number {
  return durationMs / Math.max(1, repeats.length);
}

/** Returns text such as "cut (master 2, master 4)". */
export function faultName({ name, servers }: FaultRecord): string {
  return servers.length === 0 ? name : `${name} (${servers.join(', ')})`;
}

/** Returns text such as "1 time" or "1,204 times". */
export function timesText(count: number): string {
  return `${formatCount(count)} ${plural(count, 'time')}`;
}

/** Creates a finding. If `text` has several sentences, the last one gets a full stop as well. */
export function createFinding(
  level: Level,
  about: RunResult | readonly RunResult[] | null,
  text: string,
  evidence: readonly EvidenceItem[] = [],
): Finding {
  const runs = about === null ? [] : [about].flat();
  const end = text.includes('. ') && !text.endsWith('.') ? '.' : '';
  return { level, labels: runs.map(({ strategy }) => strategy), text: text + end, evidence };
}

/**
 * Returns how many violations occur without a lock, which shows how well the run can detect them. Returns null if this
 * was not measured.
 */
export function detectionPowerOf(runs: readonly RunResult[]): RunResult['detectionPower'] {
  const control = runs.find((run) => runsWithoutLock(run) && run.grants > 0);
  if (control === undefined) return runs.flatMap(({ detectionPower }) => detectionPower ?? [])[0] ?? null;
  const grants = checkedGrants(control);
  const violations = Math.max(0, ...control.verdicts.filter(isExclusion).map((verdict) => verdict.violations));
  return { grants, violationsPer1000: (1000 * violations) / grants };
}
