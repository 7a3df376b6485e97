/** Stalls a client. By default, the stall is longer than the lease, so that the client loses its lock. */
import type { AffectedContender, FaultEvent, FaultLab, InjectedFault } from '../../contract/index.js';
import type { AffectedHolder } from './completed-fault.js';
import { eventTimeout } from './missed-event.js';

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

interface StallResult {
  /** The holder that lost its lock. The stall has tested the lock only if another client acquired it meanwhile. */
  readonly sleep?: AffectedHolder;
  readonly outlastedStallMs?: number;
}

/**
 * Returns whether a stalled client lost its lock, or its lease outlasted the stall. Only a stall whose length the user
 * has set may end within the lease, because the default stall is meant to test an expired one.
 * @param openMs Start of the measurement, on the clock of `FaultLab.nowMs`.
 */
export async function stallResultOf(
  { pausedHolder, outlastedStallMs, lost = [] }: Pick<InjectedFault, 'pausedHolder' | 'outlastedStallMs' | 'lost'>,
  { durationMs }: PausedClient['fault'],
  openMs: number,
): Promise<StallResult> {
  if (pausedHolder === undefined) return outlastedStallMs === undefined ? {} : { outlastedStallMs };
  const { key, contender, atMs, validUntilMs } = pausedHolder;
  const isRemoved = lost.length > 0;
  if (validUntilMs === Infinity && !isRemoved) return {};
  const endMs = atMs + (await pausedHolder.over).stoodStillMs;
  const hasLeaseLeft = !isRemoved && validUntilMs !== null && endMs < validUntilMs;
  if (hasLeaseLeft && durationMs !== null) return { outlastedStallMs: durationMs };
  return { sleep: { key: Number(key), contender, fromMs: atMs - openMs, untilMs: endMs - openMs } };
}
