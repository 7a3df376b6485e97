import { lacksRecords } from '../../measure/metrics/status.js';
import type { Result, RunResult, Settings } from '../../contract/index.js';
import { settingsText } from '../../measure/sweeps/runs.js';
import { type Sweep } from '../../measure/sweeps/sweep.js';
import { inWords } from '../../base/words.js';
import { optionHeading, variableOf } from '../../rules/env-values.js';
import { assess } from '../../measure/metrics/assessment.js';

/** The result of one lock with one combination of option values. */
export interface Measured {
  readonly settings: Settings;
  readonly run: RunResult;
  /** True if records are missing. A run that `--abort-on-fail` has ended is complete. */
  readonly isIncomplete: boolean;
}

export function resultsOf({
  runs,
}: Pick<Sweep, 'runs'>): readonly { readonly settings: Settings; readonly result: Result }[] {
  return runs.flatMap(({ settings, result }) => (result === null ? [] : { settings, result }));
}

/** Groups the results of a series of benchmarks by lock name. */
export function measuredLocks(sweep: Pick<Sweep, 'runs'>): ReadonlyMap<string, readonly Measured[]> {
  const locks = new Map<string, Measured[]>();
  for (const { settings, result } of resultsOf(sweep)) {
    const isIncomplete = lacksRecords(result);
    for (const run of result.runs) locks.getOrInsert(run.strategy, []).push({ settings, run, isIncomplete });
  }
  return locks;
}

export function isValid(run: RunResult): boolean {
  return assess(run).whyInvalid.length === 0;
}

export function without(settings: Settings, option: string): Settings {
  return Object.fromEntries(Object.entries(settings).filter(([name]) => name !== option));
}

/** Returns text such as "DELAY_MS=20 with RETRIES=150". */
export function settingText(settings: Settings): string {
  const parts = Object.entries(settings).map(
    ([name, value]) => optionHeading(name) + (variableOf(name) === null ? ' ' : '=') + value,
  );
  return parts.length === 1 ? parts[0] : `${parts[0]} with ${inWords(parts.slice(1))}`;
}

/** Appends the values to the name of each lock, because the same lock appears in several runs. */
export function withSettings(result: Result, settings: Settings): Result {
  const values = settingsText(settings);
  const runs = result.runs.map((run) => ({
    ...run,
    strategy: `${run.strategy} ${values}`,
    ...(run.failover && { failover: { ...run.failover, lock: `${run.failover.lock} ${values}` } }),
  }));
  // A warning about the whole run applies only to this value of the sweep, so it gets the names of that value's locks.
  const recordedWarnings = result.recordedWarnings.flatMap((warning) => {
    const locks = warning.lock === null ? runs.map(({ strategy }) => strategy) : [`${warning.lock} ${values}`];
    return locks.map((lock) => ({ ...warning, lock }));
  });
  return { ...result, runs, recordedWarnings, comparisons: [] };
}
