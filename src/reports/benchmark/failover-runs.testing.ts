import type { FailoverResult } from '../../contract/failover.js';
import type { RunInFailover } from './failover-table.js';
import { fault, replicated, run, type RunChanges } from './testing.js';

/** Creates a run in which the lock `ours` recovers from a crash of the primary. */
export function switched(more: Partial<FailoverResult> = {}, changes: RunChanges = replicated): RunInFailover {
  const failover: FailoverResult = {
    lock: 'ours',
    how: 'crash',
    recovery: 'recovered',
    serversReadyMs: 3000,
    worksMs: 3400,
    watchedMs: 15_900,
    newProcessMs: 3100,
    stuckProcesses: 0,
    lastError: null,
    unansweredMs: 0,
    ...more,
  };
  const faults = [fault({ name: 'failover' })];
  return { ...run(`${failover.lock} (${failover.how})`, { faults, failover, ...changes }), failover };
}

export const stuck = { recovery: 'no recovery', worksMs: null, stuckProcesses: 2 } as const;
