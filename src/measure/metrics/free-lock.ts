/** The figures of a free lock. */
import type { RunResult } from '../../contract/index.js';

/** Returns whether a grant can wait for a message between two servers. The file of a user does not say so. */
export function serversWaitForEachOther({ topology, options }: Pick<RunResult, 'topology' | 'options'>): boolean {
  return topology.kind === 'cluster'
    ? topology.nodes > 1
    : topology.replicas > 0 && String(options['waitReplicas']) !== '0';
}

/** Returns the round trips to get a free lock. Uses the number of writes if they were not counted. */
export function tripsToLock({ freeKey }: Pick<RunResult, 'freeKey'>): number | null {
  return freeKey?.acquireWaits ?? freeKey?.acquireRoundTrips ?? null;
}
