/** The rule that nobody deletes, overwrites or re-times a lock while the lease of another client is valid. */
import { explainChange } from './explain.js';
import type { Finding, Leases } from './finding.js';
import type { History, Job, KeyState } from './history.js';
import { isValidAt } from './lease.js';

export function foreignWrites(history: History, leases: Leases): readonly Finding[] {
  return history.keys.flatMap((state) => {
    const { takenBy, request, atMs, server } = state;
    if (takenBy === null || request === null || request.process === takenBy.request!.process) return [];
    const isVictim = (job: Job): boolean =>
      isValidAt(leases.get(job)!, atMs) && job.leftMs > atMs && isSameTake(leases.get(job)!.takes[server], takenBy);
    const victim = history.jobs.find(isVictim);
    if (victim === undefined) return [];
    const sender = history.calls.findLast(({ process, calledMs }) => process === request.process && calledMs <= atMs);
    const clients = [sender?.client ?? 'a new process', victim.call.client];
    return { atMs, clients, isForeignWrite: true, ...explainChange(history, victim, state) };
  });
}

/** Returns whether `write` is the write `take`, or a later one with which its owner has kept the key. */
function isSameTake(write: KeyState | null | undefined, take: KeyState): boolean {
  return write === take || write?.takenBy === take;
}
