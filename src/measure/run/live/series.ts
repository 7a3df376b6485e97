/**
 * Collects the data points for the chart of throughput and latency over time. Long runs use longer intervals, so the
 * number of points stays limited.
 */
import { wantedHz } from '../../../base/ramp.js';
import type { Plan, SeriesPoint } from '../../../contract/index.js';
import { quantileUs, type Snapshot } from './snapshot.js';

const percentiles = [
  ['p50Us', 0.5],
  ['p90Us', 0.9],
  ['p99Us', 0.99],
] as const;

/**
 * Start of a group of chart points. A single point can have too few samples for a percentile, so consecutive points
 * share their samples.
 */
interface SliceStart {
  readonly snapshot: Snapshot;
  readonly point: number;
}

export class Series {
  readonly points: { -readonly [Field in keyof SeriesPoint]: SeriesPoint[Field] }[] = [];
  #last: Snapshot;
  /**
   * For each percentile: the start of the previous group of chart points (`complete`) and of the current one (`open`).
   */
  readonly #starts: { complete: SliceStart; open: SliceStart }[];

  constructor(
    private readonly plan: Plan,
    first: Snapshot,
  ) {
    this.#last = first;
    const start = { snapshot: first, point: 0 };
    this.#starts = percentiles.map(() => ({ complete: start, open: start }));
  }

  get last(): Snapshot {
    return this.#last;
  }

  add(now: Snapshot, limitedBy: NonNullable<SeriesPoint['limitedBy']>): void {
    const last = this.#last;
    const wanted = wantedHz(this.plan, last.atMs, now.atMs);
    this.points.push({
      tMs: Math.round(now.atMs),
      grants: now.grants - last.grants,
      ...(wanted === null ? {} : { wantedHz: wanted }),
      failed: now.failed - last.failed,
      errors: now.errors - last.errors,
      p50Us: null,
      p90Us: null,
      p99Us: null,
      limitedBy,
      // The violations are filled in after the measurement, from the recorded lock operations.
      violations: 0,
      violationMs: null,
    });
    this.#last = now;
    for (const [at, starts] of this.#starts.entries())
      if (this.#fill(at, starts.open))
        this.#starts[at] = { complete: starts.open, open: { snapshot: now, point: this.points.length } };
  }

  /**
   * Fills in the percentiles of the last chart points. They have too few samples, so they share those of earlier
   * points.
   */
  end(): void {
    for (const [at, { complete, open }] of this.#starts.entries())
      if (open.point < this.points.length) this.#fill(at, complete);
  }

  #fill(percentile: number, { snapshot, point }: SliceStart): boolean {
    const [field, ratio] = percentiles[percentile]!;
    const us = quantileUs(snapshot, this.#last, ratio);
    for (const one of us === null ? [] : this.points.slice(point)) one[field] = us;
    return us !== null;
  }
}
