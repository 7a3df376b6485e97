/**
 * Calculates how many clients an open loop needs, so that its requests do not wait for a free client. By Little's law,
 * the average number of busy clients is the rate times the length of a request.
 */
import { meanRetryMs, type FaultPlan, type Plan, type ReplayedRequests } from '../contract/index.js';
import { leastWaitingJobMs } from './waiting-load.js';
import { hottestShareOf } from './keys.js';
import { longestSleepMs } from './retry-name.js';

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
function outageWaitMs(load: Load): number {
  const { faults, durationMs, waitMs } = load;
  let faultsMs = 0;
  for (const fault of faults) {
    // A killed holder blocks only its own key.
    const share = killsWorker(fault) ? hottestShareOf(load) : 1;
    faultsMs += share * Math.min(waitMs, fault.durationMs ?? Infinity, durationMs - fault.startMs);
  }
  return Math.min(waitMs, faultsMs);
}

/**
 * Returns the most recorded requests that one worker has in progress at a time. It computes the waits of a fair lock,
 * and doubles them and adds a retry delay, because a polling lock leaves its key idle between two holders.
 */
function peakRequests(plan: Load, { atMs, keys, jobsMs }: ReplayedRequests, lockMs: number): number {
  const { workers, waitMs, holdMs, strategies } = plan;
  const retryMs = Math.max(0, ...strategies.map(longestSleepMs));
  const freeMs = new Float64Array(plan.keys);
  const endsMs = atMs.map((ms, at) => {
    const requestMs = (jobsMs?.[at] ?? holdMs) + lockMs;
    const fairWaitMs = Math.max(0, freeMs[keys[at]] - ms);
    if (fairWaitMs <= waitMs) freeMs[keys[at]] = ms + fairWaitMs + requestMs;
    return ms + requestMs + (fairWaitMs === 0 ? 0 : Math.min(waitMs, 2 * fairWaitMs + retryMs));
  });
  let peak = 0;
  for (let worker = 0; worker < workers; worker += 1) {
    const isOwn = (_: number, at: number): boolean => at % workers === worker;
    const ownEndsMs = endsMs.filter(isOwn).sort();
    let ended = 0;
    for (const [started, ms] of atMs.filter(isOwn).entries()) {
      while (ownEndsMs[ended] <= ms) ended += 1;
      peak = Math.max(peak, started + 1 - ended);
    }
  }
  return peak;
}

/**
 * Returns the number of clients that each worker needs. It never falls as the rate rises. 0 for a closed loop.
 * @param measuredLockMs Time to get and release a lock, if a run has measured it.
 * @param recorded The requests of `--load FILE`.
 */
export function neededContenders(plan: Load, measuredLockMs = 0, recorded?: ReplayedRequests): number {
  const { rateHz, rampToHz, holdMs, keyChoice, workers } = plan;
  if (rateHz === null) return 0;
  const requestsPerMs = (rampToHz ?? rateHz) / 1000;
  const lockMs = Math.max(expectedLockMs(plan), measuredLockMs);
  const requestMs = holdMs + lockMs;
  // With more holders than this, the hottest key is never free.
  const mostHolders = keyChoice === 'own' ? Infinity : 1 / hottestShareOf(plan);
  // The queue of an overload has no limit, so a higher rate gets the clients of the rate that saturates the keys.
  const servedPerMs = Math.min(requestsPerMs, mostHolders / requestMs);
  const holders = servedPerMs * requestMs;
  const hottestUse = holders / mostHolders;
  // This share of the requests finds its key taken, and waits for the rest of a job and for a retry delay.
  const retryMs = holdMs >= leastWaitingJobMs && plan.faults.length === 0 ? longJobsRetryMs : meanRetryMs;
  const waiters = (servedPerMs * (requestMs + retryMs) * hottestUse) / Math.max(leastFreeShare, 1 - hottestUse);
  const burst = plan.load === 'bursts' ? requestsPerMs * plan.thinkMs : 0;
  const killedWorkers = plan.faults.filter(killsWorker).length;
  const peak = recorded === undefined ? 0 : workers * peakRequests(plan, recorded, lockMs);
  const usual = Math.max(holders + waiters + burst, peak);
  const busy = (usual + requestsPerMs * outageWaitMs(plan)) / Math.max(1, workers - killedWorkers);
  const needed = Math.ceil(reserveFactor * busy + reserveDeviations * Math.sqrt(busy));
  return Math.min(needed, Math.floor(mostClients / workers));
}

/** Returns whether all clients compete for one key. Their number is then a part of the load, so lockbench adds none. */
export const sharesOneKey = ({ keys, keyChoice }: Pick<Plan, 'keys' | 'keyChoice'>): boolean =>
  keys === 1 && keyChoice !== 'own' && keyChoice !== 'recorded';
