/** The last line of a benchmark in a terminal. It says whether a CI job passes, which the tables do not show. */
import { exitCodes, type RunResult } from '../../contract/index.js';
import { isSafetyInconclusive } from '../../measure/metrics/assessment.js';
import { verdictOf } from '../shared/status.js';
import { runsWithoutLock } from './contestant.js';

function caveatsOf(all: readonly RunResult[]): readonly string[] {
  const runs = all.filter((run) => !runsWithoutLock(run));
  const caveats: string[] = [];
  const untested = runs.filter(isSafetyInconclusive).length;
  const where = untested === runs.length ? '' : ` in ${untested} of ${runs.length} runs`;
  if (untested > 0) caveats.push(`Mutual exclusion was not tested${where}.`);
  if (runs.some(({ course, thresholds }) => thresholds.length === 0 && (course?.outages.length ?? 0) > 0))
    caveats.push("To fail on an outage, add --threshold 'outage<1s'.");
  return caveats;
}

export function exitLine(exitCode: number, runs: readonly RunResult[]): string {
  const verdict = `${verdictOf({ exitCode })} (exit ${exitCode})`;
  const caveats = exitCode === exitCodes.ok ? caveatsOf(runs) : [];
  return caveats.length === 0 ? verdict : `${verdict}. ${caveats.join(' ')}`;
}
