/**
 * Decides what a benchmark measures, and for how long. By default, it measures three cases:
 * - no contention
 * - all clients compete for one lock
 * - clients release the lock after it has expired
 * Options such as --keys or --fault replace these cases with a single measurement.
 */
import { freeKeySettings } from '../base/keys.js';
import type { Measurement, Plan } from '../contract/index.js';
import { thresholdTimeMs } from './threshold-time.js';

type Given = Omit<Plan, 'measurements' | 'generations'>;
type Measured = Pick<Plan, 'measurements' | 'generations'>;

/**
 * A comparison of locks is repeated this many times, each time with new workers. Five repetitions are too few: with two
 * equally fast locks, the chance that the same lock wins all five is 1 in 16.
 */
const neededGenerations = 6;
/**
 * Share of `--duration` for each measurement:
 * - free: no contention
 * - hot: all clients compete for one lock. With `--threshold`, it gets the whole duration
 * - late: clients release the lock after it has expired
 */
const shares = { free: 0.3, hot: 0.5, late: 0.2 };
/**
 * In a comparison of several locks, only this share of `--duration` is spent on measuring. The rest is reserved for
 * starting and stopping the workers.
 */
const shareByTurns = 0.5;
/**
 * Length in ms of one lock's turn in the measurement without contention. The compared locks take short turns, so that a
 * slowdown of the machine affects all of them equally.
 */
const freeWindowMs = 125;
/** Minimum length in ms of a measurement with contention. Start-up and shutdown would distort a shorter one. */
const minHotWindowMs = 500;
/** A measurement with contention lasts at least this many times the hold time (`--hold`). */
const minHoldersPerWindow = 5;
/**
 * Minimum time in ms to measure clients that release their lock too late. A shorter measurement would contain too few
 * late releases.
 */
const minLateMs = 1000;
/** TTL in ms for the test in which clients release too late. A short TTL allows more late releases per second. */
const shortLateTtlMs = 200;
/** TTL in ms for testing late releases with a user's own lock. Such locks often support only whole seconds. */
const wholeLateTtlMs = 1000;
/** Minimum length of the test of late releases, in TTLs. One late release takes about 1.5 TTLs. */
const minLateTtls = 3;
const lateHoldMs = 50;

export interface MeasurementChoice {
  readonly hasDefaultMeasurements: boolean;
  /** True if the load is constant. Only then can the benchmark alternate between locks at short intervals. */
  readonly isSteady: boolean;
  /** True if the user has set `--duration`. */
  readonly isDurationFixed: boolean;
}

/** Returns the measurements of a run. Extends the default duration if a threshold needs more samples. */
export function chooseMeasurements(
  plan: Given,
  { hasDefaultMeasurements, isSteady, isDurationFixed }: MeasurementChoice,
): Measured & Pick<Plan, 'durationMs'> {
  const durationMs = isDurationFixed ? plan.durationMs : Math.max(plan.durationMs, thresholdTimeMs(plan));
  const measured = hasDefaultMeasurements
    ? defaultMeasurements(plan, plan.thresholds.length > 0 ? durationMs : null, isDurationFixed)
    : chosenMeasurement({ ...plan, durationMs }, isSteady);
  return { ...measured, durationMs };
}

function hotWindowMs({ holdMs }: Pick<Plan, 'holdMs'>): number {
  return Math.max(minHotWindowMs, minHoldersPerWindow * holdMs);
}

/** Returns a single measurement with the user's options, instead of the three default measurements. */
function chosenMeasurement(plan: Given, isSteady: boolean): Measured {
  const byTurns = isSteady && plan.strategies.length > 1 && plan.durationMs >= neededGenerations * hotWindowMs(plan);
  const generations = byTurns ? neededGenerations : 1;
  return {
    generations,
    measurements: [{ name: 'chosen', windows: 1, generations, windowMs: plan.durationMs / generations, settings: {} }],
  };
}

/**
 * Returns the default measurements: without contention and with contention. Longer runs also test late releases.
 * @param thresholdMs Duration of the measurement with contention if `--threshold` is set. Otherwise null
 */
function defaultMeasurements(
  { durationMs, strategies, workers, contenders, holdMs }: Given,
  thresholdMs: number | null,
  isDurationFixed: boolean,
): Measured {
  const maxGenerations = strategies.length > 1 ? neededGenerations : 1;
  const leastHotWindowMs = hotWindowMs({ holdMs });
  const maxWindows = Math.floor((thresholdMs ?? durationMs * shares.hot) / leastHotWindowMs);
  const generations = Math.max(1, Math.min(maxGenerations, maxWindows));
  const measuredMs = generations === neededGenerations ? durationMs * shareByTurns : durationMs;
  // Makes the measurement long enough for several lock holders, unless the user's --duration is too short for that.
  const leastHotMs = maxWindows === 0 && isDurationFixed ? 0 : generations * leastHotWindowMs;
  const hotMs = thresholdMs ?? Math.max(measuredMs * shares.hot, leastHotMs);
  const freeMs = (measuredMs * shares.free) / generations;
  const windows = strategies.length > 1 ? Math.max(1, Math.round(freeMs / freeWindowMs)) : 1;
  const lateTtlMs = strategies.some(({ env }) => env !== undefined) ? wholeLateTtlMs : shortLateTtlMs;
  const lateMs = Math.max(minLateMs, minLateTtls * lateTtlMs, measuredMs * shares.late);
  const isLongEnough = durationMs * shares.late >= minLateMs;
  const common = { workload: 'hold', resource: 'none', extendEveryMs: null } as const;
  const measurements: Measurement[] = [
    {
      name: 'free',
      windows,
      generations,
      windowMs: freeMs / windows,
      settings: freeKeySettings({ workers, contenders }),
    },
    {
      name: 'hot',
      windows: 1,
      generations,
      windowMs: hotMs / generations,
      settings: {},
    },
    {
      name: 'late',
      windows: 1,
      generations: 1,
      windowMs: lateMs,
      settings: { ...common, ttlMs: lateTtlMs, waitMs: 2 * lateTtlMs, holdMs: lateHoldMs, thinkMs: 0, lateEvery: 4 },
    },
  ];
  return { generations, measurements: measurements.filter(({ name }) => name !== 'late' || isLongEnough) };
}
