import { inWords, plural } from '../../base/words.js';
import { exitCodes, type FaultRecord, type RunResult } from '../../contract/index.js';
import { isExclusion } from '../../verify/checks/shared/run-checks.js';
import { metricNamed, valueOf } from '../../measure/metrics/metrics.js';
import { rateReached } from '../../measure/metrics/run-validity.js';
import { formatCount } from '../../base/units.js';
import type { EvidenceItem, Finding, Level } from '../shared/page.js';
import { assess, exitCodeOf } from '../../measure/metrics/assessment.js';
import { subjectOf } from '../../rules/subject.js';
import { runsWithoutLock } from '../../measure/metrics/warnings/troubles.js';

/** Returns whether a run is valid, has no violations and meets all thresholds. */
export function hasPassed(run: RunResult): boolean {
  return exitCodeOf([run], false) === exitCodes.ok;
}

export const namesOf = (runs: readonly RunResult[]): string => inWords(runs.map(({ strategy }) => strategy));

/** Above this many characters, a summary says "4 locks" instead of listing their names. */
const longestNames = 40;

export const pluralNounOf = (runs: readonly RunResult[]): string =>
  runs.every(({ design }) => design === runs[0].design) ? 'runs' : 'locks';

export function shortNamesOf(runs: readonly RunResult[]): string {
  return runs.length > 1 && namesOf(runs).length > longestNames
    ? `${runs.length} ${pluralNounOf(runs)}`
    : namesOf(runs);
}

/** Returns a sentence for each different text, which begins with the names of the locks that have this text. */
export function sentencesOf(runs: readonly RunResult[], textsOf: (run: RunResult) => readonly string[]): string[] {
  const all = runs.flatMap((run) => textsOf(run).map((text) => ({ run, text })));
  const byText = Map.groupBy(all, ({ text }) => text);
  return [...byText].map(([text, of]) => `${namesOf(of.map(({ run }) => run))}: ${text}.`);
}

/** Returns the damage to the test data, such as lost updates, or null. Duplicate work does not count as damage. */
export function damageOf({ harm }: RunResult): RunResult['harm'] {
  return harm === null || harm.count === 0 || harm.costOnly ? null : harm;
}

/** Returns whether the throughput is only the rate that the user has set, so that a chart of it would show nothing. */
export const keptFixedRate = (run: RunResult): boolean =>
  run.load.targetHz !== null && run.load.rampToHz === undefined && !hasFaults([run]) && rateReached(run);

export const hasFaults = (runs: readonly RunResult[]): boolean => runs.some(({ faults }) => faults.length > 0);
export const wasHit = ({ faults }: RunResult): boolean => faults.some(({ effective }) => effective);

/** Returns the faults that began in the round which `series` shows. */
export const shownFaults = ({ faults, seriesRound }: RunResult): readonly FaultRecord[] =>
  faults.filter(({ round, startedMs }) => round === seriesRound && startedMs !== null);

/** Returns the word for what a run counts. */
export const nounOf = (run: RunResult): string => subjectOf(run).words.operation;

/** Returns the acquires per second, or null if they were not measured. */
export function throughputOf(run: RunResult): number | null {
  return valueOf(metricNamed('throughput')!, run);
}

export function libraryOf({ client, clientOptions, backend }: RunResult): string {
  const { library } = clientOptions;
  return client ?? (typeof library === 'string' ? library : backend);
}

/**
 * Returns the number of successful acquires that passed the check for mutual exclusion. Returns 0 if the check failed
 * or had no result.
 */
export function cleanGrants({ verdicts }: RunResult): number {
  return Math.max(
    0,
    ...verdicts.flatMap((one) => (isExclusion(one) && one.verdict === 'pass' ? (one.samples ?? []) : [])),
  );
}

/** Returns text such as "14 of 20 trials". */
export function trialsText({ count, violated }: NonNullable<RunResult['trials']>): string {
  return `${formatCount(violated)} of ${formatCount(count)} ${plural(count, 'trial')}`;
}

export function roundsWord({ trials }: RunResult, count = 2): string {
  return plural(count, trials === null ? 'round' : 'trial');
}

/** Returns text such as "cut (master 2, master 4)". */
export function faultName({ name, servers }: FaultRecord): string {
  return servers.length === 0 ? name : `${name} (${servers.join(', ')})`;
}

/** Returns text such as "1 time" or "1,204 times". */

/** Creates one entry of the report's list of findings. If `text` has several sentences, adds the final full stop. */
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
 * Returns the rate of violations in the control run, which uses no lock. A high rate means that the benchmark would
 * probably detect a broken lock. Returns null if there was no control run.
 */
export function detectionPowerOf(runs: readonly RunResult[]): RunResult['detectionPower'] {
  const control = runs.find((run) => runsWithoutLock(run) && run.grants > 0);
  if (control === undefined) return runs.flatMap(({ detectionPower }) => detectionPower ?? [])[0] ?? null;
  const grants = assess(control).checkedAcquires;
  const violations = Math.max(0, ...control.verdicts.filter(isExclusion).map((verdict) => verdict.violations));
  return { grants, violationsPer1000: (1000 * violations) / grants };
}

/** Returns the number of violations in the late-release phase. */
export const lateViolationsOf = ({ lateHolders }: RunResult): number => lateHolders?.violations ?? 0;

/** Names what can block some keys while others work. */
export const blockerOf = (runs: readonly RunResult[]): string =>
  runs.some(({ claims }) => claims.isSharded) ? 'a failed shard or holder' : 'a crashed or stalled holder';
