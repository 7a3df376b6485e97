/** Counts the round trips of one client alone. Under load, the commands of several clients travel together. */
import { backgroundDelay, delay } from '../../base/clock.js';
import { CancelSource } from '../../base/cancel.js';
import { countWaits } from '../../rules/server-waits.js';
import { socketsOfLockbench } from '../../user-code/connections.js';
import type { AcquireOutcome, Cancel } from '../../contract/index.js';
import type { Connection } from './connection.js';
import type { TripCounts } from './protocol.js';
import type { WorkerContext } from './worker-context.js';

const samples = 3;
const limitMs = 3000;
/** Shorter than the usual timeouts of a request. */
const longestHoldMs = 20;
/** Time for the answers that a call has not waited for. */
const pauseMs = 5;

type Acquire = () => Promise<AcquireOutcome>;

async function writesOf(connection: Connection, acquire: Acquire): Promise<TripCounts | null> {
  const usage = connection.meter();
  const outcome = await acquire();
  const { roundTrips } = usage();
  if (outcome.kind !== 'granted') return null;
  await connection.session.release(outcome.grant);
  return outcome.tries > 1 ? null : { acquireRoundTrips: roundTrips };
}

async function waitsOf({ session }: Connection, acquire: Acquire, cancel: Cancel): Promise<TripCounts | null> {
  const ignored = session.hasOwnConnections === true ? socketsOfLockbench : undefined;
  const options = { longestHoldMs, ignored, cancel };
  const { result: outcome, waits: acquireWaits } = await countWaits(acquire, options);
  if (outcome.kind !== 'granted') return null;
  await delay(pauseMs);
  const { waits: releaseWaits } = await countWaits(() => session.release(outcome.grant), options);
  const isSeen = acquireWaits + releaseWaits > 0;
  return isSeen && outcome.tries <= 1 ? { acquireWaits, releaseWaits } : {};
}

/** Call it while no client works. A count is null if the lock is not free, or its requests cannot be seen. */
export async function countRoundTrips(connection: Connection, { request, nameOf }: WorkerContext): Promise<TripCounts> {
  const { session } = connection;
  const cancel = new CancelSource();
  const acquire: Acquire = () => session.acquire(nameOf(0), { ...request, cancel });
  const counts: TripCounts[] = [];
  const count = async (): Promise<void> => {
    for (const countOf of Array.from({ length: samples }, () => [writesOf, waitsOf]).flat()) {
      const counted = cancel.cancelled ? null : await countOf(connection, acquire, cancel);
      await session.quiesce();
      if (counted === null) return;
      counts.push(counted);
      await delay(pauseMs);
    }
  };
  await Promise.race([count().catch(() => {}), backgroundDelay(limitMs)]);
  cancel.cancel();
  // A heartbeat or a busy machine can only add to a count.
  const least = (name: keyof TripCounts): number | null => {
    const known = counts.flatMap((one) => one[name] ?? []);
    return known.length === 0 ? null : Math.min(...known);
  };
  return {
    acquireRoundTrips: least('acquireRoundTrips'),
    acquireWaits: least('acquireWaits'),
    releaseWaits: least('releaseWaits'),
  };
}
