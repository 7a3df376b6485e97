/** The figures of a free lock. */
import type { RunResult } from '../../contract/index.js';
import { optionsWithWait } from '../../rules/failover-runs.js';

/** Returns whether a grant can wait for a message between two servers. Assumes so if the lock's commands are unknown. */
export function serversWaitForEachOther({
  topology,
  options,
  lockTest,
}: Pick<RunResult, 'topology' | 'options' | 'lockTest'>): boolean {
  if (topology.kind === 'cluster') return topology.nodes > 1;
  return topology.replicas > 0 && String(optionsWithWait(options, lockTest?.replicaWait)['waitReplicas']) !== '0';
}

/** Returns the round trips to get a free lock. Uses the number of writes if they were not counted. */
export function tripsToLock({ freeKey }: Pick<RunResult, 'freeKey'>): number | null {
  return freeKey?.acquireWaits ?? freeKey?.acquireRoundTrips ?? null;
}
