import type { LockTest, StrategyPlan } from '../../contract/index.js';
import type { RunningServers } from '../../backends/open-servers.js';
import type { CompletedFault } from '../../faults/shared/completed-fault.js';

/** Marks an injected fault as ineffective if the lock uses none of the affected servers. */
export function withoutUnusedServers(
  faults: readonly CompletedFault[],
  { topology, claims }: StrategyPlan,
  { controls }: Pick<RunningServers, 'controls'>,
  test: LockTest | undefined,
): readonly CompletedFault[] {
  const used = test?.usedServers ?? null;
  // With shards or replicas, the client can connect to more servers later. The list `used` may then be incomplete.
  const isComplete =
    used?.length === 0 || topology.kind === 'single' || (topology.kind === 'quorum' && claims.isSharded !== true);
  if (used === null || !isComplete) return faults;
  const names = used.map((at) => controls[at]!.name);
  return faults.map((fault) => {
    const { servers, effective } = fault.record;
    if (!effective || servers.length === 0 || servers.some((name) => names.includes(name))) return fault;
    const whyNoEffect = `the lock does not use the servers that the fault targeted (${servers.join(', ')})`;
    return { ...fault, record: { ...fault.record, effective: false, whyNoEffect } };
  });
}
