/** Decides whether a run ends in PASS, WARN, FAIL or INCONCLUSIVE, and lists its warnings. Reports only print that. */
import {
  exitCodes,
  type AssessedWarning,
  type Result,
  type ResultAssessment,
  type RunResult,
  type RunStatus,
  type ThresholdResult,
  type Warning,
} from '../../contract/index.js';
import { isReportedWarning } from '../../rules/lock-warnings.js';
import { subjectOf } from '../../rules/subject.js';
import { assess, exitCodeOf, isSafetyInconclusive } from './assessment.js';
import { withExportedFields } from './exported.js';
import { countsViolations } from './thresholds.js';
import { measurementWarnings } from './warnings/of-measurement.js';
import { groupedByCode, sentenceOf } from './warnings/sentences.js';
import { runsWithoutLock, troublesOf } from './warnings/troubles.js';
import { neededDurationOf } from './run-validity.js';
import { durationToOutlastLease } from './outage.js';

/** Returns whether a threshold says nothing, because the run could not have shown a violation, or lacked its long jobs. */
export function isUndecided(threshold: ThresholdResult, run: RunResult): boolean {
  if (neededDurationOf(threshold) !== undefined) return true;
  if (!countsViolations(threshold) || threshold.isSimulated) return false;
  return isSafetyInconclusive(run) && (threshold.ok || assess(run).outcome === 'invalid');
}

const assessed = (warning: Warning, affectsStatus = false): AssessedWarning => ({
  ...warning,
  affectsStatus,
  message: sentenceOf([warning]),
});

/** A fault or a threshold on violations asks whether the lock is safe. A run that cannot tell has not passed. */
function untestedWarnings(run: RunResult): AssessedWarning[] {
  if (runsWithoutLock(run)) return [];
  const { strategy: lock, design, appTest, faults, thresholds } = run;
  const { whyUntested: reason } = assess(run);
  if (reason === null && durationToOutlastLease(run) !== null)
    return [assessed({ code: 'recovery-untested', lock, values: {} }, true)];
  if (isSafetyInconclusive(run)) {
    const asksForSafety = faults.length > 0 || thresholds.some((threshold) => isUndecided(threshold, run));
    return [assessed({ code: 'exclusion-untested', lock, values: { reason } }, asksForSafety)];
  }
  if (!subjectOf(run).hasOwnCheck || reason !== 'not-checked' || appTest?.whyUntested === null) return [];
  const values = { design, wasSimulationTried: appTest !== undefined };
  return [assessed({ code: 'data-unchecked', lock, values }, faults.length > 0 && thresholds.length === 0)];
}

function simulationWarnings({ strategy: lock, lockTest, appTest }: RunResult): Warning[] {
  const ofLock = lockTest?.findings.filter((finding) => isReportedWarning(finding, lockTest)) ?? [];
  const ofApp = appTest?.findings.filter(({ isMistake, isAccepted }) => !isMistake && !isAccepted) ?? [];
  const names = [...new Set([...ofLock, ...ofApp].map(({ name }) => name))];
  return names.length === 0 ? [] : [{ code: 'simulation-warning', lock, values: { names } }];
}

function warningsOfRun(run: RunResult, overloadsOnPurpose: boolean): AssessedWarning[] {
  const troubles = overloadsOnPurpose ? [] : troublesOf(run);
  const others = [...measurementWarnings(run), ...simulationWarnings(run)].filter(
    ({ code }) => !troubles.some((trouble) => trouble.code === code),
  );
  return [
    ...troubles.map((one) => assessed(one, true)),
    ...others.map((one) => assessed(one)),
    ...untestedWarnings(run),
  ];
}

/** Returns the status that an exit code gives by itself. */
export function statusOfExitCode(exitCode: number): RunStatus {
  if (exitCode === exitCodes.threshold || exitCode === exitCodes.violation) return 'FAIL';
  return exitCode === exitCodes.ok ? 'PASS' : 'INCONCLUSIVE';
}

/** Returns whether a warning says that something went wrong, and not only that something was not tested. */
export const causesWarn = ({ code, affectsStatus }: AssessedWarning): boolean =>
  affectsStatus && !['exclusion-untested', 'recovery-untested', 'data-unchecked'].includes(code);

export function statusOf(exitCode: number, warnings: readonly AssessedWarning[]): RunStatus {
  if (exitCode !== exitCodes.ok) return statusOfExitCode(exitCode);
  if (warnings.some(causesWarn)) return 'WARN';
  return warnings.some(({ affectsStatus }) => affectsStatus) ? 'INCONCLUSIVE' : 'PASS';
}

/** @param overloadsOnPurpose True for a search for the highest rate, in which failed requests are expected. */
export function assessResult(
  { exitCode, runs, recordedWarnings }: Pick<Result, 'exitCode' | 'runs' | 'recordedWarnings'>,
  overloadsOnPurpose = false,
): ResultAssessment {
  const ofRuns = runs.flatMap((run) => warningsOfRun(run, overloadsOnPurpose));
  const warnings = groupedByCode([...recordedWarnings.map((one) => assessed(one)), ...ofRuns]).flat();
  return { status: statusOf(exitCode, warnings), warnings };
}

/**
 * Assesses one lock as if it had been measured alone.
 * @param isIncomplete True if records are missing.
 */
export function assessAlone(run: RunResult, isIncomplete: boolean): ResultAssessment {
  return assessResult({ exitCode: exitCodeOf([run], isIncomplete), runs: [run], recordedWarnings: [] });
}

/** Returns true if records are missing. A run that `--abort-on-fail` has ended is complete. */
export const lacksRecords = ({ partial, endedEarly }: Result): boolean => partial && endedEarly === null;

/** Adds the fields that only other programs read. */
export function exportedResult(result: Result): Result {
  return { ...result, runs: result.runs.map(withExportedFields), assessment: assessResult(result) };
}
