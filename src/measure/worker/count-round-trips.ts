/** Counts the round trips of one acquire. Under load, the commands of several clients share their writes. */
import { backgroundDelay } from '../../base/clock.js';
import { CancelSource } from '../../base/cancel.js';
import { median } from '../../base/statistics.js';
import type { Connection } from './connection.js';
import type { WorkerContext } from './worker-context.js';

const samples = 3;
const limitMs = 2000;

/** Call it while no client works. Returns null if the lock is not free, or its commands cannot be seen. */
export async function countRoundTrips(
  connection: Connection,
  { request, nameOf }: WorkerContext,
): Promise<number | null> {
  const { session } = connection;
  const cancel = new CancelSource();
  const counts: number[] = [];
  const count = async (): Promise<void> => {
    while (counts.length < samples && !cancel.cancelled) {
      const usage = connection.meter();
      const outcome = await session.acquire(nameOf(0), { ...request, cancel });
      const { roundTrips } = usage();
      if (outcome.kind !== 'granted') return;
      await session.release(outcome.grant);
      await session.quiesce();
      if (roundTrips === null || outcome.tries > 1) return;
      counts.push(roundTrips);
    }
  };
  await Promise.race([count().catch(() => {}), backgroundDelay(limitMs)]);
  cancel.cancel();
  return counts.length === 0 ? null : median(counts);
}
