import type { Plan, RunResult } from '../../contract/index.js';
import { acceptedContenders } from '../../backends/registry.js';
import { neededContenders } from '../../rules/needed-clients.js';
import { startedOnTime } from '../metrics/run-validity.js';

/** Requests that start later than this on average, in microseconds, count as delayed. */
const leastDelayUs = 1000;

/** Adds `suggestedClients` to the load of a run, if its requests started late and it had fewer clients than it needs. */
export function loadWithSuggestion(plan: Plan, run: RunResult): RunResult['load'] {
  const { load, latencyUs, resources, calls, outages } = run;
  const { sendDelay, acquire, release } = latencyUs;
  if (calls !== undefined || (sendDelay.mean ?? 0) < leastDelayUs) return load;
  // Only the measured times show the distance to the user's servers. Without a free core, they show a queue instead.
  const hasFreeCores = resources.limitedBy === 'lock' || resources.limitedBy === 'unknown';
  const lockUs = hasFreeCores ? (acquire.p50 ?? 0) + (release.p50 ?? 0) : 0;
  // A fault needs more clients only if requests have piled up.
  const faults = outages?.length === 0 && startedOnTime(run) ? [] : plan.faults;
  const contenders = Math.min(neededContenders({ ...plan, faults }, lockUs / 1000), acceptedContenders(plan));
  return contenders > plan.contenders ? { ...load, suggestedClients: contenders * plan.workers } : load;
}
