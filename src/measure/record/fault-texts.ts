/** Gives the faults of a result the text of their `--fault` option, such as `kill:2`, for titles and headings. */
import { join } from 'node:path';
import type { FaultPlan, FaultRecord, Result } from '../../contract/index.js';
import { readStored } from './stored-run.js';

/** Only the plan stores the text. As a symbol, the property stays out of every JSON report. */
const optionText = Symbol('the text of the --fault option');

/** Returns the text of a fault's option. Undefined if the plan of its run is not known. */
export function optionTextOf(fault: FaultRecord & { readonly [optionText]?: string }): string | undefined {
  return fault[optionText];
}

export function withFaultTexts(result: Result, planned: readonly FaultPlan[]): Result {
  const withText = (fault: FaultRecord): FaultRecord => {
    const named = planned.filter(({ name }) => name === fault.name);
    const plan = named.length === 1 ? named[0] : named.find(({ startMs }) => startMs === fault.intendedMs);
    return plan === undefined ? fault : Object.assign({ [optionText]: plan.text }, fault);
  };
  return { ...result, runs: result.runs.map((run) => ({ ...run, faults: run.faults.map(withText) })) };
}

/** Reads the texts from the plan in `folder`. Without a readable plan, the faults keep only their names. */
export function withStoredFaultTexts(result: Result, folder: string): Result {
  if (result.runs.every(({ faults }) => faults.length === 0)) return result;
  try {
    const { faults } = readStored(join(folder, 'plan.json'), JSON.parse) as { readonly faults: readonly FaultPlan[] };
    return withFaultTexts(result, faults);
  } catch {
    return result;
  }
}
