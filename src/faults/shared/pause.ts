/** Stalls a client. By default, the stall is longer than the lease, so that the client loses its lock. */
import { formatMs, formatSettingMs } from '../../base/units.js';
import type {
  AffectedContender,
  FaultEvent,
  FaultLab,
  FaultPlan,
  InjectedFault,
  Plan,
  StrategyPlan,
} from '../../contract/index.js';
import { durationAdvice } from '../../rules/fault-times.js';
import type { AffectedHolder } from './completed-fault.js';
import { eventTimeout } from './missed-event.js';

/**
 * A pause lasts 1.5 times the lease, and at least 500 ms longer than the lease. This gives another client time to get
 * the lock, because the default retry delay is at most 500 ms.
 */
const leasesPerPause = 1.5;
const leastExtraMs = 500;
/** A stall that the end of the run cuts short has already gone on for 2.5 s. A run needs 1 s more to show its effect. */
const afterStallMs = 3500;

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
    stalledClient: caught,
    lasts,
    async probe() {
      const { stoodStillMs, outcome } = await caught.over;
      if (stoodStillMs >= ms) return null;
      if (outcome === 'its worker ended') return 'the stalled worker ended before its client had finished';
      const missingS = Math.ceil((ms - stoodStillMs + afterStallMs) / 1000);
      return `the run ended before the stall of ${formatSettingMs(Math.round(ms))} did. Make --duration at least ${missingS}s longer`;
    },
  };
}

/** Returns when a client stalled, in ms since `openMs`. */
export async function stallOf(
  { key, contender, atMs, over }: AffectedContender,
  openMs: number,
): Promise<AffectedHolder> {
  const fromMs = atMs - openMs;
  return { key: Number(key), contender, fromMs, untilMs: fromMs + (await over).stoodStillMs };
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
  const { atMs, validUntilMs } = pausedHolder;
  const isRemoved = lost.length > 0;
  if (validUntilMs === Infinity && !isRemoved) return {};
  const endMs = atMs + (await pausedHolder.over).stoodStillMs;
  const hasLeaseLeft = !isRemoved && validUntilMs !== null && endMs < validUntilMs;
  if (hasLeaseLeft && durationMs !== null) return { outlastedStallMs: durationMs };
  return { sleep: await stallOf(pausedHolder, openMs) };
}

interface StalledRun {
  readonly plan: Pick<Plan, 'keys' | 'durationMs'>;
  readonly strategy: Pick<StrategyPlan, 'retry' | 'claims'>;
}

/** Returns the reason and the advice for the case that nobody takes the lock of a stalled holder. */
export function whyNoTakeover(
  { fromMs, untilMs, leaseEndMs }: AffectedHolder & { readonly leaseEndMs: number },
  { name }: Pick<FaultPlan, 'name'>,
  { plan, strategy: { retry, claims } }: StalledRun,
): string {
  const seen = 'no other client acquired the lock while its holder was stalled';
  const freeMs = untilMs - leaseEndMs;
  if (leaseEndMs + retry.maxMs > plan.durationMs && Number.isFinite(leaseEndMs))
    return `${seen}. ${durationAdvice(untilMs + afterStallMs)}`;
  if (plan.keys > 1) return `${seen}. Use --keys 1`;
  const polls = claims.fifo !== true && claims.honoursWaitTime !== false;
  if (polls && freeMs > 0 && freeMs < retry.maxMs) {
    const facts = `The lease expired ${formatMs(freeMs)} before the stall ended, and a waiter can sleep for ${formatSettingMs(retry.maxMs)}`;
    return `${seen}. ${facts}. Use --retry fixed:${Math.max(1, Math.floor(freeMs / 10))}ms`;
  }
  return `${seen}. Use a longer stall, such as --fault ${name}+${Math.ceil((2 * (untilMs - fromMs)) / 1000)}s`;
}
