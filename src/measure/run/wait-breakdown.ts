/**
 * Splits the wait of successful requests by what ran on their key meanwhile. It reads the acquires in time order, and
 * keeps the latest jobs in a ring buffer, linked by key. While holders overlap, the time belongs to the one that entered
 * first, so that no time counts twice.
 */
import { seededRandom } from '../../base/random.js';
import { rowFlags, type GrantHistory, type GrantRows, type WaitBreakdown } from '../../contract/index.js';
import { sum } from '../../base/sum.js';

export interface SplitLimits {
  /** Capacity of the ring buffer. */
  readonly jobs: number;
  /** Requests are sampled if splitting all of them could visit more jobs than this. */
  readonly visits: number;
}

const usualLimits: SplitLimits = { jobs: 2 ** 19, visits: 1e7 };
/** There is no breakdown if more than this share of the wait reaches back beyond the ring buffer. */
const mostUnsplitShare = 0.05;

export class WaitSplitter {
  /** For each job in the ring: when it was requested, and when it began. */
  readonly #askedNs: Float64Array;
  readonly #enterNs: Float64Array;
  /** For each job in the ring: the number of the previous job on its key, and the end of that job. */
  readonly #previous: Uint32Array;
  readonly #previousEndNs: Float64Array;
  /** For each key: the number of the job that ends last, and its end. */
  readonly #latest: Uint32Array;
  readonly #latestEndNs: Float64Array;
  readonly #sampledShare: number;
  readonly #random = seededRandom(1, 'wait breakdown');
  readonly #total = { requests: 0, acquireUs: 0, notSentUs: 0 };
  readonly #sampledNs = { split: 0, unsplit: 0, queued: 0, overtaken: 0 };
  #jobs = 0;
  #requestsToSkip = 0;

  constructor({ count, keys }: Pick<GrantHistory, 'count' | 'keys'>, clients: number, limits = usualLimits) {
    const capacity = Math.max(1, Math.min(count, limits.jobs));
    this.#askedNs = new Float64Array(capacity);
    this.#enterNs = new Float64Array(capacity);
    this.#previous = new Uint32Array(capacity);
    this.#previousEndNs = new Float64Array(capacity);
    this.#latest = new Uint32Array(keys);
    this.#latestEndNs = new Float64Array(keys).fill(-Infinity);
    // At most one request of each client waits during a job, which bounds the visits.
    this.#sampledShare = Math.min(1, limits.visits / (count * clients));
  }

  rows({ count, flags, key, enterNs, leaveNs, acquireUs, sendDelayUs }: GrantRows): void {
    const total = this.#total;
    for (let row = 0; row < count; row += 1) {
      if ((flags[row] & rowFlags.unknown) !== 0) continue;
      const askedNs = enterNs[row] - 1000 * acquireUs[row];
      if ((flags[row] & rowFlags.measured) !== 0) {
        total.requests += 1;
        total.acquireUs += acquireUs[row];
        total.notSentUs += sendDelayUs[row];
        if (this.#isSampled()) this.#split(key[row], askedNs, enterNs[row]);
      }
      this.#remember(key[row], askedNs, enterNs[row], leaveNs[row]);
    }
  }

  /** Returns the mean of each part. Null if too much of the wait could not be split. */
  result(): WaitBreakdown | null {
    const { requests, acquireUs, notSentUs } = this.#total;
    const { split, unsplit, queued, overtaken } = this.#sampledNs;
    if (unsplit > mostUnsplitShare * (split + unsplit)) return null;
    const meanUs = acquireUs / (requests || 1);
    const queuedUs = (meanUs * queued) / (split || 1);
    const overtakenUs = (meanUs * overtaken) / (split || 1);
    const noJobUs = Math.max(0, meanUs - queuedUs - overtakenUs);
    return { requests, queuedUs, overtakenUs, noJobUs, notSentUs: notSentUs / (requests || 1) };
  }

  /** Selects requests at random distances, because a fixed distance could always hit the same client of a queue. */
  #isSampled(): boolean {
    this.#requestsToSkip -= 1;
    if (this.#requestsToSkip >= 0) return false;
    this.#requestsToSkip = Math.round(2 * this.#random() * (1 / this.#sampledShare - 1));
    return true;
  }

  #split(key: number, askedNs: number, acquiredNs: number): void {
    const capacity = this.#askedNs.length;
    const sampled = this.#sampledNs;
    let queuedNs = 0;
    let overtakenNs = 0;
    let job = this.#latest[key];
    let endNs = this.#latestEndNs[key];
    while (endNs > askedNs) {
      if (job < this.#jobs - capacity) {
        sampled.unsplit += acquiredNs - askedNs;
        return;
      }
      const at = job % capacity;
      const fromNs = Math.max(askedNs, this.#enterNs[at], this.#previousEndNs[at]);
      const runningNs = Math.max(0, Math.min(endNs, acquiredNs) - fromNs);
      if (this.#askedNs[at] <= askedNs) queuedNs += runningNs;
      else overtakenNs += runningNs;
      job = this.#previous[at];
      endNs = this.#previousEndNs[at];
    }
    sampled.split += acquiredNs - askedNs;
    sampled.queued += queuedNs;
    sampled.overtaken += overtakenNs;
  }

  #remember(key: number, askedNs: number, enterNs: number, leaveNs: number): void {
    if (leaveNs <= this.#latestEndNs[key]) return;
    const at = this.#jobs % this.#askedNs.length;
    this.#askedNs[at] = askedNs;
    this.#enterNs[at] = enterNs;
    this.#previous[at] = this.#latest[key];
    this.#previousEndNs[at] = this.#latestEndNs[key];
    this.#latest[key] = this.#jobs;
    this.#latestEndNs[key] = leaveNs;
    this.#jobs += 1;
  }
}

/** Returns the mean over several rounds. Null if one of them has no breakdown, or if no request succeeded. */
export function combineBreakdowns(rounds: readonly (WaitBreakdown | undefined)[]): WaitBreakdown | null {
  const known = rounds.filter((one) => one !== undefined);
  const requests = sum(known, (one) => one.requests);
  if (requests === 0 || known.length < rounds.length) return null;
  const mean = (part: keyof WaitBreakdown): number =>
    Number((sum(known, (one) => one[part] * one.requests) / requests).toFixed(1));
  return {
    requests,
    queuedUs: mean('queuedUs'),
    overtakenUs: mean('overtakenUs'),
    noJobUs: mean('noJobUs'),
    notSentUs: mean('notSentUs'),
  };
}
