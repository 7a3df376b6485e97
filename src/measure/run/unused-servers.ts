/** Limits what a run says about servers that a user's lock does not use. */
import type { LockTest, StrategyPlan } from '../../contract/index.js';
import type { RunningServers } from '../../backends/open-servers.js';
import type { CompletedFault } from '../metrics/recovery.js';

/** A fault on servers that the lock does not use proves nothing. Marks such faults as faults without effect. */
export function withoutUnusedServers(
  faults: readonly CompletedFault[],
  { topology }: StrategyPlan,
  { controls }: Pick<RunningServers, 'controls'>,
  test: LockTest | undefined,
): readonly CompletedFault[] {
  const used = test?.usedServers ?? null;
  // A client of a cluster or of a primary with replicas can connect to the other servers later.
  const isComplete = used?.length === 0 || topology.kind === 'single' || topology.kind === 'quorum';
  if (used === null || !isComplete) return faults;
  const names = used.map((at) => controls[at]!.name);
  return faults.map((fault) => {
    const { servers, effective } = fault.record;
    if (!effective || servers.length === 0 || servers.some((name) => names.includes(name))) return fault;
    const whyNoEffect = `the lock does not use the servers that were hit (${servers.join(', ')})`;
    return { ...fault, record: { ...fault.record, effective: false, whyNoEffect } };
  });
}
