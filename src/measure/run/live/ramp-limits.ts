/** Finds the rate from which on a threshold fails during a ramp. Only percentiles of the waiting time are known so early. */
import { wantedHz } from '../../../base/ramp.js';
import { judgeFigure, thresholdsFor } from '../../metrics/thresholds.js';
import type { Plan, RampLimit, StrategyPlan, ThresholdPlan } from '../../../contract/index.js';
import { quantileUs, type Snapshot } from './snapshot.js';

interface Watched {
  readonly threshold: ThresholdPlan;
  readonly ratio: number;
  /** The start of the open slice. Null if it is the start of the measurement. */
  from: Snapshot | null;
  /** The start of the slices that have failed in a row until now. */
  limit: RampLimit | null;
  failures: number;
}

/** One slow slice can be a disturbance. */
const certainFailures = 2;

export class RampLimits {
  readonly #watched: readonly Watched[];

  constructor(
    private readonly plan: Plan,
    strategy: StrategyPlan,
  ) {
    this.#watched = thresholdsFor(plan, strategy).flatMap((threshold) => {
      const [, digits] = /^(?:response|wait)\.(?:p(\d+)|max)$/.exec(threshold.metric) ?? [null, null];
      if (digits === null) return [];
      return {
        threshold,
        ratio: digits === undefined ? 1 : Number(`0.${digits}`),
        from: null,
        limit: null,
        failures: 0,
      };
    });
  }

  get limits(): readonly RampLimit[] {
    return this.#watched.flatMap(({ limit }) => limit ?? []);
  }

  get hasFailed(): boolean {
    return this.#watched.some(({ failures }) => failures >= certainFailures);
  }

  /** Judges each slice that has enough samples now. */
  look(first: Snapshot, now: Snapshot): void {
    for (const one of this.#watched) {
      const from = one.from ?? first;
      const observed = quantileUs(from, now, one.ratio);
      if (observed === null) continue;
      const { atMs } = from;
      const isMet = judgeFigure(one.threshold, observed).ok;
      const rateHz = wantedHz(this.plan, atMs, atMs)!;
      one.limit = isMet
        ? null
        : (one.limit ?? { threshold: one.threshold.text, atMs: Math.round(atMs), rateHz, observed });
      one.failures = isMet ? 0 : one.failures + 1;
      one.from = now;
    }
  }
}
