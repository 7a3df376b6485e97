/**
 * Calculates how many clients an open loop needs, so that its requests do not wait for a free client. By Little's law,
 * the average number of busy clients is the rate times the length of a request.
 */
import type { FaultPlan, Plan } from '../contract/index.js';
import { hottestShare } from './keys.js';
import { leastWaitingJobMs } from './waiting-load.js';

/** The highest value of `--clients`. */
export const mostClients = 2000;

/** Time in ms to get and release a lock on this machine. */
const localLockMs = 1;
/** Round trips to get and release a lock. The numbers allow for servers that wait for each other. */
const usualRoundTrips = 4;
const clusterRoundTrips = 8;
/** Reserve above the average number of busy clients: a factor, and standard deviations of random arrivals. */
const reserveFactor = 1.25;
const reserveDeviations = 4;

const usualRetryMs = 20;
/** Behind long jobs, a backoff reaches its longest delay. */
const longJobsRetryMs = 250;
/** The queue of a key has no limit near full use, so the estimate ends at this share of free time. */
const leastFreeShare = 0.1;

type Load = Omit<Plan, 'measurements' | 'generations'>;

function expectedLockMs({ strategies, latencyMs, zonesMs = [] }: Load): number {
  const hasCluster = strategies.some(({ topology }) => topology.kind === 'cluster');
  return localLockMs + (hasCluster ? clusterRoundTrips : usualRoundTrips) * Math.max(0, ...latencyMs, ...zonesMs);
}

const killsWorker = ({ name }: FaultPlan): boolean => name === 'crash-holder';

/** Returns the time in ms for which the faults can make an average request wait. */
function outageWaitMs({ faults, durationMs, waitMs, keyChoice, keys }: Load): number {
  let faultsMs = 0;
  for (const fault of faults) {
    // A killed holder blocks only its own key.
    const share = killsWorker(fault) ? hottestShare(keyChoice, keys) : 1;
    faultsMs += share * Math.min(waitMs, fault.durationMs ?? Infinity, durationMs - fault.startMs);
  }
  return Math.min(waitMs, faultsMs);
}

/**
 * Returns the number of clients that each worker needs. It never falls as the rate rises. 0 for a closed loop.
 * @param measuredLockMs Time to get and release a lock, if a run has measured it.
 */
export function neededContenders(plan: Load, measuredLockMs = 0): number {
  const { rateHz, rampToHz, holdMs, keyChoice, keys, workers } = plan;
  if (rateHz === null) return 0;
  const requestsPerMs = (rampToHz ?? rateHz) / 1000;
  const requestMs = holdMs + Math.max(expectedLockMs(plan), measuredLockMs);
  // With more holders than this, the hottest key is never free.
  const mostHolders = keyChoice === 'own' ? Infinity : 1 / hottestShare(keyChoice, keys);
  // The queue of an overload has no limit, so a higher rate gets the clients of the rate that saturates the keys.
  const servedPerMs = Math.min(requestsPerMs, mostHolders / requestMs);
  const holders = servedPerMs * requestMs;
  const hottestUse = holders / mostHolders;
  // This share of the requests finds its key taken, and waits for the rest of a job and for a retry delay.
  const retryMs = holdMs >= leastWaitingJobMs && plan.faults.length === 0 ? longJobsRetryMs : usualRetryMs;
  const waiters = (servedPerMs * (requestMs + retryMs) * hottestUse) / Math.max(leastFreeShare, 1 - hottestUse);
  const burst = plan.load === 'bursts' ? requestsPerMs * plan.thinkMs : 0;
  const killedWorkers = plan.faults.filter(killsWorker).length;
  const busy = (holders + waiters + burst + requestsPerMs * outageWaitMs(plan)) / Math.max(1, workers - killedWorkers);
  const needed = Math.ceil(reserveFactor * busy + reserveDeviations * Math.sqrt(busy));
  return Math.min(needed, Math.floor(mostClients / workers));
}

/** Returns whether all clients compete for one key. Their number is then a part of the load, so lockbench adds none. */
export const sharesOneKey = ({ keys, keyChoice }: Pick<Plan, 'keys' | 'keyChoice'>): boolean =>
  keys === 1 && keyChoice !== 'own';
