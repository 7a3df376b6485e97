/** Pauses a contender for longer than its lease, so that it loses its lock. */
import type { AffectedContender, FaultEvent, FaultLab, InjectedFault } from '../../contract/index.js';
import { eventTimeout } from './held-lock.js';

/**
 * A pause lasts 1.5 times the lease, and at least 500 ms longer than the lease. This gives another client time to get
 * the lock, because the default retry delay is at most 500 ms.
 */
const leasesPerPause = 1.5;
const leastExtraMs = 500;

interface PausedClient extends Pick<FaultLab, 'lease'> {
  readonly fault: Pick<FaultLab['fault'], 'durationMs'>;
}

export function pauseMs({ fault, lease }: PausedClient): number {
  return fault.durationMs ?? Math.max(lease.grantedMs * leasesPerPause, lease.longestMs + leastExtraMs);
}

/**
 * Pauses a contender at the given event, for example when it gets a lock. Rejects if the event does not happen within
 * the time limit.
 */
export async function pauseHolder(
  lab: FaultLab,
  event: FaultEvent,
  describeMoment: (holder: AffectedContender) => string,
): Promise<InjectedFault> {
  const ms = pauseMs(lab);
  const holder = await lab.contenders.affectAt(event, lab.fault.nth, { kind: 'stand-still', ms }, lab.eventTimeoutMs);
  if (holder === null) throw eventTimeout(event, lab.eventTimeoutMs, lab.fault.nth);
  return { ...describePause(holder, ms, describeMoment(holder)), pausedHolder: holder };
}

/**
 * Describes the pause of a client for the report. The returned `probe` checks that the pause lasted long enough.
 * @param moment When the pause began, such as "while its client w0.1 held the lock on key 0".
 */
export function describePause(caught: AffectedContender, ms: number, moment: string): InjectedFault {
  const lasts = caught.over.then(() => {});
  return {
    what: `lockbench stalled worker ${caught.worker} for ${Math.round(ms)} ms ${moment}`,
    atMs: caught.atMs,
    lasts,
    async probe() {
      const { stoodStillMs } = await caught.over;
      return stoodStillMs >= ms
        ? null
        : `the stall lasted only ${Math.round(stoodStillMs)} ms instead of ${Math.round(ms)} ms`;
    },
  };
}
