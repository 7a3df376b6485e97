import { formatCount, formatMs } from '../../base/units.js';
import type { RunResult } from '../../contract/index.js';
import type { FailoverResult } from '../../contract/failover.js';

/** A call that has taken this long is named as one that did not return. */
const hangingMs = 3000;

/** Says what a process saw that has not recovered from a failover. Null if there is no such process. */
export function symptomOf({ failover, nodeFailures, topology }: RunResult): string | null {
  if (failover === undefined || failover.stuckProcesses === 0) return null;
  const { unansweredMs, lastError } = failover;
  const refused = nodeFailures.find(({ code, node }) => code === 'READONLY' && node === 0);
  if (refused !== undefined && topology.kind === 'replicated')
    return `it sent ${formatCount(refused.count)} ${refused.count === 1 ? 'command' : 'commands'} to the old primary, which replied READONLY`;
  if (unansweredMs >= hangingMs) return `a lock operation had not returned after ${formatMs(unansweredMs)}`;
  return lastError === null
    ? 'a process that was started before the failover could not even acquire an unused key'
    : `its last error was "${lastError.replace(/\.$/, '')}"`;
}

export function whyRecoveryIsOpen({ wasStarved }: FailoverResult): string {
  return wasStarved === true
    ? 'clients or servers were starved of CPU, so the recovery is inconclusive'
    : 'the run ended too early to tell whether the lock recovers';
}
