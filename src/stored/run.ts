/** Reads the result of a benchmark, `summary.json`, and its histograms. */
import { warningsOfSentences } from './warnings.js';
import { join } from 'node:path';
import { resultSchemaVersion, type FaultPlan, type Result, type StoredHistograms } from '../contract/index.js';
import type { StoredBaseline } from '../contract/baseline.js';
import { withFaultTexts } from '../measure/record/fault-texts.js';
import { readStored, unknownVersion } from './file.js';
import { withNulls, type Lacking } from './lacking.js';
import { currentRun, type StoredRun } from './run-of-lock.js';

export interface StoredResult extends Omit<
  Lacking<Result, 'endedEarly' | 'recordedWarnings' | 'comparisons' | 'tailComparisons'>,
  'schemaVersion' | 'runs'
> {
  readonly schemaVersion: 1 | 2;
  readonly runs: readonly StoredRun[];
}

export function readResult(folder: string): Result {
  return { ...currentResult(readStored(join(folder, 'summary.json'), JSON.parse) as StoredResult, folder), folder };
}

/** @param place The file or folder of the result, for the error message */
export function currentResult(stored: StoredResult, place: string): Result {
  const { schemaVersion, endedEarly = null, comparisons = [], tailComparisons = [], baseline } = stored;
  if (![1, resultSchemaVersion].includes(schemaVersion))
    throw unknownVersion(place, schemaVersion, resultSchemaVersion);
  const runs = stored.runs.map(currentRun);
  return {
    ...stored,
    schemaVersion: resultSchemaVersion,
    endedEarly,
    recordedWarnings: stored.recordedWarnings ?? warningsOfSentences(stored.warnings, runs),
    runs,
    comparisons,
    tailComparisons,
    ...(baseline && { baseline: currentBaseline(baseline) }),
  };
}

function currentBaseline(baseline: Lacking<StoredBaseline, 'optionChanges'>): StoredBaseline {
  const { optionChanges = null, further } = baseline;
  return { ...baseline, optionChanges, ...(further && { further: further.map(currentBaseline) }) };
}

export function readHistograms(folder: string): readonly StoredHistograms[] {
  const stored = readStored(join(folder, 'histograms.json'), JSON.parse) as readonly StoredHistograms[];
  return stored.map((one) => withNulls(one, 'startMs', 'durationMs'));
}

/** Reads the texts of the faults from the plan in `folder`. Without a readable plan, the faults keep only their names. */
export function withStoredFaultTexts(result: Result, folder: string): Result {
  if (result.runs.every(({ faults }) => faults.length === 0)) return result;
  try {
    const { faults } = readStored(join(folder, 'plan.json'), JSON.parse) as { readonly faults: readonly FaultPlan[] };
    return withFaultTexts(result, faults);
  } catch {
    return result;
  }
}
