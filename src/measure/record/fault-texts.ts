/** Gives the faults of a result the text of their `--fault` option, such as `kill:2`, for titles and headings. */
import type { FaultPlan, FaultRecord, Result } from '../../contract/index.js';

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
