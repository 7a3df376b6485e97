/** Finds out from the jobs of a round which of them ran at the same time, on one key and on different keys. */
import { rowFlags, type GrantRows } from '../../contract/index.js';

export interface Overlap {
  readonly key: number;
  readonly atNs: number;
  readonly inside: number;
  readonly entering: number;
}

/** An excerpt needs one overlap whose traffic a worker has kept. */
const mostOverlaps = 1000;
/** Jobs on different keys count as kept apart if the load would have made at least this many run together. */
const leastExpected = 20;

export class JobOverlaps {
  /** The first overlaps on one key. */
  readonly onOneKey: Overlap[] = [];
  readonly #holders: { readonly leaveNs: Float64Array; readonly clients: Uint32Array };
  /** The previous job, and when it would have ended if it had begun when it was due. */
  #last = { key: -1, dueNs: -Infinity, dueEndNs: -Infinity, leaveNs: -Infinity };
  #hasParallelJobs = false;
  readonly #counts = { jobs: 0, keyChanges: 0, dueTogether: 0, busyNs: 0 };

  constructor(keys: number) {
    this.#holders = { leaveNs: new Float64Array(keys).fill(-Infinity), clients: new Uint32Array(keys) };
  }

  rows({ count, flags, key, contender, enterNs, leaveNs, acquireUs, sendDelayUs }: GrantRows): void {
    const [holders, counts, last] = [this.#holders, this.#counts, this.#last];
    for (let row = 0; row < count; row += 1) {
      if ((flags[row] & rowFlags.unknown) !== 0) continue;
      if (enterNs[row] < holders.leaveNs[key[row]] && this.onOneKey.length < mostOverlaps)
        this.onOneKey.push({
          key: key[row],
          atNs: enterNs[row],
          inside: holders.clients[key[row]],
          entering: contender[row],
        });
      holders.leaveNs[key[row]] = leaveNs[row];
      holders.clients[key[row]] = contender[row];
      this.#hasParallelJobs ||= enterNs[row] < last.leaveNs;
      if (this.#hasParallelJobs) continue;
      const dueNs = enterNs[row] - 1000 * (acquireUs[row] + sendDelayUs[row]);
      const lengthNs = leaveNs[row] - enterNs[row];
      if ((flags[row] & rowFlags.measured) !== 0) {
        counts.jobs += 1;
        counts.busyNs += lengthNs;
        counts.keyChanges += Number(key[row] !== last.key);
        counts.dueTogether += Number(key[row] !== last.key && dueNs < last.dueEndNs && last.dueNs < dueNs + lengthNs);
      }
      Object.assign(last, { key: key[row], dueNs, dueEndNs: dueNs + lengthNs, leaveNs: leaveNs[row] });
    }
  }

  /**
   * Returns the number of jobs if they ran strictly one after the other, although the load asked for jobs on different
   * keys at the same time. Otherwise null.
   * @param isOpen True if the requests follow a schedule. Without one, they wait for each other and are never due together.
   */
  serialJobs(isOpen: boolean, clients: number, windowNs: number): number | null {
    const { jobs, keyChanges, dueTogether, busyNs } = this.#counts;
    const expected = isOpen ? dueTogether : (keyChanges * busyNs) / windowNs;
    return !this.#hasParallelJobs && clients > 1 && expected >= leastExpected ? jobs : null;
  }
}
