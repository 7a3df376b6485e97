/** Reads from Redis which leases an adapter sets for the keys and the TTL of the run. */
import { noCancel } from '../../base/cancel.js';
import { backgroundDelay, delay, nowMs } from '../../base/clock.js';
import type { LeaseReading } from '../../rules/own-lease.js';
import type { WorkerContext } from './worker-context.js';

const limits = { grants: 200, ms: 4000, hungMs: 5000 };
/** A lease that has not varied in this many grants and ms counts as constant. */
const enough = { grants: 10, ms: 500 };
/** Time in ms for a release that the lock does not wait for. A key that stayed taken would block the run. */
const lateReleaseMs = 150;

/** Acquires the first `keys` keys in turn. Call it while no client works. */
export async function sampleLeases(
  { session, request, nameOf }: Pick<WorkerContext, 'session' | 'request' | 'nameOf'>,
  keys: number,
): Promise<readonly LeaseReading[]> {
  const readings: LeaseReading[] = [];
  const firstMs = nowMs();
  const isDone = (count: number): boolean => {
    const varies =
      Math.max(...readings.map((one) => one.leastMs)) > 1.01 * Math.min(...readings.map((one) => one.mostMs));
    return nowMs() - firstMs > (varies || count < enough.grants ? limits.ms : enough.ms);
  };
  const read = async (): Promise<void> => {
    for (let count = 0; count < limits.grants && !isDone(count); count += 1) {
      const startMs = nowMs();
      const outcome = await session.acquire(nameOf(count % keys), { ...request, waitMs: enough.ms, cancel: noCancel });
      if (outcome.kind !== 'granted') return;
      const leftMs = (await session.leaseLeftMs?.(outcome.grant.key)) ?? 0;
      // Redis counts in whole ms, which can be off by one in either direction.
      if (leftMs > 0) readings.push({ leastMs: leftMs - 1, mostMs: leftMs + 1 + nowMs() - startMs });
      await session.release(outcome.grant);
    }
  };
  await Promise.race([read().then(() => delay(lateReleaseMs)), backgroundDelay(limits.hungMs)]);
  return readings;
}
