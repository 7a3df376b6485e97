import type { Plan, RunResult } from '../../contract/index.js';
import { acceptedContenders } from '../../backends/registry.js';
import { neededContenders, mostClients, sharesOneKey } from '../../rules/needed-clients.js';
import { startedOnTime, overloadOfRun } from '../metrics/run-validity.js';
import { replayedRequests } from '../../user-code/traffic/traffic-file.js';

/** Requests that start later than this on average, in microseconds, count as delayed. */
const leastDelayUs = 1000;

/** Says in the load of a run whether its requests started late because it had too few clients, and how many it needs. */
export function loadWithSuggestion(plan: Plan, run: RunResult): RunResult['load'] {
  const { load, latencyUs, resources, calls, outages } = run;
  const { sendDelay, acquire, release } = latencyUs;
  if (calls !== undefined || (sendDelay.mean ?? 0) < leastDelayUs || overloadOfRun(run) === 'key') return load;
  // Only the measured times show the distance to the user's servers. Without a free core, they show a queue instead.
  const hasFreeCores = resources.limitedBy === 'lock' || resources.limitedBy === 'unknown';
  const lockUs = hasFreeCores ? (acquire.p50 ?? 0) + (release.p50 ?? 0) : 0;
  // A fault needs more clients only if requests have piled up.
  const faults = outages?.length === 0 && startedOnTime(run) ? [] : plan.faults;
  const needed = neededContenders({ ...plan, faults }, lockUs / 1000, replayedRequests(plan));
  if (needed <= plan.contenders && plan.contenders < Math.floor(mostClients / plan.workers)) return load;
  // A queue keeps its one key busy with any number of waiters. A polling lock needs many to do so.
  if (sharesOneKey(plan)) return run.claims.fifo === true ? load : { ...load, mayLackClients: true };
  const contenders = Math.min(needed, acceptedContenders(plan));
  const suggestion = contenders > plan.contenders && { suggestedClients: contenders * plan.workers };
  return { ...load, mayLackClients: true, ...suggestion };
}
