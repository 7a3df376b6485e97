/** Explains why a fault found no client to hit, and names one option that would help. It claims only what was seen. */
import { formatSettingMs } from '../../base/units.js';
import type { FaultEvent, Plan } from '../../contract/index.js';
import { durationAdvice, longestExtendedMs } from '../../rules/fault-times.js';
import { longestJobMs } from '../../rules/hold.js';

const actions: Readonly<Record<FaultEvent, string>> = {
  'acquire-sent': 'requested the lock',
  granted: 'acquired the lock',
  checked: 'checked its lease before a write',
  'extend-sent': 'tried to renew its lease',
};

export interface MissedRun extends Pick<
  Plan,
  'holdMs' | 'holdSpread' | 'ttlMs' | 'extendEveryMs' | 'holder' | 'rateHz' | 'workers' | 'contenders'
> {
  /** The duration in ms with which the fault could have waited long enough. Null if this run was long enough. */
  readonly neededMs: number | null;
}

class Missed extends Error {
  constructor(
    message: string,
    readonly adviceFor: (run: MissedRun) => string,
  ) {
    super(message);
  }
}

function adviceForEvent(event: FaultEvent, nth: number, run: MissedRun): string {
  const { holdMs, ttlMs, extendEveryMs, holder, neededMs } = run;
  if (event === 'extend-sent' && extendEveryMs === null) return 'Add --auto-extend';
  if (event === 'extend-sent' && longestJobMs(run) <= (extendEveryMs ?? 0)) return 'Use a longer --hold';
  if (event === 'checked' && holder === 'guarded' && extendEveryMs === null && holdMs >= ttlMs)
    return 'The jobs outlast their lease, and are stopped before they write. Use a longer --ttl';
  if (neededMs !== null && (nth === 1 || neededMs <= longestExtendedMs)) return durationAdvice(neededMs);
  return nth > 1 ? `Use a lower number than #${nth}` : 'Check that this happens in a run without --fault';
}

/** Creates the error for a fault whose trigger event did not happen `nth` times within the time limit. */
export function eventTimeout(event: FaultEvent, limitMs: number, nth = 1): Error {
  const missed = nth === 1 ? `no client ${actions[event]}` : `no worker reached the event "${event}" ${nth} times`;
  return new Missed(`${missed} within ${Math.round(limitMs)} ms`, (run) => adviceForEvent(event, nth, run));
}

/**
 * Creates the error for a fault that needs a particular holder, and has found none within the time limit.
 * @param rejected The number of holders that the fault has let go.
 * @param wanted What the holder had to be, such as "was in worker 0".
 */
export function noSuitableHolder(rejected: number, limitMs: number, wanted: string): Error {
  if (rejected === 0) return eventTimeout('granted', limitMs);
  return new Missed(
    `it found no holder within ${Math.round(limitMs)} ms that ${wanted} (${rejected} checked)`,
    ({ neededMs }) =>
      neededMs === null ? 'Use a shorter --hold, so that there are more holders' : durationAdvice(neededMs),
  );
}

/** Creates the error for a failover that needs a replica without the lock, and has found none. */
export function keyNeverFree(rejected: number): Error {
  return new Missed(`a replica still stored the lock at each acquire (${rejected} checked)`, (run) => {
    if (run.rateHz !== null) return 'Use a lower --rate, so that the key is sometimes free';
    // With this think time, the key is held for about half of the time.
    const thinkMs = Math.max(100, Math.ceil(2 * run.workers * run.contenders * run.holdMs));
    return `Use --think ${formatSettingMs(thinkMs)}, so that the key is sometimes free`;
  });
}

/** Returns the reason and the advice for an error of this file, or null for any other error. */
export function whyMissed(error: unknown, run: MissedRun): string | null {
  return error instanceof Missed ? `${error.message}. ${error.adviceFor(run)}` : null;
}
