/** Finds the periods in which faults have made servers unavailable. */
import { sentinelCount, type CheckContext, type FaultRecord, type History } from '../../../contract/index.js';

/** Faults with an immediate restart are not in this list, because such outages are too short to measure. */
export const takesDown = new Set(['kill', 'freeze', 'blackhole', 'cut', 'cut-replies', 'delayed-restart']);

export interface ServersDown {
  readonly fromNs: number;
  readonly toNs: number;
  readonly servers: readonly string[];
}

/** Without a majority of the sentinels, no replica can take over. All servers then count as down. */
function unusable(hit: readonly string[], { nodeNames, tooFar = [] }: CheckContext): readonly string[] {
  const sentinels = hit.filter((name) => !nodeNames.includes(name));
  if (sentinels.length > sentinelCount / 2 && hit.includes(nodeNames[0])) return nodeNames;
  return [...new Set([...hit.filter((name) => nodeNames.includes(name)), ...tooFar])];
}

/**
 * Returns the servers that a fault takes from the lock until it is healed. A promotion replaces the primary with a
 * replica, so the dead primary is missed only by a lock that needs all replicas.
 */
function takenBy({ name, effective, servers, steps }: FaultRecord, context: CheckContext): readonly string[] {
  if (takesDown.has(name) && effective) return servers;
  const hasPromoted = steps.some(({ isPromoted }) => isPromoted);
  return hasPromoted && context.needsAllReplicas === true ? [context.nodeNames[0]] : [];
}

export function serversDown(history: History, context: CheckContext): ServersDown[] {
  const [openNs, closeNs] = history.windowNs;
  const faults = history.faults
    .filter(({ startedMs }) => startedMs !== null)
    .map((fault) => ({
      servers: takenBy(fault, context),
      fromNs: openNs + fault.startedMs! * 1e6,
      toNs: Math.min(closeNs, openNs + (fault.healedMs ?? Infinity) * 1e6),
    }))
    .filter(({ servers }) => servers.length > 0);
  const edges = [...new Set(faults.flatMap(({ fromNs, toNs }) => [fromNs, toNs]))].sort((a, b) => a - b);
  return edges.slice(1).flatMap((toNs, i) => {
    const fromNs = edges[i];
    const during = faults.filter((fault) => fault.fromNs <= fromNs && fault.toNs >= toNs);
    const hit = [...new Set(during.flatMap((fault) => fault.servers))];
    return hit.length === 0 ? [] : [{ fromNs, toNs, servers: unusable(hit, context) }];
  });
}
