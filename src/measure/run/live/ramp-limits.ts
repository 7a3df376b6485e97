/**
 * Finds the request rate at which a threshold starts to fail, in runs with a rising rate (`--rate 50..2000`).
 * Only thresholds such as `wait.p99` or `wait.max` are supported. Other metrics are not known during the run.
 */
import { wantedHz } from '../../../rules/ramp.js';
import { evaluateFigure, thresholdsFor } from '../../metrics/thresholds.js';
import type { RampLimit, SeriesPoint, StrategyPlan, ThresholdPlan } from '../../../contract/index.js';
import { slotMsOf, type LoggedRequests } from '../../record/request-log.js';
import { quantilesOf, slotsByPoint } from '../../record/request-series.js';
import { quantileUs, type Snapshot } from './snapshot.js';
import type { RoundPlan } from '../../../rules/round-plan.js';

interface Watched {
  readonly threshold: ThresholdPlan;
  readonly ratio: number;
  /** Counters at the start of the current time interval. Null for the first interval of the measurement. */
  from: Snapshot | null;
  /** Time and request rate at which the threshold began to fail. Reset to null when the threshold is met again. */
  limit: RampLimit | null;
  failures: number;
}

/** A threshold must fail in this many consecutive time intervals, because one slow interval can be noise. */
const certainFailures = 2;

export class RampLimits {
  readonly #watched: readonly Watched[];

  constructor(
    private readonly plan: RoundPlan,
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

  /** Returns the limits after the run. Unlike `limits`, this counts requests at their planned start, and knows each call. */
  finalLimits(points: readonly SeriesPoint[], logs: readonly LoggedRequests[]): readonly RampLimit[] {
    return this.#watched.flatMap(({ threshold, ratio, limit }) => {
      const own = logs.filter(({ call }) => call === (threshold.call ?? call));
      const values = quantilesOf(slotsByPoint(points, own, slotMsOf(this.plan)), ratio);
      const at = values.findLastIndex((us) => us === null || evaluateFigure(threshold, us).ok) + 1;
      if (at === values.length) return limit ?? [];
      const atMs = points[at - 1]?.tMs ?? 0;
      return { threshold: threshold.text, atMs, rateHz: wantedHz(this.plan, atMs, atMs)!, observed: values[at]! };
    });
  }

  get hasFailed(): boolean {
    return this.#watched.some(({ failures }) => failures >= certainFailures);
  }

  /**
   * Checks each threshold against the latencies since its last check. Skips a threshold that has too few new samples.
   */
  look(first: Snapshot, now: Snapshot): void {
    for (const one of this.#watched.filter(({ threshold }) => threshold.call === undefined)) {
      const from = one.from ?? first;
      const observed = quantileUs(from, now, one.ratio);
      if (observed === null) continue;
      const { atMs } = from;
      const isMet = evaluateFigure(one.threshold, observed).ok;
      const rateHz = wantedHz(this.plan, atMs, atMs)!;
      one.limit = isMet
        ? null
        : (one.limit ?? { threshold: one.threshold.text, atMs: Math.round(atMs), rateHz, observed });
      one.failures = isMet ? 0 : one.failures + 1;
      one.from = now;
    }
  }
}
