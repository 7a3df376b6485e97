/**
 * The entries of a result's `warnings` that repeat why a run is invalid. They are for programs that read the JSON.
 * Reports print the assessment instead, and recognise these entries by their wording, so never reword them.
 */
import type { RunResult } from '../../contract/index.js';
import { dueHzOf, fellBehindInFailover, startedOnTime } from './run-validity.js';

export function invalidityWarnings(run: RunResult): readonly string[] {
  const texts: string[] = [];
  if (!startedOnTime(run) && !fellBehindInFailover(run))
    texts.push(
      `the run is not valid, because lockbench should ask for a lock ${dueHzOf(run)} times per second, but reached only ${run.load.achievedHz?.toFixed(0)}`,
    );
  if (run.grants === 0 && run.grantsInWindow === 0 && run.repeats.length > 0)
    texts.push('there are no latencies or rates, because no client got the lock during the measurement');
  return texts;
}
