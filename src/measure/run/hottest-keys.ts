/** Splits the requests of a skewed load into those of its hottest keys, and those of all other keys. */
import type { KeyResult, Plan, RunResult } from '../../contract/index.js';
import { sum } from '../../base/sum.js';
import { withLowerBounds } from '../metrics/failed.js';
import { summariseLatency } from '../record/hdr.js';
import {
  bucketCount,
  exactMaxNs,
  lowestInBucket,
  mergedHistogram,
  recordManyNs,
  subtractHistogram,
} from '../record/histogram.js';
import type { KeyRequests } from '../record/key-log.js';
import { outcomeIndex } from '../record/request-log.js';
import type { Histograms } from '../record/round.js';

/** A key stands out with at least this many requests, this share of all, and this multiple of a colder key's mean. */
const least = { requests: 10, share: 0.01, multiple: 1.5 };
/** Equally likely keys differ by chance. A key must lie this many standard deviations above the colder keys. */
const leastDeviations = 5;

/** The figures of the whole run. */
export interface AllKeys extends Pick<RunResult, 'requests' | 'unsent'> {
  readonly histograms: Pick<Histograms, 'wait' | 'response'>;
  /** Number of the waits that were cut short or are missing. See `incompleteWaits`. */
  readonly incompleteWaits: number;
}

const requestsOf = ({ outcomes }: KeyRequests): number => sum(outcomes);

function merged(parts: readonly KeyRequests[]): KeyRequests {
  return {
    outcomes: Object.values(outcomeIndex).map((at) => sum(parts, ({ outcomes }) => outcomes[at])),
    waitNs: mergedHistogram(parts.map(({ waitNs }) => waitNs)),
  };
}

/** Returns how many of the first keys have clearly more requests than the keys after them. */
function hotKeyCount({ keys, keyChoice }: Pick<Plan, 'keys' | 'keyChoice'>, counts: readonly number[]): number {
  const standsOut = (key: number): boolean => {
    // These distributions favour the first key by definition, however short the run was.
    if (key === 0 && (keyChoice === 'hot' || keyChoice === 'zipf')) return counts[0] > 0;
    const colderMean = sum(counts.slice(key + 1)) / (keys - key - 1);
    const beyondChance = colderMean + leastDeviations * Math.sqrt(colderMean);
    const limit = Math.max(least.requests, least.share * sum(counts), least.multiple * colderMean, beyondChance);
    return counts[key] >= limit;
  };
  let count = 0;
  while (count < counts.length - 1 && standsOut(count)) count += 1;
  return count;
}

/** Adds a share of the waits that the run has added for its outages. Returns the number of added waits. */
function addOutageWaits(to: Float64Array, { wait, response }: AllKeys['histograms'], share: number): number {
  const added = subtractHistogram(wait, response);
  let seen = 0;
  let taken = 0;
  for (let bucket = 0; bucket < bucketCount; bucket += 1) {
    seen += added[bucket];
    const count = Math.round(share * seen) - taken;
    if (count > 0) recordManyNs(to, Math.min(lowestInBucket(bucket), exactMaxNs(wait)), count);
    taken += count;
  }
  return taken;
}

function figuresOf(key: number | null, group: KeyRequests, all: AllKeys): KeyResult {
  const { outcomes } = group;
  const unsent = all.unsent ?? { count: 0, failed: 0, open: 0, surplus: 0 };
  // The requests that a closed loop did not send in an outage have no key, so each key gets its usual share of them.
  const share = requestsOf(group) / all.requests.asked;
  const waitNs = group.waitNs.slice();
  const added = addOutageWaits(waitNs, all.histograms, share);
  const lost = outcomes[outcomeIndex.gaveUp] + outcomes[outcomeIndex.failed];
  const allLost = all.requests.gaveUp + all.requests.failed;
  const surplus = Math.round((unsent.surplus * lost) / Math.max(1, allLost));
  const requests = requestsOf(group) + added - surplus;
  const unfinished = outcomes[outcomeIndex.open] + Math.round(share * unsent.open);
  // The other incomplete waits can belong to any key.
  const ofUnknownKey = Math.max(0, all.incompleteWaits - all.requests.open - unsent.open);
  return {
    key,
    requests,
    failed: lost - surplus + Math.round(share * unsent.failed),
    ...(unfinished > 0 && { unfinished }),
    waitUs: withLowerBounds(summariseLatency(waitNs, added), (unfinished + ofUnknownKey) / Math.max(1, requests)),
  };
}

/** @param logs The groups of `KeyLog`, for each worker and round. */
export function hottestKeysOf(
  plan: Pick<Plan, 'keys' | 'keyChoice'>,
  logs: readonly (readonly KeyRequests[])[],
  all: AllKeys,
): Pick<RunResult, 'hottestKeys'> {
  const groups = (logs.at(0) ?? []).map((_, key) => merged(logs.map((log) => log[key])));
  const counts = groups.map(requestsOf);
  // A worker that died without a report has taken its counts with it.
  if (sum(counts) !== all.requests.asked) return {};
  const hot = groups.slice(0, hotKeyCount(plan, counts));
  if (hot.length === 0) return {};
  const others = merged(groups.slice(hot.length));
  return { hottestKeys: [...hot.map((group, key) => figuresOf(key, group, all)), figuresOf(null, others, all)] };
}
