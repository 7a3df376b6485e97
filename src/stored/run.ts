/** Reads the result of a benchmark, `summary.json`, and its histograms. */
import { join } from 'node:path';
import {
  resultSchemaVersion,
  type FaultPlan,
  type Result,
  type RunResult,
  type StoredHistograms,
  type Verdict,
} from '../contract/index.js';
import { withFaultTexts } from '../measure/record/fault-texts.js';
import { readStored, unknownVersion } from './file.js';
import { backendOf, currentClaims, currentFault, type Engine } from './version-1-names.js';

type StoredVerdict = Verdict & { readonly upperBound?: number | null };
type StoredRun = RunResult & { readonly engine?: Engine };
export interface StoredResult extends Omit<Result, 'schemaVersion'> {
  readonly schemaVersion: 1 | 2;
}

export function readResult(folder: string): Result {
  return { ...currentResult(readStored(join(folder, 'summary.json'), JSON.parse) as StoredResult, folder), folder };
}

/** @param place The file or folder of the result, for the error message */
export function currentResult(stored: StoredResult, place: string): Result {
  if (![1, resultSchemaVersion].includes(stored.schemaVersion))
    throw unknownVersion(place, stored.schemaVersion, resultSchemaVersion);
  return {
    ...stored,
    schemaVersion: resultSchemaVersion,
    endedEarly: stored.endedEarly ?? null,
    comparisons: stored.comparisons ?? [],
    runs: stored.runs.map(currentRun),
  };
}

function currentRun({ engine, ...run }: StoredRun): RunResult {
  return {
    ...run,
    design: run.design ?? run.strategy.split('@', 1)[0],
    backend: run.backend ?? backendOf(engine),
    claims: currentClaims(run.claims),
    operations: run.operations ?? null,
    unheld: run.unheld ?? null,
    thresholds: run.thresholds ?? [],
    refusedOperations: run.refusedOperations ?? 0,
    freeKey: run.freeKey ?? null,
    lateHolders: run.lateHolders ?? null,
    verdicts: currentVerdicts(run.verdicts),
    faults: run.faults.map(currentFault),
  };
}

const [recheck, firstRecheck] = ['mutual-exclusion-recheck', 'mutual-exclusion-cell'];

function currentVerdicts(stored: readonly StoredVerdict[]): readonly Verdict[] {
  const hasBothNames = stored.some(({ check }) => check === recheck);
  return stored
    .filter(({ check }) => !hasBothNames || check !== firstRecheck)
    .map(({ upperBound, ...verdict }) => ({
      ...verdict,
      check: verdict.check === firstRecheck ? recheck : verdict.check,
      samples: verdict.samples ?? (upperBound ? Math.round(3 / upperBound) : 0),
      evidence: verdict.evidence.map((one) => (typeof one === 'string' ? { kind: 'text', text: one } : one)),
    }));
}

export function readHistograms(folder: string): readonly StoredHistograms[] {
  const stored = readStored(join(folder, 'histograms.json'), JSON.parse) as readonly StoredHistograms[];
  return stored.map((one) => ({ ...one, startMs: one.startMs ?? 0, durationMs: one.durationMs ?? 0 }));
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
