/**
 * Counts jobs for a rate. A job that lies across an edge of the measured time counts with the part that is inside.
 * Counting those jobs in full would inflate the rate beyond the maximum for one holder at a time.
 */
import { rowFlags, type GrantRows } from '../../contract/index.js';

export class JobCounts {
  /** The jobs between each edge and the next one. */
  readonly jobs: number[];

  /**
   * @param edgesNs The start of the measured time, the edges between its blocks, and its end.
   * @param holdMs The mean length of a job.
   */
  constructor(
    private readonly edgesNs: readonly number[],
    private readonly holdMs: number,
  ) {
    this.jobs = edgesNs.slice(1).map(() => 0);
  }

  rows({ count, enterNs, leaveNs, flags }: GrantRows): void {
    for (let row = 0; row < count; row += 1)
      if ((flags[row] & rowFlags.unknown) === 0) this.#add(enterNs[row], leaveNs[row]);
  }

  #add(enterNs: number, leaveNs: number): void {
    const { edgesNs, jobs } = this;
    // The end of the run can cut the last jobs short, which would give their first part too much weight.
    const leastNs = leaveNs > edgesNs[jobs.length] ? this.holdMs * 1e6 : 0;
    const lengthNs = Math.max(1, leaveNs - enterNs, leastNs);
    for (let at = 0; at < jobs.length; at += 1) {
      const insideNs = Math.min(edgesNs[at + 1] - enterNs, lengthNs) - Math.max(edgesNs[at] - enterNs, 0);
      if (insideNs > 0) jobs[at] += insideNs / lengthNs;
    }
  }
}
