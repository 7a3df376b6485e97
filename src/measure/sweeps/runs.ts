/** One run of a sweep, before and after it is measured. */
import type { Plan, Result, Settings } from '../../contract/index.js';
import { variableOf } from '../../rules/env-values.js';

export interface PlannedRun {
  readonly settings: Settings;
  readonly plan: Plan;
}

export interface SweepRun {
  readonly settings: Settings;
  /** Result of the benchmark with these settings. Null if it was not measured. */
  readonly result: Result | null;
  /** Exit code of this run. Null if the run was not finished. */
  readonly exitCode: number | null;
  /** Explains why there is no result. Otherwise empty. */
  readonly why: string;
}

export function notMeasured(settings: Settings): SweepRun {
  return { settings, result: null, exitCode: null, why: 'the parameter sweep was interrupted' };
}

/** Returns the options as on the command line, such as `--contenders 16 --ttl 2s`. */
export function settingsText(settings: Settings): string {
  return Object.entries(settings)
    .map(([name, value]) => `--${name}${variableOf(name) === null ? ' ' : '='}${value}`)
    .join(' ');
}
